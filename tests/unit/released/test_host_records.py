# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Today's plans and host steps continue from the files that an earlier release has left on a host."""

from __future__ import annotations

from dataclasses import asdict, replace
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import paths
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.rollback import parse_armed
from ansible_collections.quorum.kubeadm.plugins.module_utils.endpoint.host import EndpointHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall import packet_filter_host
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.detect import stored_filter
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.packet_filter import FORMAT, parse_filter, render
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import package_transactions
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubernetes import read_endpoint_change
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.served_endpoints import read_proxy_ports, read_served
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.stopped_pods import is_fenced
from ansible_collections.quorum.kubeadm.plugins.module_utils.interrupted.static_pods import recover, restore_files
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import component_files
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import StaticPodRunner
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.host_status import CONFIG_PATH, parse_config
from ansible_collections.quorum.kubeadm.plugins.module_utils.move import host as move_host
from ansible_collections.quorum.kubeadm.plugins.module_utils.os_release import debian_upgrade
from ansible_collections.quorum.kubeadm.plugins.module_utils.power import record as power_record
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.reboot_plan import plan_reboot
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.startup_plan import plan_startup
from ansible_collections.quorum.kubeadm.plugins.module_utils.reconcile import host as restored_host
from ansible_collections.quorum.kubeadm.plugins.module_utils.reconcile.plan import RestoredNode, plan_reconcile
from ansible_collections.quorum.kubeadm.plugins.module_utils.reset.origin import read_haproxy
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.roll_options import digest
from tests.consistency.test_baseline import meaning
from tests.unit.doubles.api import FakeApi
from tests.unit.doubles.static_pods import FakeStaticPods
from tests.unit.plugins.module_utils.drills import test_drill_failure as drills
from tests.unit.plugins.module_utils.endpoint import test_endpoint_plan as endpoints
from tests.unit.plugins.module_utils.fake_host import FakeHost, ok
from tests.unit.plugins.module_utils.os_release import test_debian_upgrade as debian
from tests.unit.plugins.module_utils.power import test_maintain_plan as maintain
from tests.unit.plugins.module_utils.power import test_power_plan as power
from tests.unit.released.samples import load


def powered_cluster(name: str, folder: Path, boots: dict[str, str]) -> power.PoweredCluster:
    """The sample's records a minute later. boots: the machines that have booted since."""
    sample = load(name)
    records = {host: power_record.read_record(sample.host(folder, host)) for host in sample.hosts}
    states = {
        host: {"record": asdict(record), "boot": boots.get(host, record.boot)} for host, record in records.items()
    }
    cluster = power.cluster_of("cp1 cp2 cp3 w1", **states)
    return replace(cluster, now=datetime.fromtimestamp(sample.written + 60, UTC))


@pytest.mark.parametrize(("boots", "order"), [({}, "cp3 cp1 w1"), ({"cp3": "second/7"}, "cp1 w1")])
def test_a_resumed_reboot_reboots_no_machine_twice(tmp_path: Path, boots: dict[str, str], order: str) -> None:
    plan = plan_reboot(powered_cluster("b1871e9f/reboot", tmp_path, boots), power.EVERYTHING)
    assert (plan.groups["kube_roll"][0], power.rebooted(plan)) == ("cp3", order)


def test_startup_uncordons_the_node_that_was_shut_down(tmp_path: Path) -> None:
    plan = plan_startup(powered_cluster("b1871e9f/shutdown", tmp_path, {"w1": "second/7"}))
    assert [name for name, inputs in plan.inputs.items() if inputs["uncordon"]] == ["w1"]


def test_an_endpoint_change_is_resumed_and_then_retired(tmp_path: Path) -> None:
    sample = load("b1871e9f/endpoint_change")
    switching, switched = (read_endpoint_change(sample.host(tmp_path, name)) for name in ("w1", "w2"))
    changes: dict[str, dict[str, Any]] = {name: {"change": switching} for name in endpoints.ROLES}
    changes["w1"]["restart_due"] = True
    resumed = endpoints.plan(endpoints.switched(**changes))
    assert (resumed.is_refused, resumed.groups["kube_endpoint_kubelet"]) == (False, ["w1"])
    assert resumed.values["last_record"]["previous"] == switched["previous"]

    finished = endpoints.switched(**{name: {"change": switched} for name in endpoints.ROLES})
    assert endpoints.plan(finished).groups == {}
    retiring = endpoints.plan(finished, retire=True).values["first_record"]
    assert (retiring["stage"], retiring["previous"]["server"]) == ("retiring", endpoints.OLD)


