# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs enable_encryption through Ansible, with test doubles for host-side modules."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from tests.unit.plays.rehearsal import Rehearsal, serving


def seen(mode: str) -> dict[str, Any]:
    keys = [] if mode == "plaintext" else [{"name": "key1", "mark": "mark"}]
    return {"mode": mode, "keys": keys, "rest": "same" if keys else "", "resources": ["secrets"]}


def unencrypted(folder: Path) -> Rehearsal:
    plays = serving(folder)
    plays.variables["kube_control_plane_encryption_at_rest"] = True
    plays.answers |= {"encryption_enable": {"*": seen("plaintext")}, "static_pods_hold": {"*": {"held": []}}}
    return plays


def test_an_interrupted_run_switches_the_rest_and_checks_etcd_before_it_ends(tmp_path: Path) -> None:
    """cp1 has the key and is down. It is the donor, so the key is not read from another host."""
    plays = unencrypted(tmp_path)
    down, decrypting, encrypting = seen("unsettled"), seen("decrypting"), seen("encrypting")
    plays.answers["encryption_enable"] = {"cp1": [down, {}, {}, decrypting, {}, {}, encrypting], "*": encrypting}
    plays.answers["encryption_stored"] = {"*": {"counts": {"secretbox:key1": 3}, "names": {}, "read": 9}}
    # cp1 misses the probe for a host that can count the values in etcd.
    facts = plays.answers["node_info"]["cp1"]
    plays.answers["node_info"]["cp1"] = [facts, {"unreachable": True, "msg": "Timeout"}, facts]
    assert plays.play("enable_encryption") == 0, plays.output
    assert [call.host for call in plays.of("encryption_stored")] == ["cp2"]
    steps = [
        call.arguments.get("state") or call.module
        for call in plays.calls
        if not call.check
        and call.arguments.get("state") not in ("queried", "checked")
        and (call.module.startswith("encryption_") or call.module == "etcd_gate" or call.host == "lb1")
        and not call.module.endswith("_info")
    ]
    restart = ["etcd_gate", "drained", "{}", "ready"]
    assert steps == [
        *(step.format("decrypting") for step in restart),
        "stored",
        *(step.format("encrypting") for step in restart),
        "encryption_rewrite",
        "encryption_stored",
        *["finished"] * 3,
    ]
    assert "Encrypted values in etcd: 3." in plays.output


def test_check_prints_every_step_and_changes_nothing(tmp_path: Path) -> None:
    plays = unencrypted(tmp_path)
    assert plays.play("enable_encryption", "--check") == 0, plays.output
    assert "create the key on cp1" in plays.output
    assert "encrypt new writes: cp1, cp2, cp3, one at a time" in plays.output
    assert plays.order() == [], plays.output
