# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The components' files on a real directory: read for a join, and replaced and rolled back by static_pods."""

from __future__ import annotations

import shutil
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import component_file_update
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.component_file_update import (
    SAVED_FILES,
    ComponentFileUpdate,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.component_files import (
    compare_files,
    decode,
    digests,
    directory,
    encode,
    read_files,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.config import AUDIT_POLICY
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import API
from ansible_collections.quorum.kubeadm.plugins.modules import component_files_info, static_pods
from tests.unit.plugins.modules.test_static_pods import OLD, ControlPlaneHost, replace_host  # noqa: F401 - the fixture fake_host

KEPT, DROPPED, ADDED = (f"{directory(API)}/{name}" for name in ("kept", "dropped", "added"))
BEFORE = {KEPT: b"old secret", DROPPED: b"\xff"}
AFTER = {KEPT: b"new secret", ADDED: b""}
BROKEN = {KEPT: b"broken", ADDED: b""}


@pytest.fixture
def disk(fake_host: ControlPlaneHost, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    """A control plane whose manifests are current, and whose API server does not start with the broken file."""
    host, pods = Host(str(tmp_path)), fake_host.pods
    ComponentFileUpdate(host, BEFORE).apply()
    saved = Path(host.real(SAVED_FILES)).parent
    shutil.rmtree(saved)

    def delete_saved() -> None:
        pods.aside.clear()
        shutil.rmtree(saved, ignore_errors=True)

    write = component_file_update.write_file

    def write_while_stopped(path: str, content: bytes) -> None:
        assert not pods.is_running(API), "a running API server would reload the file"
        write(path, content)

    pods.generated = dict(OLD)
    monkeypatch.setattr(pods, "delete_saved", delete_saved)
    monkeypatch.setattr(pods, "health_problem", lambda *_words: "exits" if read_files(host) == BROKEN else "")
    monkeypatch.setattr(component_file_update, "write_file", write_while_stopped)
    monkeypatch.setattr(static_pods, "Host", lambda: host)
    return host


def apply(fake_host: ControlPlaneHost, files: dict[str, bytes], check: bool = False) -> dict[str, Any]:
    given = [{"path": path, "secret_b64": content} for path, content in encode(files).items()]
    return fake_host.run(check=check, files=given, renew_certificates=False)


def test_a_changed_file_restarts_only_its_component(fake_host: ControlPlaneHost, disk: Host) -> None:
    predicted = apply(fake_host, AFTER, check=True)
    assert read_files(disk) == BEFORE
    result = apply(fake_host, AFTER)
    assert result["steps"] == predicted["steps"]
    assert result["steps"][:3] == [f"create {ADDED}", f"remove {DROPPED}", f"replace {KEPT}"]
    assert (result["components"], read_files(disk)) == ([API], AFTER)
    assert "secret" not in str(result)
    assert [Path(disk.real(path)).stat().st_mode & 0o777 for path in (KEPT, directory(API))] == [0o600, 0o700]
    assert not disk.exists(SAVED_FILES)
    assert not apply(fake_host, AFTER)["changed"]


def test_without_the_option_the_files_stay(fake_host: ControlPlaneHost, disk: Host) -> None:
    assert not fake_host.run()["changed"]
    assert read_files(disk) == BEFORE


def test_a_rollback_restores_the_files(fake_host: ControlPlaneHost, disk: Host) -> None:
    with pytest.raises(CommandError, match="was rolled back"):
        apply(fake_host, BROKEN)
    assert (read_files(disk), fake_host.pods.files) == (BEFORE, OLD)
    assert not disk.exists(SAVED_FILES)


@pytest.mark.parametrize("started", [False, True])
def test_the_run_after_an_interruption_rolls_back_to_the_working_files(
    fake_host: ControlPlaneHost, disk: Host, started: bool
) -> None:
    fake_host.pods.save_manifest(API)
    ComponentFileUpdate(disk, BROKEN if started else AFTER).apply()
    if started:
        fake_host.pods.write_manifest(API, OLD[API])
    with pytest.raises(CommandError, match="was rolled back"):
        apply(fake_host, BROKEN)
    assert (read_files(disk), fake_host.pods.files) == (BEFORE, OLD)


def test_a_file_that_cannot_be_written_brings_the_component_back(fake_host: ControlPlaneHost, disk: Host) -> None:
    Path(disk.real(ADDED)).mkdir()
    with pytest.raises(CommandError, match=r"Cannot write the files.*was rolled back"):
        apply(fake_host, AFTER)
    assert (read_files(disk), fake_host.pods.files) == (BEFORE, OLD)


def test_the_comparison_names_the_paths_only(disk: Host) -> None:
    assert compare_files(disk, digests(AFTER), [directory(API), "/run/kms"]) == {
        "changes": {ADDED: "missing", DROPPED: "extra", KEPT: "changed"},
        "missing": ["/run/kms"],
    }


def test_a_joining_control_plane_gets_the_files_and_the_default_audit_policy(disk: Host) -> None:
    policy = Path(disk.real(AUDIT_POLICY))
    policy.parent.mkdir()
    policy.write_text("edited")
    assert decode(component_files_info.collect(disk)) == {**BEFORE, AUDIT_POLICY: b"edited"}
