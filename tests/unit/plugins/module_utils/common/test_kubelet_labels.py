"""Labels that the kubelet accepts as a flag, and labels that it reapplies at every start."""

from __future__ import annotations

import re

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import kubelet_labels as subject

ZONE, REGION = "topology.kubernetes.io/zone", "topology.kubernetes.io/region"
FILE = 'KUBELET_KUBEADM_ARGS="--node-ip=192.0.2.41 --node-labels={} --pod-infra-container-image=pause"\n'


@pytest.mark.parametrize(
    ("label", "accepted"),
    [
        ("pool", True),
        ("example.com/pool", True),
        ("notkubernetes.io/pool", True),
        (ZONE, True),
        ("node.kubernetes.io/instance-type", True),
        ("kubelet.kubernetes.io/x", True),
        ("rack.node.kubernetes.io/x", True),
        ("node-role.kubernetes.io/worker", False),
        ("node-restriction.kubernetes.io/team", False),
        ("kubernetes.io/role", False),
        ("example.k8s.io/x", False),
        ("k8s.io/x", False),
    ],
)
def test_a_kubelet_gets_only_the_labels_that_it_accepts(label: str, accepted: bool) -> None:
    assert subject.is_accepted(label) is accepted
    assert subject.flag_value({label: "x", "a": "b"}) == (f"a=b,{label}=x" if accepted else "a=b")


def test_values_are_text_and_an_empty_zone_is_left_out() -> None:
    assert subject.flag_value({"gpu": True, "count": 3, "empty": "", ZONE: ""}) == "count=3,empty=,gpu=true"


@pytest.mark.parametrize(
    ("flag", "labels", "expected"),
    [
        (f"pool=gpu,{ZONE}=a", {ZONE: "b", "pool": "cpu"}, f"pool=gpu,{ZONE}=b"),
        (f"pool=gpu,{ZONE}=a", {}, "pool=gpu"),
        (f"{ZONE}=a", {REGION: "eu", ZONE: "a"}, f"{REGION}=eu,{ZONE}=a"),
    ],
)
def test_a_changed_zone_is_the_one_that_the_kubelet_sets_when_it_starts(
    flag: str, labels: dict[str, str], expected: str
) -> None:
    changed = subject.updated_flags(FILE.format(flag), labels)
    assert f"--node-labels={expected}" in changed
    assert changed.startswith('KUBELET_KUBEADM_ARGS="--node-ip=192.0.2.41 ')
    assert changed.endswith('"\n')
    assert "--pod-infra-container-image=pause" in changed
    assert subject.updated_flags(changed, labels) == changed


def test_the_flag_comes_and_goes_with_its_last_label() -> None:
    without = 'KUBELET_KUBEADM_ARGS="--node-ip=192.0.2.41"\n'
    with_zone = 'KUBELET_KUBEADM_ARGS="--node-ip=192.0.2.41 --node-labels=topology.kubernetes.io/zone=a"\n'
    assert subject.updated_flags(without, {ZONE: "a"}) == with_zone
    assert subject.updated_flags(with_zone, {}) == without


@pytest.mark.parametrize("text", ["", "# nothing\n", 'OTHER="--node-labels=topology.kubernetes.io/zone=a"\n'])
def test_a_file_that_kubeadm_has_not_written_stays(text: str) -> None:
    assert subject.updated_flags(text, {ZONE: "b"}) == text


LABELS = st.dictionaries(st.sampled_from([ZONE, REGION, "pool", "node-role.kubernetes.io/x"]), st.sampled_from("abc"))


@given(LABELS, LABELS)
def test_after_a_join_nothing_is_left_to_change(joined: dict[str, str], later: dict[str, str]) -> None:
    value = subject.flag_value(joined)
    file = 'KUBELET_KUBEADM_ARGS="--node-ip=192.0.2.41{}"\n'.format(f" --node-labels={value}" if value else "")
    assert subject.updated_flags(file, joined) == file
    changed = subject.updated_flags(file, later)
    for name in (ZONE, REGION):
        found = re.findall(rf"{re.escape(name)}=(\w)", changed)
        assert found == ([later[name]] if name in later else [])
