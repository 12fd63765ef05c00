# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The encryption keys that a snapshot needs: how they are found, added, and refused."""

from __future__ import annotations

import json
from dataclasses import asdict
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption.config import parse
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.host import open_database, read_host_keys
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.keys import EncryptionFile, HostKeys, plan_keys
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.pki_archive import (
    ENCRYPTION_CONFIG,
    read_archive,
    with_retired_keys,
)
from tests.unit.plugins.modules.support import run_module
from tests.unit.released_backup import RETIRED, REVISION, ROTATED, SECRETS, without, write_archive, write_snapshot

NEEDED = {"secretbox:key1": 3}


def file(path: str, *names: str, kind: str = "secretbox", salt: str = "") -> EncryptionFile:
    providers = [{kind: {"keys": [{"name": name, "secret": salt + name} for name in names]}}, {"identity": {}}]
    document = {"kind": "EncryptionConfiguration", "resources": [{"resources": ["secrets"], "providers": providers}]}
    return EncryptionFile.from_document(path, document)


CURRENT, OLD = file("config", "key3"), file("retired", "key2", "key1")


def test_real_snapshot_is_read(tmp_path: Path) -> None:
    with open_database(str(write_snapshot(tmp_path))) as database:
        assert (database.revision(), database.storage_version()) == (REVISION, "3.6.0")
        assert database.encryption_keys() == {"secretbox:key1": 1}


def test_old_revisions_need_no_key(tmp_path: Path) -> None:
    path = write_snapshot(tmp_path, with_secret=False)
    assert b"k8s:enc:secretbox:v1:key1:" in path.read_bytes()
    with open_database(str(path)) as database:
        assert database.encryption_keys() == {}


@pytest.mark.parametrize("size", [0, 8192, 1 << 20])
def test_truncated_database_is_refused(tmp_path: Path, size: int) -> None:
    path = write_snapshot(tmp_path)
    path.write_bytes(path.read_bytes()[:size])
    with open_database(str(path)) as database, pytest.raises(RefusedError, match="damaged"):
        database.encryption_keys()


def test_own_copy_is_preferred_and_the_current_key_stays_first() -> None:
    hosts = {"cp1": HostKeys(CURRENT), "cp2": HostKeys(CURRENT, (OLD,)), "cp3": HostKeys(CURRENT, (OLD,))}
    plan = plan_keys({**NEEDED, "secretbox:key2": 1, "secretbox:key3": 1}, hosts, hosts)
    assert not plan.refusals
    assert {name: added[0].source_host for name, added in plan.additions.items()} == {
        "cp1": "cp2",
        "cp2": "cp2",
        "cp3": "cp3",
    }
    assert [one.order for one in plan.additions["cp1"]] == [("key3", "key1"), ("key3", "key1", "key2")]


@pytest.mark.parametrize(
    ("keys", "text"),
    [
        (HostKeys(CURRENT), "secretbox:key1, which is missing"),
        (HostKeys(CURRENT, (OLD, file("other", "key1", salt="x"))), "different keys have this name"),
        (HostKeys(file("config", "key1", kind="kms"), (OLD,)), "add the key from retired on cp1"),
        (HostKeys(EncryptionFile(""), (OLD,)), "--encryption-provider-config"),
    ],
)
def test_key_that_cannot_be_added_is_refused(keys: HostKeys, text: str) -> None:
    plan = plan_keys(NEEDED, {"cp1": keys}, ["cp1"])
    assert text in " ".join(plan.refusals)
    assert not plan.additions


def test_keys_of_other_providers_are_recognized() -> None:
    kms = EncryptionFile.from_document("config", {"resources": [{"providers": [{"kms": {"name": "vault"}}]}]})
    for needed, config in (("kms:vault", kms), ("aescbc:a", file("config", "a", kind="aescbc"))):
        plan = plan_keys({needed: 1}, {"cp1": HostKeys(config)}, ["cp1"])
        assert (plan.refusals, plan.additions) == ((), {})


def test_host_reports_no_secret_and_adds_its_retired_key(tmp_path: Path) -> None:
    (tmp_path / "encryption").mkdir()
    config, retired = tmp_path / ENCRYPTION_CONFIG, tmp_path / RETIRED
    config.write_text(ROTATED[ENCRYPTION_CONFIG])
    retired.write_text(ROTATED[RETIRED])
    (tmp_path / "encryption" / "retired-broken.yaml").write_text("{")
    found = read_host_keys(f"    - --encryption-provider-config={config}\n", f"{config.parent}/retired-*.yaml")
    ((key,),) = plan_keys(NEEDED, {"cp1": HostKeys.from_result(asdict(found))}, ["cp1"]).additions.values()
    options = {"state": "present", "path": key.path, "keys": list(key.order), "source": key.source_path}
    result = run_module("encryption_key", options)
    assert config.read_text() == ROTATED[RETIRED]
    assert not [secret for secret in SECRETS.values() if secret in json.dumps([asdict(found), result])]


def test_archive_provides_the_retired_key(tmp_path: Path) -> None:
    files = with_retired_keys(read_archive(str(write_archive(tmp_path, ROTATED))), ["key1"], "archive")
    secrets = parse(json.loads(files[ENCRYPTION_CONFIG]), "config").secrets
    assert list(secrets.items()) == [("key2", SECRETS["key2"]), ("key1", SECRETS["key1"])]
    assert RETIRED in files
    with pytest.raises(InputError, match="missing: key1"):
        with_retired_keys(without(ROTATED, RETIRED), ["key1"], "archive")
