# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the kubeconfig playbook through Ansible, on a controller that has no credentials and reaches only SSH."""

from __future__ import annotations

from pathlib import Path

from tests.unit.plays.rehearsal import serving
from tests.unit.preflight_world import PLANES


def test_a_control_plane_relays_the_options_and_no_lock_is_taken(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    plays.answers["api_route"] = {"*": {"reached": False, "needs_credentials": True}}
    assert plays.play("kubeconfig", "-e", "kubeconfig_user=alice kubeconfig_role=view") == 0, plays.output
    assert [call.host for call in plays.of("run_credentials")] == list(PLANES)
    assert plays.of("run_lock") == []
    (call,) = plays.of("user_kubeconfig")
    assert (call.host, call.arguments["kubeconfig"]) == (PLANES[0], "/etc/kubernetes/admin.conf")
    assert [call.arguments[name] for name in ("user", "role", "directory")] == [
        "alice",
        "view",
        f"{plays.folder}/.kube",
    ]
    assert "namespace" not in call.arguments
