# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The inventory compared with the running cluster: settings and machine identities."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import Playbook, Rerun, alternatives_of
from tests.unit.preflight_world import ADDRESSES, FOREIGN_CA, MACHINES, PLANES, VIP, World, blank, existing, external
from tests.unit.running_cluster import desired, running

POD_CIDR = "kube_pod_cidr is 10.32.0.0/16, but the running cluster has 10.244.0.0/16"


def compared(world: World, **inputs: Any) -> World:
    """Add the running and the desired settings to the facts of each control plane node."""
    for name in PLANES:
        if name in world.nodes:
            world.nodes[name]["desired"] = desired(ADDRESSES[name], **inputs)
            if world.kubernetes(name)["manifests"]:
                world.nodes[name]["running"] = running(ADDRESSES[name])
    return world


def everything(world: World) -> list[tuple[str, str]]:
    return [(finding.host, finding.found) for finding in world.ask().findings]


def test_a_second_run_has_nothing_to_say() -> None:
    assert everything(compared(existing())) == []


def test_another_network_is_refused() -> None:
    world = compared(existing(), pod_cidr="10.32.0.0/16")
    found = world.findings("running-cluster")
    assert [(one.host, one.level, one.found) for one in found] == [(name, "fatal", POD_CIDR) for name in PLANES]
    assert all("Set it back" in one.next_step for one in found)


def test_a_changed_flag_does_not_stop_the_run() -> None:
    found = compared(existing(), api_server_args={"v": 2}).findings("running-cluster")
    assert {one.level for one in found} == {"warning"}
    assert "ansible-playbook quorum.kubeadm.rolling_restart -i INVENTORY" in found[0].next_step


def test_a_new_cluster_takes_any_settings() -> None:
    assert everything(compared(blank(), pod_cidr="10.32.0.0/16")) == []


def test_an_init_that_was_killed_goes_on() -> None:
    world = blank()
    world.node_of("cp1")
    world.kubernetes("cp1").update(marker={"action": "init", "started": 1}, kubelet_conf=None)
    assert not compared(world, pod_cidr="10.32.0.0/16").findings("running-cluster")


def test_a_control_plane_without_api_is_compared_by_its_files() -> None:
    world = compared(existing(), pod_cidr="10.32.0.0/16")
    for name in PLANES:
        world.nodes[name]["running"]["stored"] = None
    assert len(world.findings("running-cluster")) == 3


def test_in_a_run_without_control_planes_the_stored_settings_count() -> None:
    world = existing()
    world.only("w1")
    world.ca_pem = world.kubernetes("w1")["kubelet_conf"]["ca_pem"]
    world.settings = {"running": {"stored": running()["stored"]}, "desired": desired(pod_cidr="10.32.0.0/16")}
    assert [one.found for one in world.findings("running-cluster") if one.level == "fatal"] == [POD_CIDR]


def rename(world: World, old: str, new: str) -> World:
    world.hosts[new], world.nodes[new] = world.hosts.pop(old), world.nodes.pop(old)
    return world


@pytest.mark.parametrize(("old", "new"), [("w1", "worker1"), ("cp2", "cp5")])
def test_a_renamed_machine_is_still_its_node(old: str, new: str) -> None:
    finding = rename(existing(), old, new).only_finding("identity")
    assert (finding.host, finding.found) == (
        new,
        f"this machine is the node {old}, according to its kubelet certificate",
    )
    assert f"Call it {old}" in finding.next_step
    assert f"quorum.kubeadm.remove_node -i INVENTORY -e nodes={old}" in finding.next_step


def test_a_machine_of_another_cluster_is_only_that() -> None:
    world = existing()
    world.node_of("w1", ca_pem=FOREIGN_CA)
    assert {one.check for one in rename(world, "w1", "worker1").ask().findings} == {"foreign-ca"}


def test_swapped_addresses_are_found_on_both_machines() -> None:
    world = existing()
    for where in (world.hosts, world.nodes):
        where["w1"], where["w2"] = where["w2"], where["w1"]
    assert [(one.host, one.level) for one in world.findings("identity")] == [("w1", "fatal"), ("w2", "fatal")]


def test_a_renamed_machine_of_an_external_etcd_is_still_its_member() -> None:
    finding = rename(external(), MACHINES[1], "db2").only_finding("identity")
    assert (finding.host, finding.found) == ("db2", f"this machine is the etcd member {MACHINES[1]}")


LONG = "worker-01.prod.eu-central-1.compute.internal.platform.example-company.com"


@pytest.mark.parametrize(
    ("name", "found", "step"),
    [
        ("localhost", "localhost is not a unique node name", "ansible_host"),
        ("localhost.localdomain", "localhost is not a unique node name", "ansible_host"),
        (LONG, "its name has 73 characters, but a node name can have at most 63", "worker-01"),
    ],
)
@pytest.mark.parametrize("make", [blank, existing])
def test_a_name_that_no_node_can_have_is_refused_before_the_machine_gets_it(
    make: Any, name: str, found: str, step: str
) -> None:
    world = make()
    world.drop("w1")
    world.add(name, "worker", "10.0.0.41")
    finding = world.only_finding("name")
    assert finding.host == name
    assert found in finding.found
    assert step in finding.next_step


