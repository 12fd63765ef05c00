# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The YAML subset is parsed exactly as PyYAML parses it. Everything else is refused."""

from __future__ import annotations

import pytest
import yaml
from hypothesis import example, given
from hypothesis import strategies as st

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.yaml_subset import (
    UnsupportedYamlError,
    dumps,
    loads,
)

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
# Fragments near the edges of the subset, chosen so that random inputs are often valid.
EDGES = r"""a b 1 0 1.5 ~ : :: - ' " # | > % @ ` ? , [ { null yes {} [] --- x/y 10.0.0.1 0x1F 1e3 1:30 2026-01-31
    &a *a ! = << 2001:db8::/32 ::1 2001:db8:1:2:a00:27ff:fe4e:66a1 2001:1:2:3:4:5:6:7 10.0.0.1,fd00::1 1h2m
    0b1 1_0 .inf -1 +1 012 1:: \n é
    --a=*,b -v=2 --a --- -- -a: 100Mi 10% 0.5Gi 1G 1E 1.0 -0 -0.0 -.5 1. .5 10.0.0.1:6443 3.6.16-0 1.2.3 1.2.3+a
    a<b a{b} a[b] a?b a!b a&b a|b a;b $x a'b a"b a\\b (a) a~"""
PIECES = st.sampled_from([*EDGES.split(), ": ", "- ", " #", "\n---\n", "\n", "\n  ", " ", "\t", "\r", "\x85", "\u2028"])


@given(st.dictionaries(KEYS, st.lists(PIECES, max_size=3).map("".join), min_size=1) | TREES.filter(bool))
def test_what_is_written_is_read_back_by_pyyaml(tree: dict[str, object]) -> None:
    assert yaml.safe_load(dumps(tree)) == tree


@given(TREES)
def test_what_is_dumped_in_block_style_is_read_back_or_refused(tree: dict[str, object]) -> None:
    text = yaml.safe_dump(tree, default_flow_style=False, width=10**6)
    try:
        found = loads(text)
    except UnsupportedYamlError:
        return
    assert found == yaml.safe_load(text)


@given(st.lists(PIECES, max_size=25).map("".join))
@example("a: b\n c: d")
@example("a:\n- b\n- - c\n  - d")
@example("a: 'it''s'\nb: \"x\\ny\"")
@example("a: 012")
@example(" ---")
@example("#\ra")
@example("# x\n---\n---\na: b")
@example("- a: b\n  c: d\n-\n  e: f\n- - g")
@example("a: =")
@example("a:\n   - b\n  - c")
def test_a_text_means_what_it_means_to_pyyaml_or_nothing(text: str) -> None:
    try:
        found = loads(text)
    except UnsupportedYamlError:
        return
    theirs = yaml.safe_load(text)
    assert found == theirs
    assert repr(found) == repr(theirs)


FLOW_PIECES = st.sampled_from([*"[]{}", ", ", ",", ": ", " ", " # c", "a", "b", "'", '"', "'a, #b'", '"a: ]"']) | PIECES


@given(st.sampled_from(["a: [", "a: {b: ", "- [", "a: "]), st.lists(FLOW_PIECES, max_size=6), st.sampled_from("]} "))
@example("a: ", ["b#c"], " ")
@example("a: [", ["::1"], "]")
def test_flow_collections_and_comments_match_pyyaml_or_are_refused(start: str, middle: list[str], end: str) -> None:
    text = "".join([start, *middle, end])
    try:
        found = loads(text)
    except UnsupportedYamlError:
        return
    assert repr(found) == repr(yaml.safe_load(text))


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
    assert loads(text) == yaml.safe_load(text)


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
    assert loads(text) == yaml.safe_load(text)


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
    assert loads(text) == yaml.safe_load(text)
    assert loads(text)["memoryThrottlingFactor"] == 0.9


@pytest.mark.parametrize(
    "text",
    [
        "a: |\n  b",
        "a: &x b",
        "a: {b: c,\n  d: e}",
        "a: {b}",
        "a: [b: c]",
        "a: {b: c, b: d}",
        "a: [b] c",
        "a: yes",
        "a: 0x10",
        "a: 1.5e3",
        "a: .5",
        "a: 2026-01-31",
        "a: b\na: c",
        "\ta: b",
    ],
)
def test_what_needs_pyyaml_is_refused(text: str) -> None:
    with pytest.raises(UnsupportedYamlError, match="line"):
        loads(text)
