# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A machine that was replaced after the snapshot has another pod subnet than its restored Node."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.polling import Clock
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Result
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.pod_addresses import RESERVATIONS
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import node_path
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.backend_host import SUBNET_FILE
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.migration import CILIUM_FILE, FLANNEL_FILE
from ansible_collections.quorum.kubeadm.plugins.module_utils.reconcile.pod_subnet import PodSubnet, read_subnets
from tests.unit.doubles.api import FakeApi
from tests.unit.doubles.clock import FakeClock
from tests.unit.plugins.module_utils.fake_host import FakeHost, ok

RESTORED = ["10.244.3.0/24"]
SHOW, DELETE = "ip -json address show", "ip link delete cni0"
LIST, KILL = "ctr --namespace k8s.io tasks list", "ctr --namespace k8s.io tasks kill --signal KILL"


def bridge(*addresses):
    return ok(json.dumps([{"ifname": "cni0", "addr_info": [{"local": address} for address in addresses]}]))


def flannel_uses(host, subnet):
    host.write(SUBNET_FILE, f"FLANNEL_NETWORK=10.244.0.0/16\nFLANNEL_SUBNET={subnet}\nFLANNEL_MTU=1450\n")


def changes(host):
    return [command for command in host.commands() if command.startswith((DELETE, KILL))]


def restore(host, subnets=RESTORED, *, check_mode=False, on_sleep=lambda: None):
    clock = FakeClock()

    def sleep(seconds):
        clock.sleep(seconds)
        on_sleep()

    return PodSubnet(host, subnets, check_mode, Clock(clock.now, sleep)).restore()


@pytest.fixture
def host(tmp_path: Path) -> FakeHost:
    """flannel has restarted. Two pods have addresses of the previous subnet, and a third has leaked one."""
    host = FakeHost(tmp_path, {SHOW: bridge("10.244.4.1"), DELETE: ok(), LIST: ok("a\nb\netcd\n"), KILL: ok()})
    host.write(FLANNEL_FILE, '{"name": "cbr0"}')
    flannel_uses(host, "10.244.3.1/24")
    for address, sandbox in {"10.244.4.2": "a", "10.244.4.3": "b", "10.244.4.4": "gone"}.items():
        host.write(f"{RESERVATIONS}/cbr0/{address}", f"{sandbox}\r\neth0")
    return host


def test_the_bridge_and_the_sandboxes_of_the_previous_subnet_are_replaced(host):
    predicted = restore(host, check_mode=True)
    assert not changes(host)
    steps, (note,) = restore(host)
    assert steps == changes(host) == predicted[0] == [DELETE, f"{KILL} a", f"{KILL} b"]
    assert "restart in 10.244.3.0/24" in note


def test_an_interrupted_run_is_finished_without_touching_the_new_bridge(host):
    host.programs |= {SHOW: bridge("10.244.3.1"), LIST: ok("b\nnew\n")}
    host.write(f"{RESERVATIONS}/cbr0/10.244.3.2", "new\r\neth0")
    restore(host)
    assert changes(host) == [f"{KILL} b"]


def test_a_node_in_its_own_subnets_is_not_changed(host):
    flannel_uses(host, "10.244.4.1/24")
    host.programs[SHOW] = bridge("10.244.4.1", "fd00:4::1")
    assert restore(host, ["10.244.4.0/24", "fd00:4::/64"]) == ([], [])


def test_a_machine_that_the_snapshot_does_not_know_is_not_changed(host):
    assert restore(host, []) == ([], [])


def test_the_bridge_that_a_migration_to_cilium_has_left_is_not_changed(host):
    host.write(CILIUM_FILE, "{}")
    assert restore(host) == ([], [])


def test_the_bridge_stays_until_flannel_has_the_restored_subnet(host):
    flannel_uses(host, "10.244.4.1/24")
    steps, (note,) = restore(host)
    assert steps == changes(host) == []
    assert "flannel still uses 10.244.4.1/24" in note
    assert restore(host, on_sleep=lambda: flannel_uses(host, "10.244.3.1/24"))[0][0] == DELETE


def test_a_sandbox_that_ends_by_itself_does_not_stop_the_repair(host):
    def has_ended(_argv):
        host.programs[LIST] = ok("b\n")
        return Result(1, "", "no running task found")

    host.programs[f"{KILL} a"] = has_ended
    assert "restart in" in restore(host)[1][0]
    assert changes(host)[-1] == f"{KILL} b"


def test_no_pod_is_stopped_if_the_bridge_cannot_be_deleted(host):
    host.programs[DELETE] = Result(2, "", "Operation not permitted")
    steps, (note,) = restore(host)
    assert (steps, changes(host)) == ([], [DELETE])
    assert "Operation not permitted" in note


def test_a_node_may_have_no_subnet():
    nodes = [{"metadata": {"name": "w1"}, "spec": {"podCIDRs": RESTORED}}, {"metadata": {"name": "w2"}}]
    assert read_subnets(FakeApi().add(node_path(), *nodes)) == {"w1": RESTORED, "w2": []}
