# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight of add-ons: versions, kubelet certificates, kernel modules, address ranges and ports."""

from __future__ import annotations

import json
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall import ufw
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.openings import Opening, owned_openings
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.rules import OWNER, Rule
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import plan_inputs
from tests.unit.addon_world import SECRET, thing, variables, workload
from tests.unit.plugins.module_utils.preflight.test_preflight_firewall import closed, only_ssh
from tests.unit.preflight_world import PLANES, VIP, World, blank, existing


def no_api() -> KubeApi:
    raise UnreachableError("No endpoint answered")


def with_addon(world: World, workers: int = 2, **fields: Any) -> World:
    entry = {"name": "web", "version": "1.2.3", "objects": [workload()], **fields}
    given = variables(entry, workers=workers, kube_version=world.cluster["kube_version"])
    world.addons = json.loads(json.dumps(plan_inputs.read_for_plan(lambda: given, list(given["hostvars"]), no_api)))
    return world


def found(world: World) -> list[str]:
    return [f"{one.level}: {one.found}. {one.next_step}" for one in world.findings("add-ons")]


def test_a_rendering_error_is_fatal_and_has_no_secret() -> None:
    world = with_addon(blank(), settings={"key": {"secret": True, "default": SECRET}}, exclude=[{"kind": "Job"}])
    assert "An exclusion matches no object" in world.only_finding("add-ons").found
    good = with_addon(blank(), settings={"key": {"secret": True, "default": SECRET}})
    assert not found(good)
    assert SECRET not in json.dumps([world.addons, good.addons])


def test_only_deployments_need_a_schedulable_node() -> None:
    assert "no node can run the pods of web" in with_addon(blank(), workers=0).only_finding("add-ons").found
    assert not found(with_addon(blank(), workers=0, objects=[thing("ConfigMap")]))


OLD = {"oldest": "1.20", "newest": "1.30"}


@pytest.mark.parametrize(
    ("supported", "running", "installed", "expected"),
    [
        ("1.40.0", False, None, "fatal: web 1.2.3 needs Kubernetes 1.40 or newer"),
        ("1.40.0", True, {"web": "1.0.0"}, "fatal: web 1.2.3 needs"),
        ("1.40.0", True, {"web": "1.2.3"}, "warning: web 1.2.3 needs"),
        (OLD, False, None, "fatal: web 1.2.3 supports Kubernetes only up to 1.30"),
        (OLD, False, {"web": "1.2.3"}, "fatal: web 1.2.3 supports"),
        (OLD, True, {}, "fatal: web 1.2.3 supports"),
        (OLD, True, {"web": "1.0.0"}, "warning: web 1.2.3 supports"),
        (OLD, True, None, "warning: web 1.2.3 supports"),
        ({"oldest": "1.20", "tested": "1.30"}, False, None, "warning: web 1.2.3 is tested only up to Kubernetes 1.30"),
    ],
)
def test_the_kubernetes_range_never_blocks_a_running_addon(
    supported: Any, running: bool, installed: dict[str, str] | None, expected: str
) -> None:
    world = with_addon(existing() if running else blank(), kubernetes=supported)
    world.addons["installed"] = installed
    (finding,) = found(world)
    assert finding.startswith(expected)


def test_a_lost_cluster_can_be_restored_with_an_unsupported_addon() -> None:
    world = with_addon(blank(), kubernetes=OLD)
    world.rules["restores"] = "cp1"
    assert world.only_finding("add-ons", "warning")


def test_an_untested_addon_gets_a_warning() -> None:
    assert "web is untested" in with_addon(blank(), untested=True).only_finding("add-ons", "warning").found


def test_a_missing_kernel_module_is_fatal_on_nodes() -> None:
    world = with_addon(blank(), kernel_modules=["rbd"])
    for name, available in (("w1", False), ("w2", True), ("lb1", False)):
        world.nodes[name]["kernel"] = {"features": {"rbd": available}}
    finding = world.only_finding("add-ons")
    assert (finding.host, finding.found) == ("w1", "the kernel lacks rbd, which web needs")


@pytest.mark.parametrize(
    ("ranges", "words"),
    [
        (["10.0.0.200-10.0.0.220", "fd00::/120"], ""),
        ([f"{VIP}/32"], f"overlaps kube_vip ({VIP})"),
        (["10.0.0.40-10.0.0.41"], "overlaps w1 (10.0.0.41)"),
        (["10.244.255.255-10.245.0.9"], "overlaps kube_pod_cidr"),
        (["10.96.5.0/24"], "overlaps kube_service_cidr"),
        (["192.0.2.0/24", "192.0.2.7-192.0.2.9"], "overlaps the range 192.0.2.0/24"),
    ],
)
def test_an_address_range_must_be_unused(ranges: list[str], words: str) -> None:
    world = with_addon(blank(), settings={"pool": {"type": "list", "format": "address_range", "default": ranges}})
    assert words in world.only_finding("add-ons").found if words else not found(world)


