# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""site checks the settings of CoreDNS before any change, and applies those of a control plane."""

from __future__ import annotations

from pathlib import Path

from tests.unit.plays.rehearsal import serving


def test_the_settings_are_checked_first_and_applied_once(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    plays.variables["kube_control_plane_coredns_replicas"] = 3
    plays.answers["api_route"] = {"*": {"reached": False}}
    assert plays.play("site", "--limit", "lb1,cp1") == 0, plays.output
    calls = [(call.host, call.arguments.get("state"), call.arguments["replicas"]) for call in plays.of("core_addons")]
    assert calls == [("localhost", "checked", 3), ("cp1", None, 3)]
    modules = [call.module for call in plays.calls]
    assert modules.index("core_addons") < modules.index("host_config")
