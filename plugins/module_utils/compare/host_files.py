# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the files in the catalog, reduced to the lines that can be compared between hosts and that hold no secret."""

from __future__ import annotations

import glob
import os
import re
import stat
from collections.abc import Callable, Iterator
from contextlib import suppress
from typing import Any

from ..common.secret_flags import shown_flag
from ..common.secret_text import MASK, hide_directives, hide_shapes
from ..host import config_catalog as catalog
from ..host.file_specs import FileChange
from ..host.host import Host
from ..host.kubeconfig_text import first_field
from ..host.kubelet_files import joined_flags, parse_environment
from ..host.kubernetes import manifest_image
from ..host.manifest_flags import written_flags
from ..host.shared_keys import pem_marks
from ..host.written_state import WrittenState

MAX_BYTES = 1 << 16
FINGERPRINT = "fingerprint"
# These differ between healthy nodes.
PER_NODE = re.compile(r"--(?:node-labels|register-with-taints|initial-cluster|provider-id)|FLANNEL_(?:IPV6_)?SUBNET=")
_KUBECONFIG_LINE = re.compile(r"^ *((?:server|proxy-url|tls-server-name|certificate-authority): .*)$", re.MULTILINE)
# Any environment variable can be a secret, except those that the components themselves read.
_VARIABLE = re.compile(
    r"""((?:^|^export |^Environment=["']?|["'] ["']| )(?!KUBELET_|ETCD_|FLANNEL_|\w+_PROXY=)[A-Z][A-Z\d_]+=)"""
    r"""("[^"]*"|'[^']*'|[^"'\n]+)""",
    re.MULTILINE,
)


def text_lines(text: str) -> list[str]:
    """Without comments, indentation and secrets."""
    public = _VARIABLE.sub(rf"\1{MASK}", hide_shapes(hide_directives(text)))
    lines = (line.strip() for line in public.splitlines())
    return [line for line in lines if line and not line.startswith("#") and line.replace("\t", " ").isprintable()]


def _fingerprints(text: str) -> list[str]:
    return [f"CA {FINGERPRINT} {mark}" for mark in pem_marks(text)]


def _kubeconfig_lines(text: str) -> list[str]:
    return [*map(hide_shapes, _KUBECONFIG_LINE.findall(text)), *_fingerprints(first_field(text, "trust"))]


READERS: dict[str, Callable[[str], list[str]]] = {
    catalog.TEXT: text_lines,
    catalog.FLAGS: lambda text: [shown_flag(flag) for flag in joined_flags(parse_environment(text))],
    catalog.KUBECONFIG: _kubeconfig_lines,
    catalog.MANIFEST: lambda text: [f"image: {manifest_image(text)}", *map(shown_flag, written_flags(text))],
    catalog.PUBLIC_PEM: _fingerprints,
}


def _lines(style: str, text: str) -> list[str]:
    return [line for line in READERS[style](text) if not PER_NODE.match(line)] if style in READERS else []


def _paths(host: Host) -> Iterator[str]:
    for entry in catalog.CATALOG:
        yield from (path.removeprefix(host.root) for path in sorted(glob.glob(host.real(entry.pattern))))


def _read_file(host: Host, path: str, style: str, now: float) -> dict[str, Any]:
    real = host.real(path)
    info, is_regular = os.lstat(real), os.path.isfile(real)
    text = host.read_text(path, MAX_BYTES) or "" if is_regular and style in READERS else ""
    is_binary = is_regular and style == catalog.BINARY
    return {
        "lines": [f"{os.path.getsize(real)} bytes"] if is_binary else _lines(style, text),
        "link": os.readlink(real) if stat.S_ISLNK(info.st_mode) else "",
        "is_executable": is_regular and bool(os.stat(real).st_mode & stat.S_IXUSR),
        "is_marked": "quorum.kubeadm" in text,
        # Unlike the modification time, this also follows chmod, mv and cp -p.
        "age": now - info.st_ctime,
    }


def read_files(host: Host, now: float) -> dict[str, dict[str, Any]]:
    files = {}
    for path in dict.fromkeys(_paths(host)):
        entry = catalog.entry_of(path)
        if entry and not os.path.isdir(host.real(path)):
            with suppress(OSError):
                files[path] = _read_file(host, path, entry.style, now)
    return files


def _edit(change: FileChange, style: str) -> dict[str, Any]:
    written = (change.spec.content or b"")[:MAX_BYTES].decode("utf-8", "replace")
    mode = f"{change.spec.mode:04o} {change.spec.owner}:{change.spec.group}"
    return {"lines": _lines(style, written), "modes": [change.before_mode, mode] if change.kind == "attributes" else []}


def read_edits(written: WrittenState) -> dict[str, dict[str, Any]]:
    """The content that a playbook wrote, for each file that now differs."""
    entries = {path: catalog.entry_of(path) for path in written.changes}
    return {path: _edit(written.changes[path], entry.style) for path, entry in entries.items() if entry}
