# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node's record of its adoption: its progress, and copies of the files that adopt replaces."""

from __future__ import annotations

import json
import os
import shutil
from collections.abc import Collection, Mapping, Sequence
from typing import Any

from ..common.next_steps import THEN_RERUN, NextStep, Wait
from ..errors import CommandError, RefusedError
from ..host import source_files as sources
from ..host.atomic_write import copy_file, make_folders, move, new_file, remove, sync_files, write_file
from ..host.containerd_runtimes import CONFIG as CONTAINERD_CONFIG
from ..host.containerd_runtimes import imported_files, read_runtimes
from ..host.containerd_settings import selected_settings
from ..host.etcd_manifest import has_uid, without_guard
from ..host.etcd_start import MANIFEST as ETCD_MANIFEST
from ..host.facts import read_held_packages, read_packages
from ..host.file_cache import FileCache, json_object
from ..host.host import Host
from ..host.kubelet_dropins import LOGIND
from ..host.kubelet_files import KUBEADM_FLAGS
from ..host.kubernetes import BUNDLE_STATE, read_versions
from ..host.other_tools import UNFINISHED_ADOPTION
from ..host.software_origin import ADOPTION, KUBELET_UNIT
from ..kubeadm import patches
from ..kubeadm.config import AUDIT_POLICY
from ..reset import owned
from ..software.bundle_files import CONTAINERD
from ..software.other_sources import SOURCES_DIRECTORY, SOURCES_FILE
from ..upgrade.containerd import OOM_SETTING
from . import kubespray, layout, ownership
from .containerd_host import CARRIED_FILE, NodeContainerd
from .etcd_files import changed_files
from .host_settings import MOVED_SETTINGS
from .kubelet_config import joined_text
from .survey import ADOPTED, FOREIGN, MANAGED, NOT_A_NODE, STARTED, TAKEN

RECORD, TAKEN_FILE, COPIES = f"{ADOPTION}/record.json", f"{ADOPTION}/taken", f"{ADOPTION}/files"
BINARIES = tuple(f"/usr/bin/{name}" for name in layout.PROGRAMS)
BACKUP_TIMER = "/etc/systemd/system/quorum-kubeadm-etcd-backup.timer"
FILES = (
    *(path for path in owned.MARKED if path.startswith(KUBELET_UNIT)),
    *(*owned.RUNTIME_FILES, *owned.LAST_FILES, LOGIND),
    "/etc/tmpfiles.d/quorum-kubeadm.conf",
    *("/etc/modules-load.d/quorum-kubeadm.conf", "/etc/cloud/cloud.cfg.d/99-quorum-kubeadm.cfg"),
    *(sources.APT_AUTH, sources.APT_KEY, sources.APT_SETTINGS, sources.APT_SOURCE, sources.CA_PATH),
    *(sources.DNF_KEY, sources.DNF_SOURCE, f"/etc/apt/preferences.d/{sources.NAME}"),
    *("/etc/default/kubelet", "/etc/sysconfig/kubelet"),
    *("/etc/quorum-kubeadm/etcd-backup.json", "/usr/local/lib/quorum-kubeadm/etcd-backup.pyz"),
    *(BACKUP_TIMER, BACKUP_TIMER.replace(".timer", ".service")),
    *(owned.UNIT_FILES[owned.EVICTION_GUARD], owned.EVICTION_GUARD_PROGRAM),
    *(owned.UNIT_FILES[owned.STATIC_PODS], owned.STATIC_PODS_PROGRAM),
    *(AUDIT_POLICY, patches.KEPT_FILE, BUNDLE_STATE, *BINARIES, *MOVED_SETTINGS.values()),
)
# A rollback also removes the files that the collection has added to these directories.
TREES = ("/etc/containerd", ownership.CNI_BIN, "/var/lib/kubelet/config.d", ownership.RECEIPTS, patches.DIRECTORY)
SET_ASIDE = ".rolled-back"


def read_record(host: Host) -> dict[str, Any]:
    return json_object(host.read_text(RECORD))


def read_state(host: Host) -> str:
    if not host.exists(RECORD):
        if not host.exists(owned.KUBELET_CONF):
            return NOT_A_NODE
        return MANAGED if owned.is_marked(host.read_text(KUBELET_UNIT) or "") else FOREIGN
    if not host.exists(TAKEN_FILE):
        return STARTED
    return TAKEN if host.exists(UNFINISHED_ADOPTION) else ADOPTED


def is_from_earlier_release(host: Host) -> bool:
    """Such an adoption finishes as it began, because its inventory and its saved files lack the newer parts."""
    return host.exists(RECORD) and "local_programs" not in read_record(host)["found"]


