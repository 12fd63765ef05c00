# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A CA rotation or a response to a leak that an earlier release has started can be finished or rolled back."""

from __future__ import annotations

import json
import shutil
from collections.abc import Callable
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.action import ca_rotation_host
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation import leak
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import paths
from ansible_collections.quorum.kubeadm.plugins.module_utils.interrupted.static_pods import restore_files
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.security import ca_rotation_keys
from tests.unit import rotation_world
from tests.unit.doubles.clock import datetime_at
from tests.unit.plugins.module_utils.ca_rotation.test_ca_rotation_emergencies import assert_finished
from tests.unit.released.samples import load

Opener = Callable[[str], rotation_world.World]
CA = f"{paths.PKI}/ca.crt"


@pytest.fixture
def open_world(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Opener:
    """Opens a sample an hour after it was written, so that its certificates never expire."""

    def open_sample(name: str) -> rotation_world.World:
        sample = load(name)
        an_hour_later = datetime_at(lambda: sample.written + 3600)
        for module in (rotation_world, ca_rotation_keys, ca_rotation_host):
            monkeypatch.setattr(module, "datetime", an_hour_later)
        world = rotation_world.World(tmp_path)
        world.api.objects |= sample.objects
        for host, machine in world.machines.items():
            shutil.rmtree(machine.root)
            sample.copy_to(machine, host)
        return world

    return open_sample


def recorded_ca(world: rotation_world.World, age: str) -> str:
    return str(json.loads(world.machines["cp1"].read_text(paths.CA_ROTATION))["certificates"]["ca"][age])


def test_an_interrupted_rotation_is_finished_with_the_keys_that_it_has_prepared(open_world: Opener) -> None:
    world = open_world("b1871e9f/ca_rotation")
    new_ca = recorded_ca(world, "new")
    assert list(world.run().values["stages"]) == ["trust", "sign"]
    world.assert_works()
    world.run(drop=True)
    assert_finished(world)
    assert world.machines["w1"].read_text(CA) == new_ca


def test_an_interrupted_rotation_is_rolled_back(open_world: Opener) -> None:
    world = open_world("b1871e9f/ca_rotation")
    old_ca = recorded_ca(world, "old")
    world.run(rollback=True)
    assert_finished(world)
    assert world.machines["cp2"].read_text(CA) == old_ca


def test_the_certificates_that_a_restart_has_saved_are_brought_back(open_world: Opener) -> None:
    world = open_world("b1871e9f/ca_rotation")
    machine = world.machines["cp2"]
    assert recorded_ca(world, "new") in str(machine.read_text(CA))
    restore_files(machine)
    assert machine.read_text(CA) == recorded_ca(world, "old")


def test_the_response_to_a_leak_continues_without_its_option(open_world: Opener) -> None:
    world = open_world("b23d1f26/leak")
    leaked_ca, (group,) = str(world.machines["cp1"].read_text(CA)), world.admins()
    assert group != leak.ADMINS
    assert list(world.run().values["stages"]) == ["trust", "sign", "drop"]
    assert group in world.keyring["record"]
    assert_finished(world)
    assert leaked_ca not in str(world.machines["w1"].read_text(CA))
    assert leak.ADMINS in world.admins()
