# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of the hosts before a restore: which cluster the snapshot is from, and how far an earlier run got. Pure."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..backup.manifest import parse_name
from ..common.version import Version, parse_version
from ..errors import InputError
from ..host.operations import RESTORE
from ..kubeadm.static_pods import API, ETCD
from ..snapshot.file import required_space
from .data_dir_plan import ACTIVATED, NONE, PREPARED, snapshot_identity
from .recover_facts import EtcdHost, describe_host, describe_time, format_age
from .revisions import MAX_CLOCK_SKEW, low_revision_problems, token_time

# The value of snapshot_host that selects the controller.
CONTROLLER = "localhost"


@dataclass(frozen=True)
class RestoreHost(EtcdHost):
    """The observed state of a control plane or an etcd machine."""

    peer_url: str = ""
    etcd_host: bool = False
    control_plane: bool = False
    ca: str = ""  # fingerprint of the cluster's CA
    other_cas: tuple[str, ...] = ()  # its former CAs, and the second one of an unfinished rotation
    etcdutl: str = ""  # its version
    free: int = 0
    has_etcd_service: bool = False
    components: tuple[str, ...] = ()  # static pods with a manifest, including stopped ones
    stopped: tuple[str, ...] = ()  # static pods whose manifest has been moved aside
    outsiders: tuple[str, ...] = ()  # peer URLs of running members that are not in the inventory
    unfinished: tuple[str, ...] = ()  # names in the table of operations
    expired: tuple[str, ...] = ()  # the expired certificates that etcd or the API server needs

    @property
    def can_run_etcd(self) -> bool:
        has_etcd = ETCD in self.components or (self.has_etcd_service and not self.control_plane)
        return self.etcd_host and self.reachable and has_etcd

    @property
    def can_run_api(self) -> bool:
        """An interrupted join may have left an API server without the stacked member that it needs."""
        has_etcd = self.can_run_etcd or not self.etcd_host
        return self.control_plane and self.reachable and API in self.components and has_etcd

    @property
    def active_record(self) -> Mapping[str, Any]:
        """The source of the active data; empty when it was not restored."""
        record: Mapping[str, Any] = self.etcd.get("record") or {}
        return record

    @property
    def unstarted_record(self) -> Mapping[str, Any]:
        """The source of restored data that etcd has not been started on yet."""
        record: Mapping[str, Any] = self.etcd.get("restored") or {}
        return record if self.phase in (PREPARED, ACTIVATED) else {}


@dataclass(frozen=True)
class RestoreRequest:
    snapshot: str
    snapshot_host: str = ""  # empty: whichever host has the file, or the controller
    lost: tuple[str, ...] = ()  # unreachable hosts that the user has confirmed are permanently lost
    confirmation: str = ""
    cluster: str = ""  # its name in the inventory


@dataclass(frozen=True)
class RestoreProgress:
    """The progress of restoring one snapshot to one set of members."""

    token: str
    restored: tuple[str, ...] = ()  # members whose restored data is prepared or activated
    activated: tuple[str, ...] = ()
    old_data_moved: bool = False  # on at least one member, so the restore has to be finished
    complete: bool = False


def find_progress(members: Sequence[RestoreHost], sha256: str, initial: str, new_token: str) -> RestoreProgress:
    """`new_token` is used unless an earlier run is being resumed."""

    def token(record: Mapping[str, Any]) -> str:
        same = (record.get("source"), record.get("members")) == (snapshot_identity(sha256), initial)
        return str(record.get("token")) if same else ""

    active = {host.name: token(host.active_record) for host in members}
    unstarted = {host.name: token(host.unstarted_record) for host in members}
    # Data that etcd has not been started on comes from the most recent run.
    recent = Counter(sorted(value for value in unstarted.values() if value))
    tokens = [recent.most_common(1)[0][0]] if recent else sorted(set(active.values()))
    if len(tokens) != 1 or not tokens[0]:
        return RestoreProgress(new_token)
    activated = tuple(name for name, value in active.items() if value == tokens[0])
    restored = tuple(name for name in active if name in activated or unstarted[name] == tokens[0])
    moved = [host.name for host in members if host.name in restored and not host.etcd.get("data")]
    return RestoreProgress(tokens[0], restored, activated, bool(activated or moved), len(activated) == len(members))


def usable_progress(
    progress: RestoreProgress, hosts: Sequence[RestoreHost], revision: int, new_token: str
) -> RestoreProgress:
    """Start over if data that is only prepared got its revision from a wrong clock, or has been overtaken since."""
    prepared, now = token_time(progress.token), token_time(new_token)
    ahead = prepared is not None and now is not None and prepared > now + MAX_CLOCK_SKEW
    stale = ahead or low_revision_problems(hosts, revision, progress.token)
    return RestoreProgress(new_token) if stale and not progress.old_data_moved else progress


def is_finished(hosts: Sequence[RestoreHost], members: Sequence[RestoreHost]) -> bool:
    """Whether etcd is serving, all components have been started again, and no record of the restore is left."""
    serving = any(host.has_quorum for host in members) and all(host.etcd.get("runs") for host in members)
    return serving and not any(host.stopped or RESTORE.name in host.unfinished for host in hosts)


