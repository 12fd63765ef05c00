# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A backup set: the files of one backup, and the manifest that describes them. Pure.

  etcd-<cluster>-r<revision>-<UTC time>.db               the snapshot of etcd
  etcd-<cluster>-r<revision>-<UTC time>.pki.tar.gz       the PKI of its host; .pki.tar.gz.cms when encrypted
  etcd-<cluster>-r<revision>-<UTC time>.json             the manifest, written last: it completes the set
  pki-<cluster>-<host>-<UTC time>.pki.tar.gz and .json   the PKI of a control plane with an external etcd

The files of a set share a stem, so a directory can also contain other sets and unrelated files.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Mapping
from dataclasses import asdict, dataclass, field, fields
from typing import Any

from ..common.times import format_stamp, parse_time, try_parse_stamp, try_parse_time
from ..errors import InputError
from ..snapshot.file import CLUSTER, check_cluster

FORMAT = 1
ETCD, PKI = "etcd", "pki"
DB, MANIFEST, ARCHIVE, ENCRYPTED = ".db", ".json", ".pki.tar.gz", ".pki.tar.gz.cms"
SUFFIXES = (DB, ENCRYPTED, ARCHIVE, MANIFEST)
_NAME = CLUSTER.pattern
_ETCD = re.compile(rf"etcd-(?P<cluster>{_NAME})-r(?P<revision>\d{{1,19}})-(?P<stamp>\d{{8}}T\d{{6}}Z)", re.ASCII)
_PKI = re.compile(rf"pki-(?P<cluster>{_NAME})-(?P<stamp>\d{{8}}T\d{{6}}Z)", re.ASCII)
SHA256 = re.compile(r"[0-9a-f]{64}", re.ASCII)
HEX = re.compile(r"[0-9a-f]{0,16}", re.ASCII)
USE_NEWER_VERSION = "Use the version of the collection that made this backup, or a newer one"
USE_OTHER_BACKUP = "Use another backup. To check only its snapshot, use etcd_snapshot with `state: verified`"


@dataclass(frozen=True)
class ManifestFile:
    size: int
    sha256: str


@dataclass(frozen=True)
class BackupManifest:
    """A set of kind "pki" has no snapshot: its revision and total_keys are 0, and its hash is empty."""

    kind: str
    cluster: str
    cluster_id: str
    revision: int
    total_keys: int
    hash: str  # snapshot hash, as printed by `etcdutl snapshot status`
    taken_at: str  # UTC, for example 2026-01-31T06:00:00Z
    taken_by: str
    etcd_version: str
    kube_version: str
    files: Mapping[str, ManifestFile]  # without the manifest itself
    size: int = 0
    verified: str = ""
    format: int = field(default=FORMAT)

    @property
    def snapshot(self) -> str:
        """The snapshot's file name; empty if the set has none."""
        return next((name for name in self.files if name.endswith(DB)), "")

    @property
    def pki(self) -> str:
        """The PKI archive's file name; empty if the set has none."""
        return next((name for name in self.files if name.endswith((ARCHIVE, ENCRYPTED))), "")

    @property
    def encrypted(self) -> bool:
        """Whether reading the PKI archive requires the recipient's private key."""
        return self.pki.endswith(ENCRYPTED)

    @property
    def seconds(self) -> float:
        """When the backup was made, in seconds since the epoch."""
        return parse_time(self.taken_at).timestamp()

    def age(self, now: float) -> float:
        """The age in seconds. Never negative, even if the clock was set back."""
        return max(now - self.seconds, 0.0)

    def text(self) -> str:
        return json.dumps(asdict(self), indent=2, sort_keys=True) + "\n"


@dataclass(frozen=True)
class BackupName:
    """The parts of a file name."""

    stem: str  # prefix shared by all files of the set
    kind: str
    cluster: str
    revision: int
    taken: float

    @property
    def manifest(self) -> str:
        return self.stem + MANIFEST


def pki_stem(cluster: str, host: str, now: float) -> str:
    """The stem of a PKI backup. Each control plane has a separate set, because some of their keys differ."""
    return f"pki-{check_cluster(f'{cluster}-{host}')}-{format_stamp(now)}"


def parse_name(name: str) -> BackupName | None:
    """Parse a file name, or return None if it does not belong to a backup."""
    stem = next((name[: -len(suffix)] for suffix in SUFFIXES if name.endswith(suffix)), name)
    for kind, pattern in ((ETCD, _ETCD), (PKI, _PKI)):
        match = pattern.fullmatch(stem)
        taken = try_parse_stamp(match["stamp"]) if match else None
        if match and taken is not None:
            return BackupName(
                stem, kind, match["cluster"], int(match["revision"]) if kind == ETCD else 0, taken.timestamp()
            )
    return None