def _tree_files(host: Host) -> list[str]:
    return [
        os.path.join(folder, name)[len(host.root) :]
        for tree in TREES
        for folder, _folders, names in os.walk(host.real(tree))
        for name in names
    ]


def _files(found: Mapping[str, Any]) -> tuple[str, ...]:
    return (*FILES, *(layout.FILES if found.get(kubespray.NAME) else ()), *changed_files(found.get("etcd", {})))


def _apt_sources(host: Host) -> list[str]:
    """The operator's definitions of the Kubernetes repository, which release_packages disables."""
    paths = [SOURCES_FILE, *(f"{SOURCES_DIRECTORY}/{name}" for name in host.names(SOURCES_DIRECTORY))]
    return [path for path in paths if "/core:/" in (host.read_text(path) or "")]


def _copy(source: str, target: str) -> None:
    make_folders(os.path.dirname(target))
    if os.path.islink(source):
        remove(target)
        os.symlink(os.readlink(source), target)
        sync_files([target])
    else:
        copy_file(source, target)


def _keep_containerd(host: Host) -> None:
    """bundle_files leaves a running containerd of another version alone, but only if it knows that version."""
    cache = FileCache(host, BUNDLE_STATE)
    cache.put(CONTAINERD, version=read_versions(host)["containerd_version"])
    cache.save()


def save(host: Host, found: Mapping[str, Any], packages: list[str]) -> None:
    """Copy the files, then write the record. found: what adopt_info has read. packages: those to put on hold."""
    make_folders(host.real(ADOPTION), 0o700)
    edited = [KUBEADM_FLAGS, *(f"{kubespray.BIN}/{name}" for name in found.get("local_programs", ()))]
    edited += [file["path"] for file in found.get("host_files", ()) if file["content"] != host.read_text(file["path"])]
    paths = dict.fromkeys([*_files(found), *edited, ETCD_MANIFEST, *_apt_sources(host), *_tree_files(host)])
    saved = [path for path in paths if os.path.lexists(host.real(path))]
    try:
        for path in saved:
            _copy(host.real(path), host.real(COPIES + path))
    except OSError as exc:
        step = NextStep("Free some disk space, ", THEN_RERUN)
        raise CommandError("The node's files cannot be saved", where=COPIES, found=str(exc), next_step=step) from exc
    installed = read_packages(host, packages) if host.which("apt-mark") else {}
    held = read_held_packages(host, packages)
    holds = [name for name, version in installed.items() if version and name not in held]
    write_file(host.real(RECORD), json.dumps({"found": found, "saved": saved, "holds": holds}, sort_keys=True))


def _carried_files(host: Host, found: Mapping[str, Any]) -> dict[str, str]:
    if not is_from_earlier_release(host):
        return NodeContainerd(host).carried_file() if found["containerd"]["secret_settings"] else {}
    names = set(found["containerd"]["lost_settings"]) - {OOM_SETTING}
    if not names or found["versions"]["containerd"].startswith("1."):
        return {}
    return {CARRIED_FILE: selected_settings(host.read_text(COPIES + CONTAINERD_CONFIG) or "", names)}


def _convert(host: Host, found: Mapping[str, Any]) -> None:
    """Put the other tool's settings where the collection's units will find them."""
    try:
        if found.get(kubespray.NAME):
            layout.convert(host, found)
        layout.move_programs(host, found.get("local_programs", ()))
        for path, text in _carried_files(host, found).items():
            layout.write(host, path, text)
    except OSError as exc:
        step = NextStep("Check the free disk space, ", THEN_RERUN)
        raise CommandError(
            "The node's files cannot be converted", where=str(exc.filename), found=str(exc), next_step=step
        ) from exc


def begin(host: Host) -> None:
    """From here on, the other playbooks refuse the node until the adoption or its rollback has finished."""
    write_file(host.real(UNFINISHED_ADOPTION), "")
    if read_state(host) == STARTED:
        _convert(host, read_record(host)["found"])
        _keep_containerd(host)
        _mark_packages(host, "hold")


def _mark_packages(host: Host, verb: str) -> None:
    packages = read_record(host).get("holds", [])
    result = host.run(["apt-mark", verb, *packages]) if packages else None
    if result and result.code:
        step = NextStep(Wait("apt has finished"), ", ", THEN_RERUN)
        raise CommandError(f"Cannot {verb} {', '.join(packages)}", where="apt-mark", found=result.text, next_step=step)


