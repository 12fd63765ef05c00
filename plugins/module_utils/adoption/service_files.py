# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the files that a node's kubelet and containerd need apart from their configuration."""

from __future__ import annotations

import os
import re
import stat
from collections.abc import Iterator, Mapping
from typing import Any

from ..common.secret_flags import mentions_secret
from ..host.host import Host
from ..reset.owned import CERTS_D
from ..software.bundle_files import RUNC
from . import kubespray
from .containerd_config import by_key
from .host_settings import MOVED_SETTINGS, is_replaced
from .kubelet_config import CONFIG_DIR, flag_values, running_config

ENVIRONMENT_FILE = re.compile(r"^[ \t]*EnvironmentFile=-?(/etc/\S+)", re.MULTILINE)
PROVIDER_FLAGS = ("--image-credential-provider-config", "--image-credential-provider-bin-dir")
PATH_SETTINGS = ("base_runtime_spec", "BinaryName", "ConfigPath", "runtime_path", "conf_template", "ca_file")
# A file with kubelet flags is not copied, because the survey reads them from the process.
FLAG_VARIABLE = re.compile(r"KUBELET_\w*ARGS=")
LARGEST_BYTES = 32768


def files_below(host: Host, path: str) -> list[str]:
    """The file itself, or the files of a directory in the order in which the kubelet reads them."""
    if not os.path.isdir(host.real(path)):
        return [path] if host.exists(path) else []
    return [file for name in host.names(path) for file in files_below(host, f"{path.rstrip('/')}/{name}")]


def drop_in_files(host: Host, command: list[str]) -> list[str]:
    """The kubelet's drop-in configuration files."""
    folder = flag_values(command).get(CONFIG_DIR)
    return [path for path in files_below(host, folder) if path.endswith(".conf")] if folder else []


def _needed_paths(found: Mapping[str, Any]) -> Iterator[str]:
    for name, moved in MOVED_SETTINGS.items():
        for path, text in found[name]["unit_files"].items():
            if os.path.dirname(path) == os.path.dirname(moved) and not is_replaced(name, path):
                yield path
            yield from ENVIRONMENT_FILE.findall(text)
    flags = flag_values(found["kubelet"]["command"])
    yield from (flags[name] for name in PROVIDER_FLAGS if name in flags)
    in_file = kubespray.resolver(found) if found[kubespray.NAME] else running_config(found["kubelet"]).get("resolvConf")
    resolver = str(flags.get("--resolv-conf") or in_file or "")
    if resolver.startswith("/etc/") and resolver != "/etc/resolv.conf":
        yield resolver
    for key, value in by_key(found["containerd"]["settings"]).items():
        if key[-1] in PATH_SETTINGS and str(value).startswith("/") and value != RUNC:
            yield value
    yield CERTS_D


def _public_file(host: Host, path: str) -> dict[str, str] | None:
    """The entry for kube_host_files, if the inventory can hold the file as it is."""
    info, content = os.lstat(host.real(path)), host.read_bytes(path, LARGEST_BYTES + 1) or b""
    is_plain = stat.S_ISREG(info.st_mode) and (info.st_uid, info.st_gid) == (os.geteuid(), os.getegid())
    text = content.decode("utf-8", "replace")
    is_text = "\0" not in text and text.encode() == content
    if not (is_plain and is_text) or len(content) > LARGEST_BYTES or mentions_secret(text):
        return None
    # New nodes have containerd only in /usr/bin.
    text = text.replace(f"ExecStart={kubespray.BIN}/containerd", "ExecStart=/usr/bin/containerd")
    return {"path": path, "mode": f"{stat.S_IMODE(info.st_mode):04o}", "content": text}


def read_service_files(host: Host, found: Mapping[str, Any]) -> dict[str, Any]:
    """`host_files` can go into the inventory. `local_files` has the paths of the others."""
    paths = {file for path in _needed_paths(found) for file in files_below(host, path)} - set(found["kubelet"]["files"])
    paths = {path for path in paths if not FLAG_VARIABLE.search(host.read_text(path, LARGEST_BYTES) or "")}
    files = {path: _public_file(host, path) for path in sorted(paths)}
    return {
        "host_files": [file for file in files.values() if file],
        "local_files": [path for path, file in files.items() if not file],
    }
