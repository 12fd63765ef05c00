# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Take and verify a snapshot. It gets its final name only after passing all checks."""

from __future__ import annotations

import os
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass, field
from typing import Any

from ..common.http_client import served_url
from ..errors import KubeadmError, RefusedError
from ..etcd.client import EtcdApi
from . import drill as restored_data
from . import stream as etcd_stream
from .directory import SnapshotStore
from .drill import ServedData
from .etcdutl import SnapshotStatus, SnapshotTools
from .file import LOG_SEGMENTS, SnapshotContents, check_cluster, expired, file_name, find_defect, required_space
from .isolated_etcd import RESTORE_FLAGS
from .source_member import SourceMember, find_source, require_current

# Idle timeout in seconds. A member with a slow disk can take a while to start sending.
STALL = 30.0


@dataclass(frozen=True)
class SnapshotPlan:
    """The plan for taking one snapshot."""

    source: SourceMember
    directory: str
    path: str  # if empty, the name is derived from the next two fields
    cluster: str
    now: float
    verify: str
    needed: int
    free: int
    leftovers: Sequence[str] = ()
    expired: Sequence[str] = ()

    def path_for(self, revision: int) -> str:
        """Where a snapshot of this revision is stored."""
        return self.path or os.path.join(self.directory, file_name(self.cluster, revision, self.now))

    def steps(self, path: str) -> list[str]:
        """Describe the steps for a snapshot stored at `path`."""
        return [
            *(f"delete {name}, which an interrupted run left behind" for name in self.leftovers),
            f"save {self.source.url} as {path}",
            *([] if self.verify == "none" else ["check it with `etcdutl snapshot status`"]),
            *restore_steps(self.verify),
            *(f"delete {name}, since there are newer ones" for name in self.expired),
        ]


def restore_steps(verify: str) -> list[str]:
    """The steps after `etcdutl snapshot status`."""
    steps = ["test-restore it into a temporary directory", "start etcd on the restored data and compare it"]
    return steps[: LOG_SEGMENTS.get(verify, 0)]


@dataclass(frozen=True)
class TakenSnapshot:
    """A snapshot that has its final name."""

    path: str
    contents: SnapshotContents
    status: SnapshotStatus | None  # None when etcdutl was not used
    same: bool  # the restored keys match the member's
    served: ServedData | None = None


@dataclass(frozen=True)
class RestoreTest:
    """The result of a test restore."""

    offline: tuple[int, int] | None  # compaction revision and key hash; None if etcdutl cannot compute them
    served: ServedData | None = None


# Takes a work directory and a data directory, and runs an isolated etcd on the data.
StartEtcd = Callable[[str, str], AbstractContextManager[EtcdApi]]


@dataclass
class SnapshotIo:
    """The host and etcd I/O needed to take a snapshot."""

    store: SnapshotStore
    tools: SnapshotTools
    connect: Callable[[str], EtcdApi]
    save: Callable[[str, str], None]  # from the member at a URL into a file
    clock: Callable[[], float] = time.time
    start: StartEtcd | None = None  # None unless `verify` is drill
    started: float = field(default_factory=time.monotonic)


def require_space(free: int, need: int, remain: int, where: str) -> None:
    if free < need + remain:
        raise RefusedError(
            "There is not enough free disk space",
            where=where,
            found=f"{free} bytes are free; {need} are needed, and {remain} must remain free",
            next_step="Free some space, choose another directory, or lower `minimum_free_bytes` or `verify`",
        )


def plan_save(io: SnapshotIo, params: Mapping[str, Any]) -> SnapshotPlan:
    """Run every precondition check before anything is written."""
    io.tools.require(params["verify"])
    source = find_source(params["endpoints"], io.connect)
    cluster = check_cluster(params["cluster"] or source.cluster)
    io.store.require_private()
    if params["path"]:
        io.store.require_replaceable(params["path"])
    free, need = io.store.free(), required_space(source.size, params["verify"], can_save=True)
    require_space(free, need, params["minimum_free_bytes"], io.store.directory)
    old = expired(io.store.names(), cluster, params["keep"])
    return SnapshotPlan(
        source,
        io.store.directory,
        params["path"],
        cluster,
        io.clock(),
        params["verify"],
        need,
        free,
        io.store.leftovers(),
        old,
    )


def read_complete_snapshot(io: SnapshotIo, path: str, shown: str) -> SnapshotContents:
    """Read a file. Refuse it if it is not a complete snapshot."""
    contents = io.store.read(path)
    found = find_defect(contents)
    if found:
        raise RefusedError(
            "This is not a complete etcd snapshot",
            where=shown,
            found=found,
            next_step="Use another snapshot, or take one with `state: saved`",
        )
    return contents


def restore_once(io: SnapshotIo, path: str, status: SnapshotStatus, work: str, verify: str) -> RestoreTest:
    """Test-restore the snapshot and compare the result. With `drill`, also run etcd on the restored data."""
    folder = os.path.join(work, "restored")
    restored = io.tools.restore(path, folder, *(RESTORE_FLAGS if verify == "drill" else ()))
    again = io.tools.status(restored)
    if again.revision != status.revision or (again.total_keys != status.total_keys and io.tools.counts_only_keys()):
        raise RefusedError(
            "The restored data differs from the snapshot",
            where=path,
            found=f"revision {again.revision} with {again.total_keys} keys instead of {status.revision} with "
            f"{status.total_keys}",
            next_step="Take another snapshot, and check this host's memory and disk",
        )
    offline = io.tools.key_hash(restored)
    if verify != "drill" or io.start is None:
        return RestoreTest(offline)
    with io.start(work, folder) as api:
        served = restored_data.read_served_data(api, status.revision, io.tools.seconds)
    restored_data.check_served_data(served, status.revision, offline, path)
    return RestoreTest(offline, served)