SERVED = {"kind": "KubeletConfiguration", "serverTLSBootstrap": True}
OWN = {"kind": "KubeletConfiguration"}


def kubelets(desired: dict[str, Any], running: dict[str, Any] | None = None, *args: str) -> list[str]:
    """running: the kubelet configuration, or None for a new cluster."""
    world = with_addon(World(), without_kubelet_certificates="--kubelet-insecure-tls", args=list(args))
    for name in PLANES:
        world.nodes[name]["desired"] = {"documents": [desired]}
        if running is not None:
            world.nodes[name]["running"] = {"kubelet": running}
    return found(world)


def test_kubelets_that_can_be_verified_or_need_not_be_pass() -> None:
    assert not kubelets(SERVED)
    assert not kubelets(SERVED, SERVED)
    assert not kubelets(OWN, None, "--kubelet-insecure-tls")


def test_unverified_kubelets_are_refused() -> None:
    (new,) = kubelets(OWN, None, "--kubelet-insecure-tls=false")
    assert "the kubelets use self-signed ones" in new
    assert "kube_kubelet_serving_certificates: true" in new
    assert "args: [--kubelet-insecure-tls]" in new
    assert "rolling_restart" not in new
    (old,) = kubelets(OWN, OWN)
    assert "rolling_restart" in old


def test_kubelets_that_have_to_restart_first() -> None:
    (finding,) = kubelets(SERVED, OWN)
    assert "not signed by the cluster CA yet" in finding
    assert "Run ansible-playbook quorum.kubeadm.rolling_restart" in finding


PORTS = [{"port": 7946, "protocol": "udp", "from": "nodes"}, {"port": 80, "from": "anywhere"}]
PUBLIC = Rule(True, protocols=("tcp",), ports=((80, 80),), sources=("0.0.0.0/0",), owned=True)


def with_rules(world: World, *rules: Rule, **values: Any) -> World:
    closed(world, "ufw", "w1", **values).nodes["w1"]["firewall"]["chains"] = [only_ssh("ufw", *rules)[0].as_dict()]
    return world


def test_closed_ports_of_an_addon_are_named() -> None:
    finding = closed(with_addon(blank(), ports=PORTS), "ufw", "w1").only_finding("firewall")
    assert "7946/udp, 80/tcp" in finding.found
    assert "ufw allow proto tcp from 0.0.0.0/0 to any port 80" in finding.next_step


def test_a_closed_public_port_alone_is_a_warning() -> None:
    private = Rule(True, sources=("10.0.0.0/8",))
    assert "80/tcp" in with_rules(with_addon(blank(), ports=PORTS), private).only_finding("firewall", "warning").found


@pytest.mark.parametrize("program", ["ufw", "nftables", "firewalld"])
def test_managed_firewalls_open_the_ports_on_nodes_only(program: str) -> None:
    world = closed(with_addon(blank(), ports=PORTS), program, "w1", "lb1", kube_host_firewall="manage")
    openings = {
        host: {(one["source"], one["protocol"], low) for one in rows for low, _high in one["ports"]}
        for host, rows in world.ask().openings.items()
    }
    assert openings["w1"] >= {("10.0.0.0/24", "udp", 7946), ("0.0.0.0/0", "tcp", 80)}
    assert not {80, 7946} & {port for _source, _protocol, port in openings["lb1"]}


def test_a_public_port_does_not_widen_the_other_rules() -> None:
    world = with_rules(with_addon(blank(), ports=PORTS), PUBLIC, kube_host_firewall="manage")
    world.add("far", "control_plane", "198.51.100.7")
    assert [one["ports"] for one in world.ask().openings["w1"] if one["source"] == "0.0.0.0/0"] == [[[80, 80]]]


def test_ufws_rule_for_all_sources_is_recognized() -> None:
    rules = (
        f"### tuple ### allow tcp 80 0.0.0.0/0 any 0.0.0.0/0 in comment={OWNER.encode().hex()}\n"
        "-A ufw-user-input -p tcp --dport 80 -j ACCEPT\n"
    )
    chains = ufw.parse_chains(ufw.UfwFiles("IPV6=yes", "", rules, "", rules.replace("ufw-", "ufw6-")))
    expected = [Opening("ufw", "input", source, "", "tcp", ((80, 80),)) for source in ("0.0.0.0/0", "::/0")]
    assert list(owned_openings(chains)) == expected


def test_a_cpu_below_the_addons_level_stops_only_a_new_worker() -> None:
    for world, level in ((blank(), "fatal"), (existing(), "warning")):
        for name, supported in (("cp1", 1), ("w1", 1), ("w2", 2)):
            world.nodes[name]["cpu_level"] = supported
        findings = with_addon(world, cpu_level=2).findings("cpu-level")
        assert {finding.host: finding.level for finding in findings} == {"cp1": "warning", "w1": level}
