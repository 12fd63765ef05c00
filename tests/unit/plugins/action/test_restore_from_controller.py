# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""restore_plan with a real backup set on the controller."""

from __future__ import annotations

import gzip
import json
import lzma
import shutil
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.data_dir_plan import initial_cluster
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.recovery.restore_plan import Step
from tests.unit.plugins.action.test_restore_plan import DATA, GIVEN, SNAPSHOT, seen
from tests.unit.released_backup import BACKUP, REVISION, write_snapshot

HOSTS = ["cp1", "cp2", "cp3"]
STEM = next(BACKUP.glob("*.json")).stem
MANIFEST = json.loads((BACKUP / f"{STEM}.json").read_text())
SHA256 = MANIFEST["files"][f"{STEM}.db"]["sha256"]
CONFIRM = f"give-up-abcdef01-after-revision-{REVISION}"


@pytest.fixture(scope="module")
def content() -> bytes:
    return lzma.decompress((BACKUP / f"{STEM}.db.xz").read_bytes())


@pytest.fixture
def snapshot(tmp_path: Path, content: bytes) -> Path:
    """The set, as it is downloaded."""
    folder = shutil.copytree(BACKUP, tmp_path / "restore")
    (folder / f"{STEM}.db").write_bytes(content)
    return folder / f"{STEM}.db"


def planned(path: Path | str, cp1: Mapping[str, Any] | None = None, **changed: Any) -> tuple[dict[str, Any], str]:
    encryption = {
        "config": {"path": "/config.yaml", "marks": {"secretbox:key2": "2"}, "order": ["key2"]},
        "retired": [],
    }
    hostvars = {name: seen(ca="", encryption=encryption) for name in HOSTS}
    hostvars["cp1"]["__recover_data"].update(cp1 or {})
    options = {
        **GIVEN,
        **dict.fromkeys(("snapshot_host", "acknowledge", "min_revision"), ""),
        **dict.fromkeys(("lost", "workers", "ignore_keys"), ()),
        "cluster": "kubernetes",
        "snapshot": str(path),
        "copy_path": "/copy/snapshot.db",
    }
    return Step.plan(Step.__new__(Step), options | changed, hostvars, check_mode=False)


def test_the_preview_describes_the_file_and_changes_nothing(snapshot: Path) -> None:
    plan, text = planned(snapshot)
    assert f"{snapshot} on the Ansible host, 3997728 bytes, revision {REVISION} with 587 keys, taken 2026-12-20" in text
    assert f"-e snapshot={snapshot} -e confirm={CONFIRM}\n" in text
    assert (plan["refusals"], plan["groups"]) == ([], {})


@pytest.mark.parametrize("spelling", ["restore/{}", "~/restore/{}", "./restore/../restore/{}"])
def test_every_member_gets_a_copy(snapshot: Path, monkeypatch: pytest.MonkeyPatch, spelling: str) -> None:
    monkeypatch.chdir(snapshot.parents[1])
    monkeypatch.setenv("HOME", str(snapshot.parents[1]))
    plan, _text = planned(spelling.format(snapshot.name), acknowledge=CONFIRM)
    assert (plan["on_controller"], plan["path"], plan["sha256"]) == (True, str(snapshot), SHA256)
    assert plan["groups"]["kube_restore_copy"] == tuple(HOSTS)
    assert plan["files"] == dict.fromkeys(HOSTS, "/copy/snapshot.db")


def test_different_files_on_a_host_and_the_controller_need_a_choice(snapshot: Path) -> None:
    other = {"snapshot": {**SNAPSHOT, "path": str(snapshot)}}
    (refusal,) = planned(snapshot, other)[0]["refusals"]
    assert "cp1, the Ansible host have different files" in refusal
    assert "-e snapshot_host=cp1" in refusal
    assert "-e snapshot_host=localhost" in refusal
    assert planned(snapshot, other, snapshot_host="cp1")[0]["sha256"] == SNAPSHOT["sha256"]
    assert planned(snapshot, other, snapshot_host="localhost")[0]["sha256"] == SHA256
    assert "no usable snapshot" in planned(snapshot, snapshot_host="cp2")[0]["refusals"][0]


def test_a_host_with_the_same_file_remains_the_source(snapshot: Path) -> None:
    plan, _text = planned(snapshot, {"snapshot": {**SNAPSHOT, "path": str(snapshot), "sha256": SHA256}})
    assert (plan["source"], plan["on_controller"], plan["copies"]) == ("cp1", False, ["cp2", "cp3"])


def test_an_interrupted_restore_continues_with_its_token(snapshot: Path) -> None:
    first, _text = planned(snapshot, acknowledge=CONFIRM)
    record = {"source": f"snapshot:{SHA256}", "members": initial_cluster(first["members"]), "token": first["token"]}
    again, text = planned(snapshot, {"etcd": {**DATA, "phase": "prepared", "restored": record}}, acknowledge=CONFIRM)
    assert (again["token"], again["copies"], again["confirmed"]) == (first["token"], ["cp2", "cp3"], True), text


@pytest.mark.parametrize(
    ("name", "found"),
    [
        (f"{STEM}.json", f"the snapshot is {STEM}.db"),
        (f"{STEM}.pki.tar.gz", f"the snapshot is {STEM}.db"),
        (f"{STEM}.db.xz", "compressed with xz"),
        ("own.gz", "compressed with gzip"),
        ("cut.db", "truncated"),
        ("missing.db", "No such file"),
        ("", "Is a directory"),
    ],
)
def test_a_file_that_is_not_a_snapshot_is_refused(snapshot: Path, content: bytes, name: str, found: str) -> None:
    snapshot.with_name("own.gz").write_bytes(gzip.compress(b"data"))
    snapshot.with_name("cut.db").write_bytes(content[: 1 << 20])
    (refusal,) = planned(snapshot.parent / name, acknowledge=CONFIRM)[0]["refusals"]
    assert found in refusal.partition("the Ansible host: ")[2]


def test_the_manifest_must_match_unless_it_is_unusable(snapshot: Path) -> None:
    manifest = snapshot.with_suffix(".json")
    manifest.write_text(manifest.read_text().replace(SHA256, "0" * 64))
    assert f"is not the one in {manifest.name}" in planned(snapshot)[0]["refusals"][0]
    manifest.write_text("{")
    assert f"revision {REVISION}, taken" in planned(snapshot)[1]


def test_the_checks_of_a_snapshot_on_a_host_apply(tmp_path: Path) -> None:
    plan, text = planned(write_snapshot(tmp_path), {"ca": "another", "etcdutl": "3.5.32", "free_bytes": 1})
    for problem in ("secretbox:key1, which is missing", "on cp1 cannot read", "cp1 has 1 bytes free"):
        assert problem in "; ".join(plan["refusals"])
    assert "ANOTHER CLUSTER" in text
