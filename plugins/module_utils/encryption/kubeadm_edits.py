# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Add the encryption flag and volume to an API server's manifest and to kubeadm's stored configuration. Pure.

Regenerating them would also apply every other difference between the inventory and the cluster. The entries are placed
where kubeadm puts them, so that a later `rolling_restart` finds nothing to change.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any

from ..common.next_steps import NextStep, Playbook, SetVariable
from ..common.unchecked import mapping
from ..errors import RefusedError
from ..host.kubeadm_files import parse_document
from ..host.manifest import main_container, read_manifest
from ..kubeadm.api_server import MANIFEST
from ..kubeadm.config import ENCRYPTION_CONFIG
from .config import TAKE_OVER

FLAG, VOLUME = "encryption-provider-config", "encryption"
STORED = "the ConfigMap kube-system/kubeadm-config"
_HAS_FLAG = re.compile(rf"^[^#\n]*\b{FLAG}(?![\w-])", re.MULTILINE)
_API_SERVER = re.compile(r"^apiServer:\n(?:(?: .*)?\n)*", re.MULTILINE)


def _names(items: Any) -> list[str]:
    return [str(mapping(item).get("name")) for item in items or ()]


def _sorted_position(names: Sequence[str], name: str) -> int:
    """The position in the sorted tail of the list. kubeadm lists its own flags first, and then the extra ones."""
    position = len(names)
    while position and names[position - 1] > name and list(names[position - 1 :]) == sorted(names[position - 1 :]):
        position -= 1
    return position


def _insert(text: str, key: str, indent: int, position: int, item: Sequence[str]) -> str:
    """Insert an item into a block list, or append a new list. `_require_only` catches any other layout."""
    margin = " " * indent
    lines = f"{margin}- " + f"\n{margin}  ".join(item) + "\n"
    found = re.search(rf"^[ -]{{{indent}}}{key}:(?: +#.*)?\n((?:{margin}[- ] .*\n| *(?:#.*)?\n)*)", text, re.MULTILINE)
    if not found:
        return f"{text}{margin}{key}:\n{lines}"
    starts = [found.start(1) + one.start() for one in re.finditer(rf"^{margin}- ", found.group(1), re.MULTILINE)]
    offset = starts[position] if position < len(starts) else found.end(1)
    return text[:offset] + lines + text[offset:]


def _add(parent: dict[str, Any], key: str, position: int, item: Any) -> int:
    parent[key] = list(parent.get(key) or ())
    parent[key].insert(position, item)
    return position


def _layout_error(where: str) -> RefusedError:
    return RefusedError(
        "The encryption settings cannot be added safely",
        where=where,
        found=f"a layout that kubeadm does not write, or another volume named {VOLUME}",
        next_step=NextStep(
            "Regenerate it while ",
            SetVariable("kube_control_plane_encryption_at_rest", False).saying(
                "kube_control_plane_encryption_at_rest is still false"
            ),
            ": ",
            Playbook("rolling_restart"),
        ),
    )


def _require_only(text: str, expected: dict[str, Any], where: str) -> str:
    if parse_document(text) != expected:
        raise _layout_error(where)
    return text


def _is_ours(paths: Sequence[str], where: str) -> bool:
    """Whether the flag is set already. Raises if it names a file that this collection does not manage."""
    if set(paths) - {ENCRYPTION_CONFIG}:
        raise RefusedError(
            "The API server already has a custom encryption configuration",
            where=where,
            found=f"--{FLAG}={paths[-1]}",
            next_step=TAKE_OVER,
        )
    return bool(paths)


def encrypting_manifest(text: str) -> str:
    """The API server's manifest with the flag and the volume. Unchanged if it has the flag."""
    pod = parse_document(text)
    container = main_container(mapping(pod))
    if _is_ours([flag.value for flag in read_manifest(text).named([FLAG])], MANIFEST):
        return text
    if not pod or not container.get("command") or VOLUME in _names(pod["spec"].get("volumes")):
        raise _layout_error(MANIFEST)
    spec, flag = pod["spec"], f"--{FLAG}={ENCRYPTION_CONFIG}"
    position = 1 + _sorted_position([str(word).partition("=")[0] for word in container["command"][1:]], f"--{FLAG}")
    text = _insert(text, "command", 4, _add(container, "command", position, flag), [flag])

    mount = {"mountPath": ENCRYPTION_CONFIG, "name": VOLUME, "readOnly": True}
    position = _add(container, "volumeMounts", _sorted_position(_names(container.get("volumeMounts")), VOLUME), mount)
    text = _insert(text, "volumeMounts", 4, position, _lines(mount))

    volume = {"hostPath": {"path": ENCRYPTION_CONFIG, "type": "File"}, "name": VOLUME}
    position = _add(spec, "volumes", _sorted_position(_names(spec.get("volumes")), VOLUME), volume)
    return _require_only(_insert(text, "volumes", 2, position, _lines(volume)), pod, MANIFEST)


def encrypting_cluster_configuration(text: str) -> str:
    """The ClusterConfiguration with the flag and the volume. Unchanged if it has the flag."""
    # Every control plane join gets here, so a configuration that needs no edit may use any YAML syntax.
    if _HAS_FLAG.search(text):
        return text
    cluster, section = parse_document(text), _API_SERVER.search(text)
    server = (cluster or {}).get("apiServer")
    if not cluster or not section or not isinstance(server, dict) or VOLUME in _names(server.get("extraVolumes")):
        raise _layout_error(STORED)
    flag = {"name": FLAG, "value": ENCRYPTION_CONFIG}
    position = _add(server, "extraArgs", _sorted_position(_names(server.get("extraArgs")), FLAG), flag)
    part = _insert(section.group(), "extraArgs", 2, position, _lines(flag))

    volume = {
        "hostPath": ENCRYPTION_CONFIG,
        "mountPath": ENCRYPTION_CONFIG,
        "name": VOLUME,
        "pathType": "File",
        "readOnly": True,
    }
    position = _add(server, "extraVolumes", len(server.get("extraVolumes") or ()), volume)
    part = _insert(part, "extraVolumes", 2, position, _lines(volume))
    return _require_only(text[: section.start()] + part + text[section.end() :], cluster, STORED)


def _lines(item: dict[str, Any]) -> list[str]:
    """Block YAML for the entries above, none of which needs quotes."""
    lines = []
    for key, value in item.items():
        if isinstance(value, dict):
            lines += [f"{key}:", *(f"  {line}" for line in _lines(value))]
        else:
            lines.append(f"{key}: {'true' if value is True else value}")
    return lines
