# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Convert a node to kubeadm's paths, and back. The old paths become links, so nothing has to restart.

Running containers keep their mounts when a directory is renamed, and their shims keep calling runc by its old path.
Every step can be repeated after an interruption.
"""

from __future__ import annotations

import os
import re
from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Any

from ..host.atomic_write import copy_file, make_folders, move, remove, write_file
from ..host.host import Host
from ..host.kubeadm_files import KUBELET_CONFIG
from ..host.kubelet_files import KUBEADM_FLAGS
from ..host.systemd import read_units
from ..kubeadm.component_files import ROOT as COMPONENT_FILES
from ..reset.owned import HAPROXY, PKI, UNIT_FILES
from ..software.bundle_files import RUNTIME
from . import kubespray
from .kubespray import BIN, KUBELET_ENV, KUBELET_FILE, SCHEDULER_COPY, SSL

PROGRAMS = (*RUNTIME, "kubeadm", "kubectl", "kubelet", "etcdctl", "etcdutl")
# These binaries move if their service runs from /usr/local/bin, where the guides of both projects install it.
SERVICE_OF = {**dict.fromkeys(RUNTIME, "containerd"), **dict.fromkeys(("kubeadm", "kubectl", "kubelet"), "kubelet")}
# The files that the conversion replaces, creates or removes, apart from those of every adoption.
FILES = (
    *(f"{BIN}/{name}" for name in PROGRAMS),
    *(KUBELET_CONFIG, KUBEADM_FLAGS, KUBELET_ENV, KUBELET_FILE, kubespray.LIMITS_DROP_IN, SCHEDULER_COPY),
)
# The drop-in of the kubeadm package would replace the command of kubespray's unit. An empty file here overrides it.
DROP_IN = "/etc/systemd/system/kubelet.service.d/10-kubeadm.conf"
PACKAGE_DROP_INS = tuple(DROP_IN.replace("/etc/", folder) for folder in ("/usr/lib/", "/lib/"))


def _is_file(host: Host, path: str) -> bool:
    return os.path.isfile(host.real(path)) and not os.path.islink(host.real(path))


def _is_directory(host: Host, path: str) -> bool:
    return os.path.isdir(host.real(path)) and not os.path.islink(host.real(path))


def running_command(host: Host, name: str) -> list[str]:
    """The command line of the service's process. Empty if it is not running."""
    unit = f"{name}.service"
    pid = read_units(host, [unit])[unit].main_pid
    command = host.read_text(f"/proc/{pid}/cmdline") if pid else ""
    return [word for word in (command or "").split("\0") if word]


def _is_local(host: Host, name: str) -> bool:
    if not _is_file(host, f"{BIN}/{name}"):
        return False
    if host.exists(KUBELET_ENV) or (name == "kubeadm" and not host.exists("/usr/bin/kubeadm")):
        return True
    service = SERVICE_OF.get(name)
    return service is not None and running_command(host, service)[:1] == [f"{BIN}/{service}"]


def program(host: Host, name: str) -> str:
    """The path of the binary that the node uses, before or after the conversion."""
    return f"{BIN}/{name}" if _is_local(host, name) else f"/usr/bin/{name}"


def local_programs(host: Host) -> list[str]:
    """The binaries that the conversion moves to /usr/bin."""
    return [name for name in PROGRAMS if _is_local(host, name)]


def move_programs(host: Host, names: Sequence[str]) -> None:
    for name in (name for name in names if _is_file(host, f"{BIN}/{name}")):
        old, new = host.real(f"{BIN}/{name}"), host.real(f"/usr/bin/{name}")
        copy_file(old, new)
        move(_new_link(old, new), old)


def _has_linked_pki(host: Host) -> bool:
    pki, ssl = host.real(PKI), host.real(SSL)
    is_link = os.path.islink(pki) and os.path.realpath(pki) == os.path.realpath(ssl)
    return is_link and _is_directory(host, SSL) and not os.path.ismount(ssl)


def _read_proxy(host: Host) -> dict[str, Any]:
    """The static pod haproxy mounts the file that the package would also read."""
    pod = next(filter(host.exists, kubespray.PROXY_PODS), "")
    listens = re.search(r"^\s*bind\s", host.read_text(UNIT_FILES[HAPROXY]) or "", re.MULTILINE)
    return {"pod": pod, "has_own_haproxy": bool(listens) and pod != kubespray.HAPROXY_POD}


def read_kubespray(host: Host) -> dict[str, Any]:
    """Empty unless the node has kubespray's default paths."""
    if not host.exists(KUBELET_FILE) or program(host, "kubelet") != f"{BIN}/kubelet":
        return {}
    texts = {path: host.read_text(path) for path in (KUBELET_ENV, KUBELET_FILE, kubespray.SCHEDULER_FILE)}
    is_linked = _has_linked_pki(host)
    timer = f"/etc/systemd/system/timers.target.wants/{kubespray.RENEWAL_TIMER}"
    return {
        "files": {path: text for path, text in texts.items() if text is not None},
        "has_linked_pki": is_linked,
        "has_separate_ssl": not is_linked and _is_directory(host, SSL),
        "proxy": _read_proxy(host),
        "renews_certificates": os.path.lexists(host.real(timer)),
    }


def _new_link(path: str, target: str) -> str:
    """Create a link that can be renamed to `path`, and return its temporary name."""
    temporary = os.path.join(os.path.dirname(path), f".{os.path.basename(path)}.quorum-link")
    with suppress(FileNotFoundError):
        os.unlink(temporary)
    os.symlink(target, temporary)
    return temporary


def _swap(host: Host, old: str, new: str) -> None:
    """Rename the directory `old` to `new`, which is a link to it, and leave a link at `old`."""
    source, target = host.real(old), host.real(new)
    if os.path.islink(source):
        return
    link = _new_link(source, target)
    if os.path.isdir(source):
        with suppress(FileNotFoundError):
            os.unlink(target)
        os.rename(source, target)
    move(link, source)


def write(host: Host, path: str, text: str, mode: int = 0o600) -> None:
    """An unchanged file keeps its time, so that its service does not count as outdated."""
    if host.read_text(path) != text:
        make_folders(os.path.dirname(host.real(path)))
        write_file(host.real(path), text, mode)


def convert(host: Host, found: Mapping[str, Any]) -> None:
    """kubespray's units still work afterwards. found: the result of node_files.read_found."""
    if found[kubespray.NAME]["has_linked_pki"]:
        _swap(host, SSL, PKI)
    move_programs(host, PROGRAMS)
    files = kubespray.new_files(found)
    for folder in (COMPONENT_FILES, os.path.dirname(SCHEDULER_COPY)) if SCHEDULER_COPY in files else ():
        make_folders(host.real(folder), 0o700)
    for path, text in files.items():
        write(host, path, text, 0o644 if path == kubespray.LIMITS_DROP_IN else 0o600)
    if not host.exists(DROP_IN):
        write(host, DROP_IN, "")


def remove_unused(host: Host) -> None:
    """The new unit does not read these files, so an edit to them would have no effect."""
    for path in (KUBELET_ENV, KUBELET_FILE):
        remove(host.real(path))


def still_needed(host: Host) -> set[str]:
    """The new files that a rollback keeps, because they override those of a package."""
    return {DROP_IN} if any(map(host.exists, PACKAGE_DROP_INS)) else set()


def revert(host: Host, found: Mapping[str, Any]) -> None:
    """Undo the part of the conversion that restoring the saved files does not."""
    if found[kubespray.NAME]["has_linked_pki"]:
        _swap(host, PKI, SSL)
