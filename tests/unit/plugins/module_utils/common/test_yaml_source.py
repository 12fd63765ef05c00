# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The parser and the writer for hosts agree with PyYAML, except where Kubernetes does not."""

from __future__ import annotations

from collections.abc import Callable

import pytest
import yaml
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.yaml_source import load_yaml
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.yaml_writer import dumps

KEYS = st.text("abNo-_.y1/", min_size=1, max_size=6)
PLAIN = st.one_of(
    st.none(),
    st.booleans(),
    st.integers(0, 10**12),
    st.text("abcXYZ019+/=", max_size=20),
    st.text(max_size=5),
    st.integers(1, 65535).map("https://api.example.org:{}".format),
    st.sampled_from(["10.0.0.1", "10.96.0.0/12", "4m0s", "v1.36.3", "kubernetes-admin@kubernetes", "it's", "a b", ""]),
)
TREES = st.dictionaries(
    KEYS,
    st.recursive(
        PLAIN, lambda inner: st.lists(inner, max_size=4) | st.dictionaries(KEYS, inner, max_size=4), max_leaves=6
    ),
    max_size=5,
)
# Fragments that a writer might wrongly leave unquoted.
EDGES = r"""a b 1 0 1.5 ~ : :: - ' " # | > % @ ` ? , [ { null yes {} [] --- x/y 10.0.0.1 0x1F 1e3 1:30 2026-01-31
    &a *a ! = << 2001:db8::/32 ::1 2001:db8:1:2:a00:27ff:fe4e:66a1 2001:1:2:3:4:5:6:7 10.0.0.1,fd00::1 1h2m
    0b1 1_0 .inf -1 +1 012 1:: \n é
    --a=*,b -v=2 --a --- -- -a: 100Mi 10% 0.5Gi 1G 1E 1.0 -0 -0.0 -.5 1. .5 10.0.0.1:6443 3.6.16-0 1.2.3 1.2.3+a
    a<b a{b} a[b] a?b a!b a&b a|b a;b $x a'b a"b a\\b (a) a~"""
PIECES = st.sampled_from([*EDGES.split(), ": ", "- ", " #", "\n---\n", "\n", "\n  ", " ", "\t", "\r", "\x85", "\u2028"])


@given(st.dictionaries(KEYS, st.lists(PIECES, max_size=3).map("".join), min_size=1) | TREES.filter(bool))
def test_what_is_written_is_read_back_by_pyyaml(tree: dict[str, object]) -> None:
    assert yaml.safe_load(dumps(tree)) == load_yaml(dumps(tree)) == tree


POD = """\
kind: Pod
spec:
  containers:
  - command:
    - etcd
    - --name=a  # b
    env: [{name: "A"}]
  hostNetwork: true
"""


def outcome(load: Callable[[str], object], text: str) -> object:
    try:
        return load(text)
    except (ValueError, yaml.YAMLError):
        return "invalid"


@pytest.mark.parametrize("typo", ["", " ", "\n", "- ", "'", '"', "@", " #", "x", "\0"])
def test_a_typo_anywhere_means_the_same_as_to_pyyaml(typo: str) -> None:
    for position in range(POD.index("[")):
        text = POD[:position] + typo + POD[position + (not typo) :]
        assert outcome(load_yaml, text) == outcome(yaml.safe_load, text), text


def test_scalars_have_the_types_that_kubernetes_gives_them() -> None:
    text = "[yes, Off, ~, 0644, 0x10, 1_000, 1e3, '1', !!str 2, &a 3, *a, 22:22, 2026-01-31, 1.2.3]"
    expected = [True, False, None, 420, 16, 1000, 1000.0, "1", "2", 3, 3, "22:22", "2026-01-31", "1.2.3"]
    assert repr(load_yaml(text)) == repr(expected)


@pytest.mark.parametrize(
    "text",
    [
        "podsPerCore: 77 # By hand.",
        "a: # it's a list\n- b # one\n- 'c # d' # two\n- it's # three\n- # four\n  e: f",
        "env: [{name: A, value: b-c}, {name: 'B', value: \"1, 2]\"},] # two",
        'a: {"b": [1, true, null, [], {}], c: https://example.org:6443}',
        "- [--a=b, 10.0.0.1, 100Mi]",
        "failSwapOn: False\nenabled: True\ncontainerRuntimeEndpoint : unix:///run/containerd.sock",
        "- value: 30000-32767\n- value: 1.5h\n- value: 80,443",
        "\ufeffa: b\r\nc:\r\n- d\r\n",
    ],
)
def test_manual_edits_are_read(text: str) -> None:
    assert load_yaml(text) == yaml.safe_load(text)


def test_kubeadm_writes_nothing_that_is_refused() -> None:
    text = """\
apiServer:
  certSANs:
  - 192.0.2.100
  extraArgs:
  - name: audit-log-maxage
    value: "30"
  timeoutForControlPlane: 4m0s
apiVersion: kubeadm.k8s.io/v1beta4
caCertificateValidityPeriod: 87600h0m0s
certificatesDir: /etc/kubernetes/pki
clusterName: kubernetes
controllerManager: {}
dns:
  disabled: false
encryptionAlgorithm: RSA-2048
etcd:
  local:
    dataDir: /var/lib/etcd
    imageTag: 3.6.16-0
networking:
  dnsDomain: cluster.local
  podSubnet: 10.244.0.0/16,fd00::/48
  serviceSubnet: 2001:db8::/112,10.96.0.0/12
proxy: {}
"""
    assert load_yaml(text) == yaml.safe_load(text)


def test_a_static_pod_and_a_kubelet_configuration() -> None:
    text = """\
metadata:
  annotations:
    kubeadm.kubernetes.io/kube-apiserver.advertise-address.endpoint: 192.0.2.21:6443
spec:
  containers:
  - command:
    - kube-controller-manager
    - --controllers=*,bootstrapsigner,tokencleaner
    - -v=2
    - --etcd-servers=https://[::1]:2379
    livenessProbe:
      httpGet:
        host: 2001:db8:1:2:a00:27ff:fe4e:66a1
    image: registry.k8s.io/kube-controller-manager:v1.35.4
    resources:
      requests:
        cpu: 100m
        memory: 100Mi
evictionHard:
  nodefs.available: 10%
  imagefs.available: 1Gi
kubeAPIQPS: 50
memoryThrottlingFactor: 0.9
oomScoreAdj: -999
status: {}
"""
    assert load_yaml(text) == yaml.safe_load(text)
    assert load_yaml(text)["memoryThrottlingFactor"] == 0.9


@pytest.mark.parametrize(
    "text",
    [
        "a: [b] c",
        "a: b: c",
        "a: - b",
        "a: >b",
        "a:\n\tb: c",
    ],
)
def test_invalid_yaml_is_refused(text: str) -> None:
    with pytest.raises(ValueError, match="line"):
        load_yaml(text)
