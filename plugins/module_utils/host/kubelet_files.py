# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the kubelet's flags, and find manual changes to its service and drop-in files. No secret leaves the host."""

from __future__ import annotations

import json
import re
import shlex
from collections.abc import Mapping
from typing import Any

from ..common.kubelet_fields import IDENTITY
from ..common.node_result import KubernetesResult
from ..common.unchecked import mapping, rows
from ..errors import KubeadmError
from .file_cache import json_object
from .host import Host
from .kubeadm_files import parse_document, without_secrets
from .kubelet_dropins import DEFAULTS, INVENTORY, MARK, plan_dropins, render
from .kubelet_facts import drop_in_paths
from .receipts import receipt_path

KUBEADM_FLAGS = "/var/lib/kubelet/kubeadm-flags.env"
# The files that hold kubelet_extra_args, on Debian and on Red Hat.
EXTRA_FLAGS = ("/etc/default/kubelet", "/etc/sysconfig/kubelet")
# Only these variables are read, because the same file may contain a proxy password.
ARGUMENTS = re.compile(r"^\s*(?:export\s+)?KUBELET_[A-Z_]*ARGS=(.*)$", re.MULTILINE)
# The receipts of the kubelet role's entry points that write drop-in files.
RECEIPTS = ("kubelet", "kubelet_drop_ins")
_SETTING = re.compile(r"^[ \t]*(?:export[ \t]+)?(\w+)[ \t]*=(.*)$", re.MULTILINE)


def parse_environment(text: str) -> list[str]:
    """The kubelet's flags in an environment file. As in systemd, the last assignment wins."""
    values = {}
    for found in ARGUMENTS.finditer(text):
        values[found.group(0).partition("=")[0].split()[-1]] = found.group(1).strip()
    flags: list[str] = []
    for value in values.values():
        try:
            flags += " ".join(shlex.split(value)).split()
        except ValueError:
            flags += value.split()
    return without_secrets(flags)


def joined_flags(words: list[str]) -> list[str]:
    """Rewrite `--name value` as `--name=value`."""
    flags: list[str] = []
    for word in words:
        if word.startswith("-") or not flags:
            flags.append(word)
        else:
            flags[-1] += f"{' ' if '=' in flags[-1] else '='}{word}"
    return flags


def read_flags(host: Host, path: str) -> list[str]:
    return joined_flags(parse_environment(host.read_text(path) or ""))


def _node_ip(flags: list[str]) -> str:
    return next((flag.partition("=")[2] for flag in reversed(flags) if flag.startswith("--node-ip=")), "")


def _settings(text: str) -> set[tuple[str, str]]:
    return {(name, value.strip()) for name, value in _SETTING.findall(ARGUMENTS.sub("", text))}


def _edit(path: str, written: str, current: str) -> dict[str, Any]:
    """Settings are named without their values, because a proxy URL may contain a password."""
    from ..common.secret_flags import shown_flag  # noqa: PLC0415 - every host imports this file, but few have edits

    before, after = (joined_flags(parse_environment(text)) for text in (written, current))
    return {
        "path": path,
        "added": [shown_flag(flag) for flag in after if flag not in before],
        "removed": [shown_flag(flag) for flag in before if flag not in after],
        "settings": sorted({name for name, _value in _settings(written) ^ _settings(current)}),
    }


def read_receipt(host: Host, name: str) -> Mapping[str, Any]:
    return mapping(json_object(host.read_text(receipt_path(name))).get("params"))


def read_edits(host: Host) -> list[dict[str, Any]]:
    """Compare the service's files with the kubelet role's receipt, which has their content. Comments are ignored."""
    edits = []
    for written in rows(read_receipt(host, "kubelet").get("files")):
        current = host.read_text(str(written.get("path")))
        if current is not None and isinstance(written.get("content"), str):
            edits.append(_edit(written["path"], written["content"], current))
    return [edit for edit in edits if edit["added"] or edit["removed"] or edit["settings"]]


def read_drop_in_options(host: Host) -> Any:
    """The `kubelet_config` of the newest receipt that has one."""
    written = {name: (host.identity(receipt_path(name)) or [0, 0])[1] for name in RECEIPTS}
    return read_receipt(host, max(written, key=written.__getitem__)).get("kubelet_config")


def _written_drop_ins(host: Host) -> dict[str, str]:
    """The text of each drop-in file, according to the receipts."""
    options = read_drop_in_options(host)
    try:
        return {path: render(layer) for path, layer in plan_dropins(host, options).layers.items()}
    except (KubeadmError, KeyError, TypeError, AttributeError, ValueError):
        # The receipt is from another release, or the settings no longer fit the machine.
        return {}


def _fields(text: str) -> list[str] | None:
    config = parse_document(text.removeprefix(MARK))
    if config is None:
        return None
    from ..common.secret_flags import shown_value  # noqa: PLC0415 - as above

    values = {name: json.dumps(value, sort_keys=True) for name, value in config.items() if name not in IDENTITY}
    return [f"{name}: {shown_value(name, value)}" for name, value in values.items()]


def read_drop_in_edits(host: Host) -> list[dict[str, Any]]:
    """Fields that were added to or changed in the KubeletConfiguration's drop-in files."""
    paths, edits = drop_in_paths(host), []
    written = _written_drop_ins(host) if paths else {}
    for path in (path for path in paths if path in written or path not in (DEFAULTS, INVENTORY)):
        before, after = _fields(written.get(path, "")) or [], _fields(host.read_text(path) or "")
        fields = ["its content"] if after is None else [field for field in after if field not in before]
        edits += [{"path": path, "fields": fields}] if fields else []
    return edits


def read_kubelet_service(host: Host) -> KubernetesResult:
    """Facts for the `kubernetes` part of node_info."""
    override = _node_ip([flag for path in EXTRA_FLAGS for flag in read_flags(host, path)])
    return {
        "node_ip": override or _node_ip(read_flags(host, KUBEADM_FLAGS)),
        "node_ip_overridden": bool(override),
        "kubelet_edits": read_edits(host) + read_drop_in_edits(host),
    }
