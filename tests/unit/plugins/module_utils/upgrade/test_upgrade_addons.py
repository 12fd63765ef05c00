# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which add-ons stop an upgrade, and which only cause a warning."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.version import parse_version
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.addons import addon_findings


@pytest.mark.parametrize(
    ("supported", "running", "allowed", "levels"),
    [
        ({"newest": "1.36"}, ["1.36.3"], False, ["fatal"]),
        ({"newest": "1.36", "tested": "1.35"}, ["1.36.3", ""], False, ["fatal"]),
        ({"newest": "1.36"}, ["1.36.3"], True, ["warning"]),
        ({"newest": "1.36"}, ["1.36.3", "1.37.3"], False, ["warning"]),
        ({"newest": "1.36"}, ["1.37.1"], False, ["warning"]),
        ({"newest": "1.37", "tested": "1.36"}, ["1.36.3"], False, ["warning"]),
        ({"newest": "1.37", "tested": "1.37"}, ["1.36.3"], False, []),
        ({}, ["1.36.3"], False, []),
    ],
)
def test_an_addon_is_compared_with_the_target(
    supported: dict[str, str], running: list[str], allowed: bool, levels: list[str]
) -> None:
    installed = [
        {"name": "rook-ceph", "version": "1.20.6", "kubernetes": {"oldest": "1.31.0", **supported}},
        {"name": "inline", "version": "1.0.0", "kubernetes": None},
    ]
    findings = list(addon_findings(installed, parse_version("1.37.3"), running, allowed=allowed))
    assert [finding.level for finding in findings] == levels
    for finding in findings:
        assert finding.found.startswith("rook-ceph 1.20.6 ")
        assert ("upgrade_allow_unsupported_addons=true" in finding.next_step) == (finding.level == "fatal")
