# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A power cut leaves no damaged binary or lost setting, and `verify` names the binaries that are damaged anyway."""

from __future__ import annotations

import os
import sys
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.host.file_cache import FileCache
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.file_specs import FileSpec
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.files import Files
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubernetes import BUNDLE_STATE
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.systemd import UnitPlan, apply_units
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.binaries import damaged_binaries
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.bundle_files import install_bundle
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.damage import read_damaged_software
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.http_fetch import HttpOpener
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.release_fetch import fetch_release_files
from tests.unit.doubles.power_cuts import PowerCuts
from tests.unit.file_server import serving
from tests.unit.plugins.module_utils.bundle_fixture import SOURCE, sha, write_bundle
from tests.unit.plugins.module_utils.fake_host import FakeHost, ok

INSTALL = {"source": SOURCE, "kube_version": "1.36.3", "roles": ["worker"], "only": None}


def test_a_binary_is_always_old_or_new_and_its_version_is_on_disk(tmp_path: Path) -> None:
    host = FakeHost(tmp_path)
    write_bundle(host)
    host.write("/usr/bin/kubelet", "old")
    cuts = PowerCuts(tmp_path, lambda: install_bundle(host, INSTALL, check_mode=False))
    assert {disk.read("usr/bin/kubelet") for disk in cuts.during} == {"old", host.read_text("/usr/bin/kubelet")}
    for path in ("/usr/bin/kubelet", BUNDLE_STATE):
        assert {disk.read(path[1:]) for disk in cuts.after} == {host.read_text(path)}


def test_a_download_is_on_disk_before_the_manifest_lists_it(tmp_path: Path) -> None:
    with serving() as server:
        server.files["/runc"] = b"runc"
        row = {"path": "runc", "urls": [server.url("/runc")], "sha256": sha(b"runc"), "install": "/usr/bin/runc"}
        row |= {"component": "runc", "version": "1.5.2", "roles": ["worker"]}
        params = {"files": [row], "dest": "/release", "kube_version": "1.36.3", "arch": "amd64"}
        cuts = PowerCuts(
            tmp_path, lambda: fetch_release_files(FakeHost(tmp_path), params, HttpOpener(), check_mode=False)
        )
    assert {disk.read("release/runc") for disk in cuts.during} == {None, "runc"}
    assert {disk.read("release/runc") for disk in cuts.during if disk.exists("release/manifest.json")} == {"runc"}


def test_a_checksum_is_cached_only_for_content_that_is_on_disk(tmp_path: Path) -> None:
    host = FakeHost(tmp_path)

    def copy_and_hash() -> None:
        host.write("/archive", "content")
        cache = FileCache(host, "/cache.json")
        cache.sha256("/archive")
        cache.save()

    cuts = PowerCuts(tmp_path, copy_and_hash)
    assert {disk.read("archive") for disk in cuts.during if disk.exists("cache.json")} == {"content"}


def test_directories_removals_and_enabled_units_are_on_disk(tmp_path: Path) -> None:
    host, link = FakeHost(tmp_path), "etc/systemd/system/multi-user.target.wants/kubelet.service"
    host.write("/etc/systemd/system/kubelet.service", "unit")
    host.write("/opt/obsolete", "")
    host.programs["systemctl enable"] = lambda _argv: (host.write(f"/{link}", ""), ok())[1]
    files = Files(host)
    plan = files.plan([FileSpec("/srv", None, 0o755, str(os.getuid()), str(os.getgid()))], [], ["/opt/obsolete"])

    def apply() -> None:
        files.apply(plan)
        apply_units(host, UnitPlan((("enable", ("kubelet.service",)),)), 1)

    disks = PowerCuts(tmp_path, apply).after
    assert {(disk.exists("srv"), disk.exists("opt/obsolete"), disk.exists(link)) for disk in disks} == {
        (True, False, True)
    }


@pytest.mark.parametrize(("size", "problem"), [(0, "empty"), (20, "truncated"), (5000, "truncated"), (None, None)])
def test_a_real_binary_that_was_cut_short(tmp_path: Path, size: int | None, problem: str | None) -> None:
    host = FakeHost(tmp_path)
    host.write("/binary", Path(sys.executable).read_bytes()[:size])
    assert damaged_binaries(host, ["/binary", "/missing"]).get("/binary") == problem


def test_a_damaged_binary_is_named_until_it_is_installed_again(tmp_path: Path) -> None:
    host = FakeHost(tmp_path)
    write_bundle(host)
    install_bundle(host, INSTALL, check_mode=False)
    host.write("/usr/bin/kubelet", bytes(100))
    assert read_damaged_software(host, images=True) == {"/usr/bin/kubelet": "filled with NUL bytes"}
    install_bundle(host, INSTALL, check_mode=False)
    assert read_damaged_software(host, images=True) == {}
