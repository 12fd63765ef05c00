# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""kubeadm's patches for the static pods: from the inventory into kubeadm's documents, and from there onto the host.

kubeadm reads patches from a directory. The documents name it, and also carry its files, which kubeadm never sees.
A value that may be secret stays out of the inventory: ${kept:CONTAINER:NAME} stands for the value that a variable or
flag has in the running manifest.
"""

from __future__ import annotations

import json
import os
import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ..common.flag_values import invalid
from ..common.next_steps import SetVariable
from ..common.secret_flags import HIDDEN
from ..common.unchecked import items, mapping, rows
from ..common.yaml_source import load_yaml
from ..errors import InputError
from ..host.atomic_write import make_folders, remove, write_file
from ..host.host import Host
from ..host.kubeadm_files import COMPONENTS
from ..host.kubelet_files import joined_flags
from ..host.kubernetes import PATCHES

Document = dict[str, Any]
VARIABLE = "kube_control_plane_patches"
# The patches that this host's manifests were written with.
DIRECTORY = PATCHES
# The kept values, for a host without manifests. Backups include this directory.
KEPT_FILE = "/etc/kubernetes/pki/kept-values.json"
NODE_NAME, NODE_ADDRESS = "${node_name}", "${node_address}"
KEPT = re.compile(r"\$\{kept:([\w.-]+:[\w.-]+)\}")
OPERATIONS = ("add", "copy", "move", "remove", "replace", "test")


def kept(container: str, name: str) -> str:
    return f"${{kept:{container}:{name}}}"


def added_flag(word: str) -> Document:
    """The patch that appends a flag. Unlike extraArgs, which all control planes share, it may differ between them."""
    return {"op": "add", "path": "/spec/containers/0/command/-", "value": word}


def _check(component: Any, entries: Any) -> None:
    step = SetVariable(VARIABLE).saying(f"Correct {VARIABLE}. See docs/control-plane.md")
    if component not in COMPONENTS:
        raise invalid(VARIABLE, f"{str(component)[:60]} is not one of {', '.join(COMPONENTS)}", step)
    if not isinstance(entries, (list, tuple)):
        raise invalid(VARIABLE, f"{component} must be a list", step)
    for number, entry in enumerate(map(mapping, entries)):
        is_operation = entry.get("op") in OPERATIONS and "path" in entry
        if not is_operation and not (entry and set(entry) <= {"apiVersion", "kind", "metadata", "spec"}):
            raise invalid(VARIABLE, f"{component}[{number}] is neither part of a pod nor a JSON patch operation", step)


def _file(component: str, number: int, entry: Mapping[str, Any]) -> tuple[str, Any]:
    if "op" in entry:
        return f"{component}{number:03}+json.json", [entry]
    spec = mapping(entry.get("spec"))
    if spec.get("containers"):
        # The merged list has the patch's order, and the component must stay first.
        listed = rows(spec["containers"])
        main = [container for container in listed if container.get("name") == component] or [{"name": component}]
        entry = {**entry, "spec": {**spec, "containers": [*main, *(other for other in listed if other not in main)]}}
    return f"{component}{number:03}+strategic.json", entry


def patch_files(patches: Mapping[str, Any], node_name: str, address: str) -> dict[str, str]:
    """One node's patch files, by name. Raises SettingError, which never quotes a patch."""
    files = {}
    for component, entries in patches.items():
        _check(component, entries)
        for number, entry in enumerate(entries):
            name, content = _file(component, number, entry)
            text = json.dumps(content, sort_keys=True, default=str)
            files[name] = text.replace(NODE_NAME, node_name).replace(NODE_ADDRESS, address)
    return files


def files_in(documents: Sequence[Mapping[str, Any]]) -> dict[str, str]:
    return {
        name: text for each in documents for name, text in mapping(mapping(each.get("patches")).get("files")).items()
    }


def for_kubeadm(document: Document) -> Document:
    """The document without the files."""
    if "files" not in mapping(document.get("patches")):
        return document
    return {**document, "patches": {"directory": document["patches"]["directory"]}}


def with_stored(host: Host, init: Document) -> Document:
    """An InitConfiguration with the patches on this host instead of the inventory's."""
    others = {key: value for key, value in init.items() if key != "patches"}
    return {**others, "patches": {"directory": DIRECTORY}} if host.names(DIRECTORY) else others


def _values(manifest: str) -> Iterator[tuple[str, str]]:
    try:
        spec = mapping(mapping(load_yaml(manifest)).get("spec"))
    except ValueError:
        return
    for container in (*rows(spec.get("containers")), *rows(spec.get("initContainers"))):
        words = joined_flags([str(word) for key in ("command", "args") for word in items(container.get(key))])
        flags = [word.partition("=")[::2] for word in words if word.startswith("-")]
        variables = [(entry.get("name"), entry.get("value", "")) for entry in rows(container.get("env"))]
        yield from ((f"{container.get('name')}:{name}", str(value)) for name, value in (*flags, *variables))


class Patches:
    """The patch files of these documents on one host. Raises InputError if a kept value is unknown."""

    def __init__(self, host: Host, documents: Sequence[Mapping[str, Any]], manifests: Mapping[str, str]) -> None:
        self._host, files = host, files_in(documents)
        needed = sorted({key for text in files.values() for key in KEPT.findall(text)})
        known = json.loads(host.read_text(KEPT_FILE) or "{}") if needed else {}
        for manifest in manifests.values() if needed else ():
            known.update(_values(manifest))
        if missing := [key for key in needed if key not in known]:
            raise InputError(
                "A patch refers to a value that this host does not have",
                where=VARIABLE,
                found=", ".join(missing),
                next_step=SetVariable(VARIABLE).saying("Replace ${kept:...} with the value, for example from a vault"),
            )
        self._kept = {key: known[key] for key in needed}
        self._files = {
            name: KEPT.sub(lambda found: json.dumps(known[found[1]])[1:-1], text) for name, text in files.items()
        }

    def hide(self, text: str) -> str:
        """The text without the kept values."""
        for value in sorted(filter(None, self._kept.values()), key=len, reverse=True):
            text = text.replace(value, HIDDEN)
        return text

    def write_to(self, folder: str) -> None:
        make_folders(folder, 0o700)
        for name, text in self._files.items():
            write_file(f"{folder}/{name}", text)

    def store(self, *, check_mode: bool = False) -> bool:
        """Make DIRECTORY hold exactly these files. Returns whether it differed."""
        host = self._host
        current = {name: host.read_text(f"{DIRECTORY}/{name}") for name in host.names(DIRECTORY)}
        if not check_mode and self._kept:
            make_folders(host.real(os.path.dirname(KEPT_FILE)))
            write_file(host.real(KEPT_FILE), json.dumps(self._kept, sort_keys=True))
        if not check_mode and current != self._files:
            self.write_to(host.real(DIRECTORY))
            for name in set(current) - set(self._files):
                remove(host.real(f"{DIRECTORY}/{name}"))
        return current != self._files
