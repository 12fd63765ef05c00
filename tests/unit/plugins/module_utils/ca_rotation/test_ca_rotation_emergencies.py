# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A leak, an expired CA and a dead machine, each while something else is broken or unfinished."""

from __future__ import annotations

import time
from contextlib import suppress
from datetime import timedelta
from itertools import count

import pytest

from ansible_collections.quorum.kubeadm.plugins.action import ca_rotation_host
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation import leak, slots
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.record import CAS
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import Playbook, RemoveHost, Rerun
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import MARKER
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.x509 import expiry_of, same_ca
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.operations import read_unfinished
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.certificates import issue
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.security import ca_rotation_keys, ca_rotation_plan
from tests.unit import rotation_world
from tests.unit.doubles.clock import datetime_at
from tests.unit.doubles.killed import Killed
from tests.unit.lease_server import DENIED
from tests.unit.rotation_world import World

pytestmark = pytest.mark.usefixtures("no_syncs")

THREE = {name: ["control_plane", "etcd"] for name in ("cp1", "cp2", "cp3")} | {"w1": ["worker"]}
SMALL = {"cp1": THREE["cp1"], "w1": THREE["w1"]}
DEAD = {"msg": "No route to host", "unreachable": True}
API_DOWN = {"problem": "the certificate has expired"}


def refusal(world, **request):
    (finding,) = [finding for finding in world.plan(**request).findings if finding.level == "fatal"]
    return finding


def as_request(playbook):
    assert playbook.name == "rotate_ca"
    return {name.removeprefix("rotate_"): value for name, value in playbook.options.items() if "rotate_" in name}


def interrupt(world, steps, **request):
    numbers = count(1)

    def kill():
        if next(numbers) == steps:
            raise Killed

    with suppress(Killed):
        world.run(kill, **request)


def groups_of(machine):
    return issue.groups_of(machine.steps.files.read()[slots.ADMIN_CONF]["cert"])


def assert_finished(world):
    world.assert_works()
    assert [read_unfinished(machine) for machine in world.machines.values()] == [{}] * len(world.machines)
    assert all(len(bundles) == 1 == len(next(iter(bundles))) for bundles in map(world.bundles, world.cas))
    assert world.facts().expired == {}


@pytest.fixture
def days_pass(monkeypatch):
    """Move the controller's clock."""

    def advance(days):
        later = datetime_at(lambda: time.time() + timedelta(days=days).total_seconds())
        for module in (rotation_world, ca_rotation_keys, ca_rotation_host):
            monkeypatch.setattr(module, "datetime", later)

    return advance


@pytest.mark.slow
@pytest.mark.parametrize("dead", ["w1", "cp1"])
def test_a_leak_is_shut_out_while_a_machine_is_down(tmp_path, dead):
    world = World(tmp_path, THREE, overrides={dead: DEAD})
    group = world.shut_out(mode="leak").values["group"]
    assert world.admins() == [group]
    assert (groups_of(world.machines["cp2"]), read_unfinished(world.machines["cp2"])) == (
        [leak.ADMINS, group],
        {"leak": ""},
    )
    assert refusal(world, mode="leak").host == dead
    world.overrides = {}
    # Without rotate_mode, the run continues the response.
    assert list(world.run().values["stages"]) == ["trust", "sign", "drop"]
    assert group in world.keyring["record"]
    assert [groups_of(world.machines[name]) for name in ("cp1", "cp2")] == [[leak.ADMINS]] * 2
    assert_finished(world)


def test_a_control_plane_that_missed_the_shut_out_is_admitted_after_the_others(tmp_path):
    world = World(tmp_path, THREE, overrides={"cp1": DEAD})
    group = world.shut_out(mode="leak").values["group"]
    world.overrides = {"cp1": {"cluster": {"problem": "403 Forbidden"}}}
    world.api.on(f"GET {leak.BINDING}", None, None, None, None, DENIED, DENIED, None)
    assert [member["name"] for member in world.shut_out(mode="leak").members()] == ["cp2", "cp3", "cp1"]
    assert group in groups_of(world.machines["cp1"])


@pytest.mark.slow
@pytest.mark.parametrize("steps", [1, 5, 0], ids=["trust", "sign", "paused"])
def test_a_leak_during_a_rotation_is_shut_out_and_replaces_its_new_keys_too(tmp_path, steps):
    world = World(tmp_path, SMALL)
    interrupt(world, steps)
    leaked = {block for bundle in world.bundles("ca") for block in bundle}
    world.shut_out(mode="leak")
    world.assert_works()
    end, rerun = refusal(world, mode="leak").next_step.actions
    assert "rotate_mode=leak" in world.run(**as_request(end)).values["summary"][0]
    assert leak.ADMINS not in world.admins()
    assert rerun == Rerun()
    world.run(mode="leak")
    assert_finished(world)
    assert leaked.isdisjoint(*world.bundles("ca"))


@pytest.mark.parametrize(
    ("mode", "shut_out", "is_refused"), [(None, False, True), ("leak", True, False), ("leak", False, False)]
)
def test_another_clusters_kubeconfig_stops_only_an_ordinary_rotation(tmp_path, mode, shut_out, is_refused):
    world, path = World(tmp_path / "hosts", SMALL), tmp_path / "config"
    path.write_text("not a kubeconfig")
    options = {name: spec.get("default") for name, spec in ca_rotation_plan.SPEC.items()}
    options |= {"roles": world.roles, "mode": mode, "kubeconfig": str(path), "shut_out": shut_out}
    plan = ca_rotation_plan.plan_of(options, world.hostvars())
    assert ([finding.check for finding in plan.findings], plan.is_refused) == (["kubeconfig"], is_refused)
    assert is_refused or plan.values["kubeconfig"] == ca_rotation_plan.run_kubeconfig.path()


