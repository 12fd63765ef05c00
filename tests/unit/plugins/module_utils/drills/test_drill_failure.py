# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A drill on a simulated machine is armed first and always ends, no matter where it is interrupted."""

from __future__ import annotations

from collections.abc import Callable, Sequence

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.catalog import DRILLS, KilledService
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.failure import DrillRunner
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.partition_rules import Partition
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.rollback import (
    ArmedDrill,
    parse_armed,
    unit_files,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError, InputError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import API, ETCD
from tests.unit.doubles.killed import Killed
from tests.unit.doubles.static_pods import FakeStaticPods
from tests.unit.plugins.module_utils.kubeadm.test_static_pods import OLD

PARTITION = Partition(("192.0.2.10", "192.0.2.11"), (22,))


class Machine:
    """A machine with services, a kubelet and its static pods."""

    def __init__(self, pods: dict[str, str]) -> None:
        self.pods = FakeStaticPods(pods)
        self.state: ArmedDrill | None = None
        self.problem = ""
        self.stopped: set[str] = set()
        self.cordoned = False
        self.forwards = True
        self.own_addresses = ["192.0.2.12"]
        self.dropped = {"incoming": 4, "outgoing": 7}

    @property
    def log(self) -> list[str]:
        return self.pods.log

    def armed(self) -> ArmedDrill | None:
        return self.state

    def arm(self, drill: ArmedDrill, program: bytes) -> None:
        self.state = drill
        self.pods.effect("arm")

    def rollback_problem(self) -> str:
        self.pods.effect("test the rollback")
        return self.problem

    def disarm(self) -> None:
        self.state = None
        self.pods.effect("disarm")

    def stopped_services(self, services: Sequence[KilledService]) -> list[str]:
        return [service.unit for service in services if service.unit in self.stopped]

    def kill_services(self, services: Sequence[KilledService]) -> None:
        self.stopped |= {service.unit for service in services}
        self.pods.effect("kill services")

    def start_services(self, services: Sequence[KilledService]) -> None:
        self.stopped -= {service.unit for service in services}
        self.pods.effect("start services")

    def block_forwarding(self) -> None:
        self.forwards = False
        self.pods.effect("block forwarding")

    def addresses(self) -> list[str]:
        return self.own_addresses

    def block_peers(self, partition: Partition, seconds: int) -> None:
        self.forwards = False
        self.pods.effect("block peers")

    def dropped_packets(self) -> dict[str, int]:
        return self.dropped

    def unblock(self) -> None:
        self.forwards = True
        self.pods.effect("unblock")

    def kill_pods(self) -> None:
        self.pods.effect("kill pods")

    def restart_kubelet(self) -> None:
        self.pods.effect("restart kubelet")

    def uncordon(self, drill: ArmedDrill) -> None:
        self.cordoned = False
        self.pods.effect(f"uncordon {drill.node}")

    def runner(self) -> DrillRunner:
        return DrillRunner(self, clock=self.pods.clock.now, sleep=self.pods.clock.sleep)


def armed(name: str) -> ArmedDrill:
    return ArmedDrill(name, "cp2", 70, ("https://192.0.2.10:6443",))


def started(name: str) -> Machine:
    machine = Machine(OLD)
    machine.runner().start(armed(name), b"program", PARTITION if DRILLS[name].partitioned else None)
    machine.cordoned = DRILLS[name].drained
    return machine


@pytest.mark.parametrize("name", DRILLS)
def test_nothing_stops_before_the_way_back_was_tried(name: str) -> None:
    log = started(name).log
    assert log[:2] == ["arm", "test the rollback"]
    assert DRILLS[name].drained or len(log) > 2


@pytest.mark.parametrize("name", DRILLS)
def test_a_machine_that_could_not_end_it_is_left_alone(name: str) -> None:
    machine = Machine(OLD)
    machine.problem = "the rollback program failed: No module named json"
    with pytest.raises(RefusedError, match=r"nothing was stopped.*No module named json"):
        machine.runner().start(armed(name), b"program", PARTITION if DRILLS[name].partitioned else None)
    assert machine.log == ["arm", "test the rollback", "disarm"]
    assert (machine.pods.running, machine.stopped) == (OLD, set())


@pytest.mark.parametrize("name", DRILLS)
def test_everything_is_as_before_in_the_end(name: str) -> None:
    machine = started(name)
    machine.runner().end(armed(name))
    machine.pods.wait_until_healthy(60)
    assert (machine.pods.running, machine.pods.files, machine.pods.aside) == (OLD, OLD, {})
    assert (machine.stopped, machine.cordoned, machine.state) == (set(), False, None)
    assert machine.forwards
    assert machine.log[-1] != "restart kubelet"


def test_a_partition_is_refused_if_the_vip_has_moved_to_the_target() -> None:
    machine = Machine(OLD)
    machine.own_addresses.append("192.0.2.10")
    with pytest.raises(RefusedError, match="has moved to this host"):
        machine.runner().start(armed("partition"), b"program", PARTITION)
    assert machine.log == ["arm", "test the rollback", "disarm"]


def test_a_one_way_partition_fails_and_stays_armed() -> None:
    machine = Machine(OLD)
    machine.dropped["incoming"] = 0
    with pytest.raises(CommandError, match="no incoming packet was dropped"):
        machine.runner().start(armed("partition"), b"program", PARTITION)
    assert machine.state


def test_the_ingress_drill_cuts_pods_off_before_it_kills_them() -> None:
    """Otherwise clients would get resets, which a power loss does not send."""
    assert started("ingress").log[2:] == ["kill services", "block forwarding", "kill pods"]


@pytest.mark.parametrize("dies_after", range(1, 14))
def test_an_end_that_was_interrupted_is_finished_by_the_next_try(dies_after: int) -> None:
    """After a power failure, for example, the service starts again at boot."""
    machine = started("control_plane")
    machine.pods.effects, machine.pods.dies_after = 0, dies_after
    try:
        machine.runner().end(armed("control_plane"))
    except Killed:
        machine.pods.dies_after = -1
        if machine.state:
            machine.runner().end(armed("control_plane"))
    machine.pods.wait_until_healthy(60)
    assert (machine.pods.running, machine.pods.files, machine.pods.aside) == (OLD, OLD, {})


@pytest.mark.parametrize("dies_after", range(1, 12))
def test_a_failure_that_was_interrupted_half_way_is_ended_by_the_machine(dies_after: int) -> None:
    machine = Machine(OLD)
    machine.pods.dies_after = dies_after
    try:
        machine.runner().start(armed("control_plane"), b"program")
    except Killed:
        assert machine.state, "the timer runs"
    machine.pods.dies_after = -1
    machine.runner().end(armed("control_plane"))
    machine.pods.wait_until_healthy(60)
    assert (machine.pods.running, machine.pods.files, machine.pods.aside) == (OLD, OLD, {})


def test_a_stopped_control_plane_stays_stopped() -> None:
    machine = started("control_plane")
    machine.pods.wait_until_healthy(300)
    assert machine.pods.running == {}
    assert machine.pods.aside == OLD


def test_etcd_comes_back_first_and_is_not_waited_for_for_ever() -> None:
    machine = started("control_plane")
    machine.pods.ill.add(OLD[ETCD])
    began = machine.pods.clock.time
    machine.runner().end(armed("control_plane"))
    log = machine.log
    assert log.index(f"start {ETCD}") < log.index(f"start {API}")
    assert 30 <= machine.pods.clock.time - began < 35
    assert machine.pods.files == OLD, "no pod stays away because another one is ill"


def test_a_pod_that_the_kubelet_starts_again_and_again_is_reported() -> None:
    machine = Machine(OLD)
    machine.pods.stop_processes = lambda component, *, by_force: None
    machine.pods.stuck |= set(OLD)
    with pytest.raises(CommandError, match="did not stay stopped"):
        machine.runner().start(armed("control_plane"), b"program")
    assert machine.state, "the machine still ends the drill"


def test_an_api_server_that_was_not_started_again_gets_a_kubelet_that_forgets() -> None:
    machine = started("api_server")
    assert machine.pods.running.keys() == OLD.keys() - {API}
    machine.runner().end(armed("api_server"))
    assert "restart kubelet" in machine.log


@pytest.mark.parametrize(
    ("name", "change", "reason"),
    [
        ("control_plane", lambda machine: machine.pods.aside.update(OLD), "manifests from an interrupted operation"),
        ("api_server", lambda machine: machine.pods.running.pop(API), "kube-apiserver not running"),
        ("api_server", lambda machine: machine.pods.files.pop(API), "it has no API server"),
        ("load_balancer", lambda machine: machine.stopped.add("haproxy.service"), "haproxy.service not running"),
        ("worker_lost", lambda machine: setattr(machine, "state", armed("worker_lost")), "worker_lost has not ended"),
    ],
)
def test_what_is_unfinished_is_not_made_worse(name: str, change: Callable[[Machine], object], reason: str) -> None:
    machine = Machine(OLD)
    change(machine)
    with pytest.raises(RefusedError, match=reason):
        machine.runner().start(armed(name), b"program")
    assert machine.log == []


def test_the_machine_knows_what_to_end_after_a_reboot() -> None:
    drill = armed("worker_drained")
    assert parse_armed(drill.as_text()) == drill
    service, timer = unit_files(70).values()
    assert "WantedBy=multi-user.target" in service
    assert "\nOnStartupSec=70.0s\n" in timer


@pytest.mark.parametrize("text", ["", "[]", "{}", '{"name": "other", "node": "a", "seconds": 1, "endpoints": []}'])
def test_a_damaged_record_says_what_to_do(text: str) -> None:
    with pytest.raises(InputError, match=r"start them, then delete /var/lib/quorum-kubeadm/drill\.json"):
        parse_armed(text)