def is_same_as_member(
    io: SnapshotIo, source: SourceMember, status: SnapshotStatus, tested: RestoreTest, seconds: float
) -> bool:
    """Whether the member has the same keys at that revision. False when that cannot be determined."""
    if status.revision < source.revision:
        return False
    if tested.served:
        return restored_data.is_same_as_member(tested.served, io.connect(source.url), seconds)
    try:
        live = io.connect(source.url).hash_kv(status.revision, seconds)
    except KubeadmError:
        # The member has compacted past that revision or is too busy. Neither means that the snapshot is bad.
        return False
    offline = tested.offline
    if offline is None or offline[0] != live[0]:
        return False
    if offline[1] != live[1]:
        raise RefusedError(
            "The restored snapshot has different data than the member",
            where=source.url,
            found=f"hash {offline[1]:x} at revision {status.revision}, the member has {live[1]:x}",
            next_step="Compare all members with the etcd_info module",
        )
    return True


def take_snapshot(io: SnapshotIo, plan: SnapshotPlan, seconds: float) -> TakenSnapshot:
    """Take, verify and publish the snapshot, then delete the old ones."""
    status, same, tested = None, False, RestoreTest(None)
    with io.store.work_directory() as work:
        file = os.path.join(work, "db")
        io.save(plan.source.url, file)
        contents = read_complete_snapshot(io, file, plan.source.url)
        if plan.verify != "none":
            status = io.tools.status(file)
            require_current(plan.source, status.revision, io.connect)
        if plan.verify in LOG_SEGMENTS and status:
            tested = restore_once(io, file, status, work, plan.verify)
            same = is_same_as_member(io, plan.source, status, tested, seconds)
        path = plan.path_for(status.revision if status else plan.source.revision)
        io.store.publish(file, path)
    # A second snapshot of the same revision within a second has the same name.
    io.store.remove([name for name in plan.expired if name != os.path.basename(path)])
    return TakenSnapshot(path, contents, status, same, tested.served)


def plan_result(io: SnapshotIo, plan: SnapshotPlan, done: TakenSnapshot | None) -> dict[str, Any]:
    """The result of `state: saved`. In check mode `done` is None."""
    status = done.status if done else None
    path = done.path if done else plan.path_for(plan.source.revision)
    return {
        "changed": True,
        "path": path,
        "endpoint": plan.source.url,
        "revision": status.revision if status else plan.source.revision,
        "total_keys": status.total_keys if status else None,
        "size_bytes": done.contents.size if done else plan.source.size,
        "sha256": done.contents.sha256 if done else None,
        "etcdutl_hash": status.hash if status else None,
        "same_as_member": bool(done and done.same),
        "drill": done.served.result() if done and done.served else None,
        "needed_bytes": plan.needed,
        "free_bytes": plan.free,
        "deleted": list(plan.expired),
        "seconds": round(time.monotonic() - io.started, 2),
        "steps": plan.steps(path),
    }


def save(io: SnapshotIo, params: Mapping[str, Any], *, check_mode: bool) -> dict[str, Any]:
    """Take a snapshot. In check mode, only return its path and the space it needs."""
    plan = plan_save(io, params)
    return plan_result(io, plan, None if check_mode else take_snapshot(io, plan, params["wait_seconds"]))


def verify_file(io: SnapshotIo, params: Mapping[str, Any], *, check_mode: bool) -> dict[str, Any]:
    """Verify a snapshot file. In check mode, the test restore is skipped."""
    path, verify = params["path"], params["verify"]
    io.tools.require(verify)
    contents = read_complete_snapshot(io, path, path)
    status = io.tools.status(path) if verify != "none" else None
    steps = ["compare its checksum", *(["check it with `etcdutl snapshot status`"] if status else [])]
    served = None
    if verify in LOG_SEGMENTS and status:
        steps += restore_steps(verify)
        need = required_space(contents.size, verify, can_save=False)
        require_space(io.store.free(), need, params["minimum_free_bytes"], io.store.directory)
        if not check_mode:
            with io.store.work_directory() as work:
                served = restore_once(io, path, status, work, verify).served
    return {
        "changed": False,
        "path": path,
        "revision": status.revision if status else None,
        "total_keys": status.total_keys if status else None,
        "etcdutl_hash": status.hash if status else None,
        "drill": served.result() if served else None,
        "size_bytes": contents.size,
        "sha256": contents.sha256,
        "seconds": round(time.monotonic() - io.started, 2),
        "steps": steps,
    }


def choose_saver(tools: SnapshotTools, store: SnapshotStore, params: Mapping[str, Any]) -> Callable[[str, str], None]:
    """Prefer etcdctl, because the gateway is many times slower and costs etcd more CPU time."""
    if tools.can_save:
        return lambda url, path: tools.save(served_url(url, STALL), params, path)
    files = (params["ca"], params["cert"], params["key"])
    return lambda url, path: store.write(path, etcd_stream.snapshot(url, files, STALL, params["wait_seconds"]))
