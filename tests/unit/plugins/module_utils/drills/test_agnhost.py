"""The test server's pods expose no shell and relay no traffic outside their namespace."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.workload import workload_objects
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.probe_manifests import pod_object

WORKLOAD = {body["kind"]: body for _path, body in workload_objects("agnhost:1")}
PODS = {
    "verify": pod_object("probe-0", "cp1", "agnhost:1")["spec"],
    "rollout": WORKLOAD["Deployment"]["spec"]["template"]["spec"],
}


@pytest.mark.parametrize("spec", PODS.values(), ids=PODS)
def test_an_empty_read_only_volume_hides_the_shell(spec: dict[str, Any]) -> None:
    (mount,) = spec["containers"][0]["volumeMounts"]
    assert (mount["mountPath"], mount["readOnly"]) == ("/bin", True)
    assert spec["volumes"] == [{"name": mount["name"], "emptyDir": {}}]


def test_egress_is_limited_to_the_namespace_and_dns_before_a_pod_starts() -> None:
    assert list(WORKLOAD).index("NetworkPolicy") < list(WORKLOAD).index("Deployment")
    inside, dns = WORKLOAD["NetworkPolicy"]["spec"]["egress"]
    assert inside == {"to": [{"podSelector": {}}]}
    assert {port["port"] for port in dns["ports"]} == {53}


def test_ingress_is_allowed_next_to_a_default_deny_policy() -> None:
    spec = WORKLOAD["NetworkPolicy"]["spec"]
    assert (spec["policyTypes"], spec["ingress"]) == (["Ingress", "Egress"], [{}])
