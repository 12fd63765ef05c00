# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which add-ons stop an upgrade, and which only cause a warning."""

from __future__ import annotations

from dataclasses import replace

import pytest

from ansible_collections.quorum.kubeadm.plugins.action.addon_gate import check
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.compatibility import KubernetesRange
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.names import RECORDS
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.record import AddonRecord, config_map
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.version import parse_version
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.addons import addon_findings
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import catalog
from tests.unit.doubles.api import FakeApi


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


def test_the_range_of_every_built_in_release_is_found() -> None:
    for release in map(catalog.load, catalog.known_names()):
        assert catalog.supported_range(AddonRecord(release.name, release.version)) == release.kubernetes


# 0.5.0 wrote this record, without an upper limit.
ROOK = AddonRecord("rook-ceph", "1.20.6", kubernetes=KubernetesRange("1.31.0", tested="1.36"))


@pytest.mark.parametrize(
    ("record", "target", "levels"),
    [
        (ROOK, "1.36.8", []),
        (ROOK, "1.37.3", ["fatal"]),
        (replace(ROOK, kubernetes=None), "1.37.3", ["fatal"]),
        (replace(ROOK, kubernetes=KubernetesRange("1.31.0", newest="1.37")), "1.37.3", []),
        (replace(ROOK, version="1.21.0"), "1.37.3", ["warning"]),
        (replace(ROOK, name="custom"), "1.37.3", ["warning"]),
        (AddonRecord("cert-manager", catalog.load("cert-manager").version), "1.37.3", ["warning"]),
        (AddonRecord("cert-manager", catalog.load("cert-manager").version), "1.38.0", ["fatal"]),
        (AddonRecord("kyverno", catalog.load("kyverno").version), "1.37.3", ["fatal"]),
    ],
)
def test_a_record_without_a_limit_gets_that_of_the_same_release_in_the_catalog(
    record: AddonRecord, target: str, levels: list[str]
) -> None:
    api = FakeApi()
    api.create(RECORDS, config_map(record))
    installed = check(api, {"nodes": [], "skip": [], "wait_seconds": 0})["installed"]
    findings = addon_findings(installed, parse_version(target), ["1.36.3"], allowed=False)
    assert [finding.level for finding in findings] == levels