def files_by_set(names: Iterable[str], cluster: str) -> dict[str, list[str]]:
    """Group this cluster's files by set, keyed by stem, oldest first.

    For the PKI of a control plane, `cluster` is `<cluster>-<host>`.
    """
    sets: dict[str, list[str]] = {}
    order: dict[str, tuple[float, int]] = {}
    for name in names:
        entry = parse_name(name)
        if entry and entry.cluster == cluster and name != entry.stem:
            sets.setdefault(entry.stem, []).append(name)
            order[entry.stem] = (entry.taken, entry.revision)
    return {stem: sorted(sets[stem]) for stem in sorted(sets, key=lambda stem: order[stem])}


def is_complete(files: Iterable[str]) -> bool:
    return any(name.endswith(MANIFEST) for name in files)


def _invalid(where: str, found: str, next_step: str = USE_OTHER_BACKUP) -> InputError:
    return InputError("This is not a valid backup manifest", where=where, found=found, next_step=next_step)


def _files(raw: object, where: str) -> dict[str, ManifestFile]:
    stems, files = set(), {}
    for name, entry in (raw if isinstance(raw, dict) else {}).items():
        size, sha256 = (entry.get("size"), entry.get("sha256")) if isinstance(entry, dict) else (None, None)
        parsed = parse_name(str(name))
        valid = isinstance(size, int) and size > 0 and SHA256.fullmatch(str(sha256))
        if parsed is None or parsed.stem == name or not valid:
            raise _invalid(where, f"in `files`: {str(name)[:120]!r}")
        stems.add(parsed.stem)
        files[str(name)] = ManifestFile(int(str(size)), str(sha256))
    if len(stems) != 1:
        raise _invalid(where, f"files of {len(stems)} sets")
    return files


def parse_manifest(text: str | None, where: str) -> BackupManifest:
    """Parse a manifest. Raises InputError if it is damaged, has a newer format, or lists files of other sets."""
    try:
        raw = json.loads(text or "")
    except ValueError:
        raise _invalid(where, "not JSON" if text else "an empty file") from None
    if not isinstance(raw, dict):
        raise _invalid(where, "not a JSON object")
    if raw.get("format") != FORMAT:
        raise _invalid(where, f"format {str(raw.get('format'))[:20]!r}, expected {FORMAT}", USE_NEWER_VERSION)
    problems = [
        item.name for item in fields(BackupManifest) if item.name != "files" and not _has_type(item, raw.get(item.name))
    ]
    if problems:
        raise _invalid(where, f"missing, or of the wrong type: {', '.join(problems)}")
    files = _files(raw.get("files"), where)
    manifest = BackupManifest(**{**{item.name: raw[item.name] for item in fields(BackupManifest)}, "files": files})
    problem = _inconsistency(manifest, where)
    if problem:
        raise _invalid(where, problem)
    return manifest


def _has_type(item: Any, value: object) -> bool:
    # The annotations are strings in this file.
    kind = {"int": int, "str": str}[str(item.type)]
    return isinstance(value, kind) and not isinstance(value, bool) and (kind is str or int(str(value)) >= 0)


def _inconsistency(manifest: BackupManifest, where: str) -> str:
    """Describe any mismatch among the manifest's values and file names."""
    name = parse_name(next(iter(manifest.files)))
    owner = manifest.cluster if manifest.kind == ETCD else f"{manifest.cluster}-{manifest.taken_by}"
    if name is None or (name.kind, name.cluster, name.revision) != (manifest.kind, owner, manifest.revision):
        files = name.stem if name else "no backup"
        return f"it describes the {manifest.kind} backup of {owner} at revision {manifest.revision}, but lists {files}"
    if bool(manifest.snapshot) != (manifest.kind == ETCD) or (manifest.kind == PKI and not manifest.pki):
        return f"a set of kind {manifest.kind} with {', '.join(sorted(manifest.files))}"
    if manifest.snapshot and manifest.files[manifest.snapshot].size != manifest.size:
        return f"conflicting snapshot sizes: {manifest.size} and {manifest.files[manifest.snapshot].size}"
    if not (HEX.fullmatch(manifest.cluster_id) and HEX.fullmatch(manifest.hash)):
        return "an ID or a hash is not hexadecimal"
    if try_parse_time(manifest.taken_at) is None:
        return f"not a UTC time: {manifest.taken_at[:40]!r}"
    return "" if where.rpartition("/")[2] in ("", name.manifest) else f"files of {name.stem}"