def replaced_clusters(hosts: Sequence[RestoreHost], progress: RestoreProgress) -> list[str]:
    """Short IDs of the clusters whose data the restore discards."""
    ids = {
        str(host.etcd.get("cluster_id") or "")[:8]
        for host in hosts
        if host.etcd_host and (progress.complete or host.name not in progress.activated)
    }
    return sorted(ids - {""})


def foreign_reason(hosts: Sequence[RestoreHost], snapshot: Mapping[str, Any], request: RestoreRequest) -> str:
    """The evidence that the snapshot is from another cluster. Empty if there is none."""
    host_cas, snapshot_cas = {host.ca for host in hosts if host.ca}, set(snapshot.get("authorities") or ())
    if host_cas.union(*(host.other_cas for host in hosts)) & snapshot_cas:
        return ""
    if host_cas and snapshot_cas:
        return "it contains a different cluster CA than the hosts have"
    name = parse_name(str(snapshot["path"]).rpartition("/")[2])
    if name and request.cluster and name.cluster != request.cluster:
        return f"its file name says that it is from {name.cluster}, and this cluster is {request.cluster}"
    return ""


def required_confirmation(ids: Sequence[str], revision: int, request: RestoreRequest, foreign: str) -> str:
    """Names what is lost. It has no spaces, so that it needs no quotes on the command line."""
    parts = [f"give-up-{','.join(ids) or 'nothing'}-after-revision-{revision}"]
    parts += [f"and-{','.join(sorted(request.lost))}"] if request.lost else []
    parts += ["for-another-clusters-data"] if foreign else []
    return "-".join(parts)


def source_name(source: RestoreHost) -> str:
    return "the Ansible host" if source.name == CONTROLLER else source.name


def data_loss(hosts: Sequence[RestoreHost], source: RestoreHost, foreign: str, now: float) -> list[str]:
    """Describe what the restore brings back and what is lost."""
    snapshot, host_cas = source.snapshot, {host.ca for host in hosts if host.ca}
    taken = float(snapshot["taken"])
    keys = f" with {snapshot['total_keys']} keys" if snapshot["total_keys"] else ""
    lines = [
        f"To be restored: {snapshot['path']} on {source_name(source)}, {snapshot['size']} bytes, revision "
        f"{snapshot['revision']}{keys}, taken {describe_time(taken)}, {format_age(now - taken)} ago.",
        "Lost: everything that was written after it, on all members.",
    ]
    if foreign:
        lines.append(
            f"WARNING: this snapshot is from ANOTHER CLUSTER: {foreign}. You will get its nodes, Secrets and tokens."
        )
    elif not snapshot.get("authorities") or not host_cas:
        lines.append("The snapshot's origin cannot be checked: the snapshot or the hosts have no CA to compare.")
    return lines


def describe_restore_host(host: RestoreHost, now: float) -> str:
    stopped = f"; stopped by an earlier run: {', '.join(host.stopped)}" if host.stopped else ""
    if host.reachable and not host.etcd_host:
        return f"{host.name}: a control plane node without etcd{stopped}"
    if not host.reachable or host.etcd.get("damage") or not host.etcd.get("cluster_id"):
        return describe_host(host, now) + stopped
    runs = "etcd is running" if host.etcd.get("runs") else "etcd is not running"
    cluster, written = str(host.etcd["cluster_id"])[:8], describe_time(host.last_write)
    interrupted = f"; a restore was interrupted here: {host.phase}" if host.phase != NONE else ""
    alarms = "".join(f", alarm {alarm}" for alarm in host.alarms)
    return f"{host.name}: {runs}, cluster {cluster}, last written {written}{alarms}{interrupted}{stopped}"


def _version(text: str) -> Version | None:
    try:
        return parse_version(text)
    except InputError:
        return None


def is_readable(written_by: str, reader: str) -> bool:
    """etcd reads a database of the same or the previous minor version. True if a version is unknown."""
    written, version = _version(written_by), _version(reader)
    return not written or not version or 0 <= version.minors_after(written) <= 1


def version_problems(members: Sequence[RestoreHost], snapshot: Mapping[str, Any]) -> list[str]:
    """Members whose etcdutl cannot restore the snapshot."""
    versions = {host.name: _version(host.etcdutl) for host in members}
    problems = [f"{name} has no etcdutl" for name, version in versions.items() if version is None]
    known = {name: version for name, version in versions.items() if version}
    if len({version.series for version in known.values()}) > 1:
        found = ", ".join(f"{name} {version}" for name, version in known.items())
        problems.append(f"the members have different minor versions of etcdutl: {found}")
    written = _version(str(snapshot.get("version") or ""))
    for name, version in known.items() if written else ():
        if written and not is_readable(str(written), str(version)):
            problems.append(
                f"the snapshot was written by etcd {written}, which etcd {version} on {name} cannot read: install etcd "
                f"{written.series} on {name}"
            )
    return problems


def space_problems(
    members: Sequence[RestoreHost], snapshot: Mapping[str, Any], copies: Sequence[str], reserve: int
) -> list[str]:
    """`copies`: hosts that the snapshot is copied to; `reserve`: bytes that stay free."""
    size, problems = int(snapshot["size"]), []
    for host in members:
        need = required_space(size, "restore", can_save=False) + (size if host.name in copies else 0) + reserve
        if host.free < need:
            problems.append(f"{host.name} has {host.free} bytes free for etcd's data, but {need} are needed")
    return problems
