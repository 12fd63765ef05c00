# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give a control plane its additional static pods and mounted files, from a running one or from the inventory.

The files may be secret. They travel as one opaque text, which only modules with no_log see.
"""

from __future__ import annotations

import base64
import json
import os
import posixpath
import re
import stat
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass, replace
from typing import Any

from ..common.next_steps import THEN_RERUN, NextStep
from ..common.paths import KUBELET_CONF, KUBESPRAY_PKI, PKI
from ..common.unchecked import mapping
from ..errors import CommandError
from ..host.atomic_write import make_folders, sync_path, write_file
from ..host.host import Host
from ..host.kubeadm_files import COMPONENTS, MANIFESTS
from ..host.manifest_flags import flag
from ..host.node_name import node_name
from .mounted_files import ETCD_CERTIFICATE_VOLUME, additional_pods, used_paths
from .patches import KEPT_FILE
from .static_pods import API

# A backend of HAProxy or nginx.
BACKEND = re.compile(r"\s*server\s")
MASTER = re.compile(r"^(\s*state\s+)MASTER\b", re.MULTILINE)


@dataclass(frozen=True)
class HostFile:
    path: str
    # In base64. None for a directory.
    content: str | None
    mode: int
    owner: tuple[int, int] = (0, 0)
    # The name and address of the control plane that it is from, if it belongs to an additional static pod.
    origin: tuple[str, str] | None = None


def pack(files: Iterable[HostFile]) -> str:
    entries = [asdict(file) for file in files]
    return base64.b64encode(json.dumps(entries).encode()).decode() if entries else ""


def unpack(packed: str) -> list[HostFile]:
    return [HostFile(**entry) for entry in json.loads(base64.b64decode(packed))] if packed else []


def _read(host: Host, path: str) -> HostFile:
    info, content = os.stat(host.real(path)), host.read_bytes(path)
    text = None if content is None else base64.b64encode(content).decode()
    return HostFile(path, text, stat.S_IMODE(info.st_mode), (info.st_uid, info.st_gid))


def read_host_files(host: Host) -> list[HostFile]:
    """What a joining control plane needs from this one."""
    manifests = {name: host.read_text(f"{MANIFESTS}/{name}.yaml") or "" for name in COMPONENTS}
    if os.path.islink(host.real(KUBESPRAY_PKI)):
        # Adopted manifests use this link until their next restart, but a joining control plane uses its target.
        manifests = {name: text.replace(KUBESPRAY_PKI, PKI) for name, text in manifests.items()}
    # Likewise, it has its own etcd client certificate. The directory of an adopted one may hold etcd's keys.
    manifests[API] = ETCD_CERTIFICATE_VOLUME.sub("", manifests[API])
    files: dict[str, HostFile] = {}
    for pod in additional_pods(host):
        origin = (node_name(host, host.read_text(KUBELET_CONF) or "") or "", flag(manifests[API], "advertise-address"))
        paths = [pod, *used_paths(host, host.read_text(pod) or "")]
        files |= {path: replace(_read(host, path), origin=origin) for path in paths}
    shared = [path for manifest in manifests.values() for path in used_paths(host, manifest)]
    files |= {path: _read(host, path) for path in (*shared, *filter(host.exists, [KEPT_FILE]))}
    parents = {parent for path in files for parent in _parents(path)}
    return [files.get(path) or _read(host, path) for path in sorted({*files, *parents})]


def _parents(path: str) -> list[str]:
    parent = posixpath.dirname(path)
    return [] if parent in ("/", path) else [parent, *_parents(parent)]


def own_identity(documents: Sequence[Mapping[str, Any]]) -> tuple[str, str]:
    """The name and address of the control plane that joins with these documents."""
    join = documents[0] if documents else {}
    endpoint = mapping(mapping(join.get("controlPlane")).get("localAPIEndpoint"))
    return mapping(join.get("nodeRegistration")).get("name", ""), endpoint.get("advertiseAddress", "")


def whole_word(*words: str) -> re.Pattern[str]:
    """Matches a name or an address, but not a longer one."""
    return re.compile(rf"(?<![\w.-])(?:{'|'.join(map(re.escape, words))})(?![\w-]|\.\d)")


def for_host(text: str, origin: Sequence[str], own: Sequence[str]) -> str:
    """A file of an additional static pod for another control plane. origin, own: a name and an address."""
    # Only the first control plane has super-admin.conf, and only one keepalived should start as master.
    text = MASTER.sub(r"\1BACKUP", text.replace("/super-admin.conf", "/admin.conf"))
    exchanged = {old: new for pair in zip(origin, own) if all(pair) for old, new in (pair, pair[::-1])}
    if not exchanged:
        return text
    # The two hosts trade places, so a list of peers stays right. A list of backends is the same on every host.
    words = whole_word(*exchanged)
    lines = text.splitlines(keepends=True)
    return "".join(line if BACKEND.match(line) else words.sub(lambda word: exchanged[word[0]], line) for line in lines)


def _content(host: Host, file: HostFile, own: Sequence[str]) -> bytes:
    content = base64.b64decode(file.content or "")
    if not file.origin:
        return content
    # A machine that rejoins, or that the operator has prepared, has its own version.
    existing = host.read_bytes(file.path)
    if existing or b"\0" in content:
        return existing or content
    return for_host(content.decode("utf-8", "surrogateescape"), file.origin, own).encode("utf-8", "surrogateescape")


def _write(host: Host, file: HostFile, content: bytes) -> None:
    real = host.real(file.path)
    make_folders(os.path.dirname(real))
    if file.content is None:
        make_folders(real, file.mode)
        os.chmod(real, file.mode)
    else:
        write_file(os.path.realpath(real), content, file.mode)
    if os.geteuid() == 0:
        os.chown(real, *file.owner)
        sync_path(real)


def write_host_files(host: Host, files: Iterable[HostFile], own: Sequence[str], *, check_mode: bool) -> list[str]:
    """Returns the steps. A later file replaces an earlier one with its path. own: this host's name and address."""
    by_path: Mapping[str, HostFile] = {file.path: file for file in files}
    steps = []
    # The kubelet starts a pod as soon as it has the manifest.
    for file in sorted(by_path.values(), key=lambda file: (file.path.startswith(f"{MANIFESTS}/"), file.path)):
        content = _content(host, file, own)
        if host.exists(file.path) if file.content is None else host.read_bytes(file.path) == content:
            continue
        steps.append(f"write {file.path}")
        try:
            if not check_mode:
                _write(host, file, content)
        except OSError as exc:
            step = NextStep("Check the path, and the disk's free space and mount options, ", THEN_RERUN)
            what = "Cannot write a file for the static pods"
            raise CommandError(what, where=file.path, found=str(exc.strerror), next_step=step) from exc
    return steps
