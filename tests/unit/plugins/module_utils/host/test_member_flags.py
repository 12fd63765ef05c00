# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The guard stays in the etcd manifest when kubeadm regenerates it, and does not trigger a restart."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.host.etcd_manifest import joined_with, with_guard, with_uid
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.etcd_start import MANIFEST
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.member_flags import with_member_flags
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import API, ETCD, plan_static_pods
from ansible_collections.quorum.kubeadm.plugins.module_utils.reset.checks import read_etcd_urls
from tests.unit.plugins.module_utils.etcd_manifests import ALONE, GUARDED, JOINED, MEMBERS, UID, command, manifest
from tests.unit.plugins.module_utils.fake_host import FakeHost

CURRENT = {
    "first, unguarded": manifest(ALONE),
    "joined, unguarded": manifest(JOINED),
    "first": with_uid(with_guard(manifest(ALONE)), UID),
    "joined": with_uid(with_guard(manifest(JOINED)), UID),
}


@pytest.mark.parametrize("member", CURRENT)
def test_a_member_of_the_same_version_is_not_restarted(member: str) -> None:
    current = {ETCD: CURRENT[member], API: "old"}
    desired = with_member_flags({ETCD: manifest(ALONE), API: "new"}, current)
    assert plan_static_pods(current, desired).start == (API,)


@pytest.mark.parametrize("member", [*CURRENT, "without a manifest"])
def test_a_new_manifest_is_guarded_and_has_no_fixed_uid(member: str) -> None:
    current = {ETCD: CURRENT[member]} if member in CURRENT else {}
    text = with_member_flags({ETCD: manifest(ALONE, "3.7.0")}, current)[ETCD]
    assert yaml.safe_load(text) == yaml.safe_load(manifest(GUARDED, "3.7.0"))
    assert joined_with(text) == (MEMBERS if member.startswith("joined") else "")


@pytest.mark.parametrize(
    "flags",
    [(), ("--initial-cluster-state=new", *ALONE), (*GUARDED, "--initial-cluster-state=new"), (f"'{ALONE[0]}'",)],
)
def test_flags_that_were_edited_by_hand_are_replaced(flags: tuple[str, ...]) -> None:
    assert yaml.safe_load(with_guard(manifest(flags)))["spec"]["containers"][0]["command"] == command(GUARDED)


def test_an_external_etcd_has_no_manifest() -> None:
    assert with_member_flags({API: "new"}, {ETCD: manifest(JOINED)}) == {API: "new"}


def test_a_reset_still_finds_the_other_members(tmp_path: Path) -> None:
    host = FakeHost(tmp_path)
    host.write(MANIFEST, CURRENT["joined"])
    assert "https://192.0.2.21:2379" in read_etcd_urls(host, []).endpoints