def test_a_node_that_runs_under_its_address_stays() -> None:
    world = existing()
    world.drop("w1")
    world.add("10.0.0.41", "worker", "10.0.0.41")
    world.running("10.0.0.41", *PLANES)
    assert not world.findings("name")


@pytest.mark.parametrize("make", [blank, lambda: World().running("cp1", "w1", "w2")])
def test_an_endpoint_that_the_certificate_does_not_name_is_refused_before_a_join(make: Any) -> None:
    name = "k8s-api.example.com"
    world = compared(make(), join_endpoint=f"{name}:6443")
    found = world.findings("endpoint")
    assert [one.host for one in found] == list(PLANES)
    assert f"not valid for {name}" in found[0].found
    assert "kube_control_plane_cert_sans" in found[0].next_step
    assert not compared(make(), join_endpoint=f"{VIP}:6443").findings("endpoint")


def test_an_endpoint_with_its_name_in_the_certificate_is_fine() -> None:
    sans = [VIP, "k8s-api.example.com"]
    assert not compared(blank(), join_endpoint=f"{sans[1]}:6443", cert_sans=sans).findings("endpoint")


def joining_cp3(**inputs: Any) -> World:
    return compared(World().running("cp1", "cp2"), **inputs)


@pytest.mark.parametrize(
    ("stored", "expected"),
    [
        ({"kubernetesVersion": "v1.35.4"}, "Kubernetes 1.35.4 instead of 1.36.3"),
        ({"etcd": {"local": {"imageTag": "3.6.5-0"}}}, "an older etcd"),
        ({"apiServer": {}}, "--audit-policy-file, --encryption-provider-config"),
        (
            {"scheduler": {"extraArgs": [{"name": "v", "value": "4"}]}},
            "other flags for kube-scheduler (--profiling, --v)",
        ),
    ],
)
def test_no_control_plane_joins_with_the_configuration_of_an_older_snapshot(
    stored: dict[str, Any], expected: str
) -> None:
    world, complete = joining_cp3(), compared(existing())
    for name in ("cp1", "cp2"):
        assert not world.findings("stored-settings"), "one control plane that matches is enough"
        for cluster in (world, complete):
            cluster.nodes[name]["running"]["stored"]["cluster"] |= stored
    finding = world.only_finding("stored-settings")
    assert (finding.host, expected in finding.found) == ("cp3", True)
    assert alternatives_of(finding.next_step) == ((Playbook("reconcile", nodes="cp1"), Rerun()),)
    assert not complete.findings("stored-settings")


@pytest.mark.parametrize(("in_use", "refusals"), [("/etc/kubernetes/profiles.yaml", 0), ("/etc/other.yaml", 1)])
def test_a_file_that_adopt_moved_into_the_inventory_does_not_stop_a_join(in_use: str, refusals: int) -> None:
    copy = "/etc/kubernetes/component-files/kube-scheduler/profiles.yaml"
    world = joining_cp3(scheduler_args={"config": copy})
    for facts in (world.nodes[name]["running"] for name in ("cp1", "cp2")):
        facts["static_pods"]["kube-scheduler"]["args"].append(f"--config={in_use}")
        facts["stored"]["cluster"]["scheduler"]["extraArgs"].append({"name": "config", "value": copy})
    assert len(world.findings("stored-settings")) == refusals


def test_pending_settings_and_manual_flags_do_not_stop_a_join() -> None:
    world = joining_cp3(api_server_args={"v": 2, "authorization-mode": "RBAC"}, audit={})
    for name in ("cp1", "cp2"):
        world.nodes[name]["running"]["static_pods"]["kube-apiserver"]["args"].append("--goaway-chance=0.001")
    assert not world.findings("stored-settings")


@pytest.mark.parametrize(
    ("missing", "seed", "expected"),
    [
        ("/etc/audit.yaml", {"copied": ["/etc/audit.yaml"]}, []),
        ("/var/log/audit.log", {"copied": ["/etc/audit.yaml"]}, [("control-plane", "fatal")]),
        ("/run/kms", {"copied": ["/run/kms"]}, [("static-pods", "fatal")]),
        ("/run/kms", {"other_pods": ["kms.yaml"]}, [("static-pods", "warning")] * 2),
    ],
)
def test_a_joining_control_plane_needs_only_the_paths_that_it_gets_no_copy_of(
    missing: str, seed: dict[str, list[str]], expected: list[tuple[str, str]]
) -> None:
    world = compared(blank().running("cp1", "cp2", "w1", "w2"))
    world.nodes["cp3"]["component_files"] = {"missing": [missing]}
    for name in ("cp1", "cp2"):
        world.nodes[name]["component_files"] = seed
    findings = [finding for finding in world.ask().findings if finding.host == "cp3"]
    assert [(finding.check, finding.level) for finding in findings] == expected