@pytest.mark.slow
@pytest.mark.parametrize("state", [DEAD, {"files": {}, "record": ""}], ids=["dead", "wiped"])
def test_the_first_control_plane_can_be_left_out_of_a_rotation(tmp_path, state):
    world = World(tmp_path, dict(THREE), cluster={"nodes": dict.fromkeys(THREE, True)})
    interrupt(world, 9)
    world.overrides["cp1"] = state
    steps = (Playbook("remove_node", nodes="cp1"), RemoveHost("cp1"), Rerun(allow_downtime=True))
    assert refusal(world).next_step.alternatives[-1] == steps
    del world.cluster["nodes"]["cp1"]
    assert refusal(world).next_step.alternatives[-1] == steps[1:]
    del world.roles["cp1"], world.machines["cp1"]
    assert "-e rotate_drop=true -e allow_downtime=true" in " ".join(world.run().values["summary"])
    assert world.run(drop=True).values["api_host"] == "cp2"
    assert_finished(world)


@pytest.mark.slow
@pytest.mark.parametrize("dead", ["cp1", "w1"])
def test_an_expired_ca_is_extended_without_a_dead_machine_which_catches_up_later(tmp_path, dead):
    world = World(tmp_path, THREE, ca_days=-1, cluster=API_DOWN)
    world.overrides = {dead: DEAD, "cp3": {"stopped": True, "marker": "upgrade"}}
    plan = world.run(**as_request(*refusal(world).next_step.actions))
    assert (plan.values["outage"], plan.values["api_host"] != dead, world.machines[dead].started) == (True, True, [])
    world.overrides, world.cluster = {}, {"nodes": {dead: False}}
    plan = world.run(**as_request(*refusal(world).next_step.actions))
    assert (plan.values["outage"], plan.groups["kube_rotate_revive"]) == (False, [dead])
    assert plan.values["down"] == {"drop": [dead] if dead == "cp1" else []}
    assert_finished(world)


def test_an_extension_keeps_the_marker_of_an_interrupted_operation(tmp_path):
    world = World(tmp_path, SMALL, ca_days=-1)
    world.machines["cp1"].put(MARKER, '{"action": "upgrade"}')
    world.run(mode="extend")
    assert list(read_unfinished(world.machines["cp1"])) == ["static-pods"]


def test_a_worker_that_died_during_an_extension_returns_with_its_record(tmp_path):
    world = World(tmp_path, SMALL, ca_days=-1)
    interrupt(world, 1, mode="extend")
    world.overrides, world.cluster = {"w1": DEAD}, API_DOWN
    world.machines["cp1"].put(slots.AUTHORITIES["ca"], world.cas["ca"].cert)
    world.run()
    world.overrides, world.cluster = {}, {}
    assert not world.run().values["outage"]
    assert_finished(world)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("subjects", "steps", "days", "then"),
    [((), 2, 31, "drop"), ((), 0, 31, "rollback"), ((), 0, 4000, "drop"), (("etcd",), 0, 31, "drop")],
    ids=["trust", "paused", "new CA expired too", "CA that is not rotated"],
)
def test_an_expired_ca_is_extended_during_a_rotation(tmp_path, days_pass, subjects, steps, days, then):
    world = World(tmp_path, SMALL, ca_days=30)
    interrupt(world, steps, subjects=subjects)
    stage = world.facts().stage
    days_pass(days)
    world.cluster = API_DOWN if world.facts().expired else {}
    extend = as_request(*refusal(world, rollback=True).next_step.actions)
    interrupt(world, 1, **extend)
    world.cluster = {}
    plan = world.run(**extend)
    world.assert_works()
    assert (world.facts().stage, "kube_rotate_finish" in plan.groups) == (stage, False)
    trusted = [block for subject in CAS for bundle in world.bundles(subject) for block in bundle]
    assert min(map(expiry_of, trusted)) > world.facts().now
    if then == "drop":
        world.run(subjects=subjects)
    world.run(**{then: True})
    assert_finished(world)
    replaced = [name for name in CAS if not same_ca(world.facts().current(name), world.cas[name].cert)]
    assert replaced == (list(subjects or CAS) if then == "drop" else [])


def test_the_drop_does_not_expect_servers_to_accept_an_expired_old_ca(tmp_path, days_pass):
    world = World(tmp_path, SMALL, ca_days=30)
    assert "Finish before the old cluster CA expires" in world.run().values["summary"][1]
    days_pass(31)
    assert {probe["age"] for probe in world.issued(world.machines["cp1"], "prove", "sign")["probes"]} == {"new"}
    world.run(drop=True)
    assert_finished(world)


def test_an_extension_replaces_a_rotation_whose_keys_no_host_trusts_yet(tmp_path, days_pass):
    world = World(tmp_path, SMALL, ca_days=30)
    world.machines["cp1"].failing = {"kube-apiserver"}
    with pytest.raises(CommandError):
        world.run()
    files = world.machines["cp1"].steps.files
    files.write_record(world.machines["cp1"].steps.record().entering("prepare"))
    days_pass(31)
    assert world.run(mode="extend").values["stages"] == {"drop": "extend"}
    assert_finished(world)
