# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs rotate_encryption_key on three control planes through Ansible, with test doubles for host-side modules."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from tests.unit.plays.rehearsal import Rehearsal, serving
from tests.unit.preflight_world import PLANES


def seen(*names: str) -> dict[str, Any]:
    """What a control plane reports once its API server has started with the current file."""
    keys = [{"name": name, "mark": f"mark of {name}"} for name in names]
    return {"keys": keys, "loaded": keys, "rest": "same", "resources": ["secrets"]}


def with_new_key(folder: Path) -> Rehearsal:
    """An earlier run was killed after every API server got the new key, so the key would be read from a host's file."""
    made = serving(folder)
    added, promoted = seen("key1", "key2"), seen("key2", "key1")
    made.answers["encryption_key"] = {"*": [added, added, promoted, promoted, promoted, seen("key2")]}
    made.answers["encryption_rewrite"] = {"*": {"counts": {"secrets": 3}}}
    counts = {"secretbox:key2": 3}
    made.answers["encryption_stored"] = {"*": {"counts": counts, "names": {"secretbox:key2": ["/a"]}, "read": 3}}
    made.answers["static_pods_hold"] = {"*": {"held": []}}
    return made


@pytest.fixture
def plays(tmp_path: Path) -> Rehearsal:
    return with_new_key(tmp_path)


def test_everybody_writes_under_the_new_key_before_the_old_one_is_dropped(plays: Rehearsal) -> None:
    assert plays.play("rotate_encryption_key") == 0, plays.output
    given = [call for call in plays.of("encryption_key") if call.arguments["state"] == "present"]
    assert [call.arguments["keys"] for call in given] == [["key2", "key1"]] * 3 + [["key2"]] * 3
    assert [call.host for call in given] == [*PLANES] * 2
    assert {tuple(call.arguments["unused"]) for call in given[3:]} == {("key1",)}
    last = [call.module for call in plays.calls].index("encryption_stored")
    assert len([call for call in plays.calls[:last] if call in given]) == 3, "nothing is dropped before etcd was read"


def test_check_says_every_step_and_changes_nothing(plays: Rehearsal) -> None:
    plays.answers["encryption_key"] = {"*": seen("key1")}
    assert plays.play("rotate_encryption_key", "--check") == 0, plays.output
    assert "create key2, so that every API server can read it: cp1, cp2, cp3" in plays.output
    assert "drop key1: cp1, cp2, cp3" in plays.output
    assert plays.order() == [], plays.output


def test_an_unreachable_load_balancer_does_not_end_the_run_silently(plays: Rehearsal) -> None:
    plays.answers["lb_backend"]["lb2"] = {"unreachable": True, "msg": "No route to host"}
    status = plays.play("rotate_encryption_key")
    assert "KEYS OF THE API SERVERS" in plays.output
    assert status != 0, plays.output
    assert not [call for call in plays.of("encryption_key") if call.arguments["state"] == "present"]