def write_join_flags(host: Host, addresses: Sequence[str]) -> None:
    """The kubelet's other flags are in kubelet_extra_args by now."""
    if not is_from_earlier_release(host):
        command = read_record(host)["found"]["kubelet"]["command"]
        layout.write(host, KUBEADM_FLAGS, joined_text(host.read_text(KUBEADM_FLAGS) or "", command, addresses), 0o644)


def mark_taken(host: Host) -> None:
    if read_record(host)["found"].get(kubespray.NAME):
        layout.remove_unused(host)
    write_file(host.real(TAKEN_FILE), "")


def finish(host: Host) -> None:
    remove(host.real(UNFINISHED_ADOPTION))


def missing_copies(host: Host) -> list[str]:
    return [path for path in read_record(host).get("saved", ()) if not os.path.lexists(host.real(COPIES + path))]


def begin_rollback(host: Host) -> None:
    write_file(host.real(UNFINISHED_ADOPTION), "")
    remove(host.real(TAKEN_FILE))


def begin_machine(host: Host) -> None:
    """Like `begin`, for a dedicated etcd machine."""
    write_file(host.real(UNFINISHED_ADOPTION), "")
    _mark_packages(host, "hold")


def restore_files(host: Host, paths: Collection[str]) -> None:
    """Put these files back, or remove those that did not exist before the adoption."""
    saved = read_record(host)["saved"]
    for path in paths:
        if path in saved:
            _copy(host.real(COPIES + path), host.real(path))
        else:
            remove(host.real(path))


def _restore_etcd_manifest(host: Host) -> None:
    """Remove the guard, if it is the only change. The pod then has the same UID, so etcd keeps running."""
    old, new = host.read_text(COPIES + ETCD_MANIFEST), host.read_text(ETCD_MANIFEST)
    if old and new and old != new and has_uid(new) and without_guard(old) == without_guard(new):
        with new_file(host.real(ETCD_MANIFEST), folder=host.real(owned.ETC)) as stream:
            stream.write(old.encode())


def _added_files(host: Host, record: Mapping[str, Any]) -> list[str]:
    """The files to remove. A registry's hosts.toml comes last, because it marks the files next to it as ours."""
    found = record["found"]
    written = [path for path in _tree_files(host) if ownership.is_written_by_collection(host, path)]
    added = {*_files(found), *written} - set(record["saved"])
    added -= ownership.in_use(host, added)
    if found.get(kubespray.NAME):
        added -= layout.still_needed(host)
    return sorted(added, key=lambda path: (path.endswith("/hosts.toml"), path))


def _set_aside_newer_dropins(host: Host, saved: Collection[str]) -> None:
    """containerd misreads or refuses its configuration if an import has a higher version than the main file."""
    version = read_runtimes(host.read_text(CONTAINERD_CONFIG) or "").version
    for path, text in imported_files(host).items():
        is_added = path.startswith(f"{os.path.dirname(CONTAINERD_CONFIG)}/") and path not in saved
        if version and is_added and (read_runtimes(text).version or 1) > version:
            move(host.real(path), host.real(path + SET_ASIDE))


def restore(host: Host) -> None:
    """Put the saved files back, and remove those that adopt has added. The caller restarts the services."""
    record, missing = read_record(host), missing_copies(host)
    saved, found = record["saved"], record["found"]
    if missing:
        step = "Restore these files from a backup of the machine, or finish the adoption instead"
        raise RefusedError("Saved files are missing", where=COPIES, found=", ".join(missing[:5]), next_step=step)
    for unit in (BACKUP_TIMER, owned.UNIT_FILES[owned.EVICTION_GUARD], owned.UNIT_FILES[owned.STATIC_PODS]):
        if host.exists(unit) and unit not in saved:
            host.run(["systemctl", "disable", "--now", os.path.basename(unit)])
    added = _added_files(host, record)
    # The pod network may have been upgraded since, so its own plugin stays as it is.
    replaced = {path for path in saved if path != ETCD_MANIFEST and not ownership.is_other_plugin(path)}
    # The binaries in /usr/local/bin come first, because until then they are links.
    for path in sorted(replaced, key=lambda path: not path.startswith(kubespray.BIN)):
        _copy(host.real(COPIES + path), host.real(path))
    for path in added:
        remove(host.real(path))
    _set_aside_newer_dropins(host, saved)
    if found.get(kubespray.NAME):
        layout.revert(host, found)
    _restore_etcd_manifest(host)
    _mark_packages(host, "unhold")


def forget(host: Host) -> None:
    """The rename removes the record and the marker at once."""
    doomed = host.real(f"{ADOPTION}.removed")
    shutil.rmtree(doomed, ignore_errors=True)
    move(host.real(ADOPTION), doomed)
    shutil.rmtree(doomed, ignore_errors=True)