def test_a_kubelet_whose_restart_is_due_is_restarted_although_its_file_is_new(tmp_path: Path) -> None:
    host = load("b1871e9f/endpoint_change").host(tmp_path, "w1")
    host.programs["systemctl"] = ok()
    steps: Any = EndpointHost(host, 0)
    steps.lease_problem = lambda _since: ""
    assert [steps.switch_kubelet(endpoints.NEW), steps.switch_kubelet(endpoints.NEW)] == [True, False]
    assert len([command for command in host.commands() if "restart" in command]) == 1


def test_a_move_knows_the_old_address_that_only_its_record_has(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    host = load("b1871e9f/move").host(tmp_path, "w1")
    monkeypatch.setattr(move_host, "KubeadmHost", lambda _lock: host)
    steps = move_host.MoveHost(move_host.MoveSettings("w1", [], [], 0))
    move = steps.move_to(["10.0.0.121"])
    assert (move.old, steps.recorded("pods")) == (("10.0.0.2",), ("10.0.0.121",))
    assert not steps.record(move, recreated=False, check_mode=True)
    assert steps.move_to(["10.0.0.2"]).old == ("10.0.0.121",)


def stopped_control_plane(name: str, folder: Path) -> tuple[FakeHost, FakeStaticPods]:
    host = load("b23d1f26/stopped_pods").host(folder, name)
    Path(host.real(paths.STATIC_PODS)).mkdir(parents=True)
    pods = FakeStaticPods({})
    for file in Path(host.real(paths.STATIC_PODS_KEPT)).glob("*.yaml"):
        pods.aside[file.stem] = file.read_text()
    return host, pods


@pytest.mark.parametrize(("name", "starts"), [("cp1", True), ("cp2", False)])
def test_the_pods_of_an_interrupted_restart_start_and_fenced_ones_do_not(
    tmp_path: Path, name: str, starts: bool
) -> None:
    host, pods = stopped_control_plane(name, tmp_path)
    saved = pods.saved_manifests()
    assert (len(saved), is_fenced(host)) == (4, not starts)
    recover(host, StaticPodRunner(pods, 60, pods.clock.now, pods.clock.sleep), check_mode=False)
    assert (pods.running, pods.aside) == ((saved, {}) if starts else ({}, saved))


def test_saved_component_files_are_brought_back(tmp_path: Path) -> None:
    host = load("b1871e9f/component_files_update").host(tmp_path, "cp1")
    restore_files(host)
    assert list(component_files.read_files(host).values()) == [b"level: Metadata\n"]


def test_reconcile_prints_the_command_of_an_interrupted_restore(tmp_path: Path) -> None:
    node = RestoredNode(**restored_host.read_node(load("b23d1f26/restore").host(tmp_path, "cp1"), FakeApi))
    with pytest.raises(RefusedError, match="A restore was interrupted") as refusal:
        plan_reconcile({"cp1": node}, ["cp1"], "flannel")
    for words in ("kubeadm.restore_etcd", "snapshot=/backups/etcd.db", "lost_nodes=cp3", "confirm=kubernetes"):
        assert words in refusal.value.next_step


def test_a_drill_is_ended_from_its_record(tmp_path: Path) -> None:
    armed = parse_armed(load("bb5b03f8/armed_drill").host(tmp_path, "cp2").read_text(paths.DRILL_RECORD))
    machine = drills.started("control_plane")
    assert machine.pods.aside
    machine.runner().end(armed)
    machine.pods.wait_until_healthy(60)
    assert (machine.pods.running, machine.stopped, machine.state) == (drills.OLD, set(), None)


def test_the_configuration_of_the_host_metrics(tmp_path: Path) -> None:
    config = parse_config(load("bb5b03f8/host_metrics").host(tmp_path, "cp1").read_text(CONFIG_PATH))
    assert (config.roles, config.address, config.api_port) == (("control_plane", "etcd"), "192.0.2.11", 6443)


@pytest.mark.parametrize(("edit", "order"), [("", "cp3 cp1 w1"), ("- ansible.builtin.ping:\n", "cp3 cp2 cp1 w1")])
def test_maintain_skips_the_machine_that_has_run_the_same_tasks(tmp_path: Path, edit: str, order: str) -> None:
    tasks = tmp_path / "firmware.yml"
    tasks.write_text(load("3bfb6a78/maintain").text("controller", tasks.name) + edit)
    request = maintain.request(digest([str(tasks)]), "cp1 cp2 cp3 w1", reboots=False)
    assert power.rebooted(plan_reboot(powered_cluster("3bfb6a78/maintain", tmp_path, {}), request)) == order


def test_a_debian_upgrade_is_checked_against_its_record(tmp_path: Path) -> None:
    host = load("3bfb6a78/debian_upgrade").host(tmp_path, "w1")
    debian.set_release(host, "13")
    debian.set_unit(host, "inactive")
    host.write(debian_upgrade.STATUS, "0\n")
    assert debian.advance(host, starts=False) == {"changed": True, "removed": ["libssl3"]}


def test_an_interrupted_package_transaction_is_finished_and_restores_the_hold(tmp_path: Path) -> None:
    host = load("3bfb6a78/package_transaction").host(tmp_path, "w1")
    host.programs |= {"env": ok(), "dpkg": ok(), "apt-mark": ok()}
    assert package_transactions.read_finished_packages(host, ["haproxy"]) == {"haproxy": None}
    package_transactions.PackageTransactions(host, "apt").recover()
    assert package_transactions.read_finished_packages(host, ["haproxy"]) == {"haproxy": "3.0"}
    assert "apt-mark hold kubelet" in host.commands()


def test_a_load_balancer_with_a_damaged_vip_can_still_be_read(tmp_path: Path) -> None:
    host = load("3bfb6a78/load_balancer").host(tmp_path, "cp1")
    config = Path(host.real("/etc/keepalived/keepalived.conf"))
    config.write_text(config.read_text().replace("192.0.2.100", "192.0.2"))
    assert read_served(host) == {}


@pytest.mark.parametrize("name", ["3bfb6a78/load_balancer", "a33fa162/load_balancer"])
def test_the_vip_the_proxy_and_the_backends_are_read_from_a_load_balancer(tmp_path: Path, name: str) -> None:
    host = load(name).host(tmp_path, "cp1")
    assert read_served(host) == {"vip": "192.0.2.100", "port": 8443, "vrid": 100, "interface": "eth0"}
    assert read_proxy_ports(host) == [7445]
    backends = {f"cp{number}": f"192.0.2.2{number}:6443" for number in (1, 2, 3)}
    assert read_haproxy(host) == {
        "local_port": 7445,
        "serves_vip": True,
        "vip": "192.0.2.100",
        "vip_port": 8443,
        "backends": backends,
        "ca_pem": "",
    }


def test_a_packet_filter_gets_other_machines_and_keeps_its_settings(tmp_path: Path) -> None:
    host = load("a33fa162/packet_filter").host(tmp_path, "cp1")
    packet_filter_host.apply_change(host, packet_filter_host.plan_update(host, {"w2": ["192.0.2.32"]}, ["w1"]))
    rules = host.read_text(paths.PACKET_FILTER) or ""
    assert "ip saddr { 192.0.2.21/32, 192.0.2.32/32, 198.51.100.0/24 } accept" in rules
    assert "2001:db8::31" not in rules
    assert "tcp dport { 2379, 2380, 10250 } jump strangers" in rules
    assert "udp dport { 8472 } jump strangers" in rules
    assert "ip daddr { 10.96.0.0/12, 10.244.0.0/16 } jump strangers" in rules


def test_the_rules_of_a_packet_filter_change_only_with_its_format() -> None:
    """site compares only the configurations, so it would leave the old rules in place."""
    rules = load("a33fa162/packet_filter").text("cp1", paths.PACKET_FILTER)
    config = parse_filter(stored_filter(rules))
    assert config is not None
    assert config.format < FORMAT or meaning(render(config)) == meaning(rules)


def test_the_removal_of_a_packet_filter_finds_all_its_files(tmp_path: Path) -> None:
    sample = load("a33fa162/packet_filter")
    host = sample.host(tmp_path, "cp1")
    host.programs["systemctl"] = ok()
    assert packet_filter_host.plan_change(host, None).files == dict.fromkeys(sample.hosts["cp1"])
