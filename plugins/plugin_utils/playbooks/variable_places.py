# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the lines of the user's files that set a variable. Ansible has no public API that tells."""

from __future__ import annotations

import os
import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any

import yaml
from ansible.parsing.splitter import parse_kv

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.variable_sources import (
    COMMAND_LINE,
    INVENTORY,
    PAIRS,
    Source,
    extra_sources,
    file_sources,
)

SECTION = re.compile(r"\[([^]:\s]+)(:\w+)?]")


@dataclass(frozen=True)
class Place:
    """name: a variable, or a group. owner: the host or group that gets the variable."""

    name: str
    where: str
    owner: str = "all"


def _entries(node: Any) -> list[tuple[Any, Any]]:
    return list(node.value) if isinstance(node, yaml.MappingNode) else []


def _in_mapping(node: Any, source: str, owner: str = "all") -> Iterator[Place]:
    for key, value in _entries(node):
        if key.value == "<<":
            yield from _in_mapping(value, source, owner)
        else:
            yield Place(str(key.value), f"{source}:{key.start_mark.line + 1}", owner)


def _in_yaml_groups(node: Any, source: str) -> Iterator[Place]:
    yield from _in_mapping(node, source)
    for group, content in _entries(node):
        parts = {str(key.value): value for key, value in _entries(content)}
        yield from _in_mapping(parts.get("vars"), source, str(group.value))
        for host, variables in _entries(parts.get("hosts")):
            yield from _in_mapping(variables, source, str(host.value))
        yield from _in_yaml_groups(parts.get("children"), source)


def _in_ini(text: str, source: str) -> Iterator[Place]:
    group, is_vars = "all", False
    for number, line in enumerate(map(str.strip, text.splitlines()), 1):
        where = f"{source}:{number}"
        if section := SECTION.match(line):
            group, is_vars = section[1], section[2] == ":vars"
            yield Place(group, where)
        elif is_vars and not line.startswith(("#", ";")):
            yield Place(line.partition("=")[0].strip(), where, group)
        elif line and not line.startswith(("#", ";")):
            names = re.findall(r"\s(\w+)=", line.partition(" #")[0])
            yield from (Place(name, where, line.split()[0]) for name in names)


def _owner(path: str) -> str:
    """The host or group of a file in host_vars or group_vars."""
    name = re.split(r"(?:host|group)_vars/", path)[-1].partition("/")[0]
    return re.sub(r"\.(?:ya?ml|json)$", "", name)


def _shown(path: str) -> str:
    relative = os.path.relpath(path)
    return path if relative.startswith("..") else relative


def _in_file(source: Source) -> Iterator[Place]:
    document, shown = source.document(), _shown(source.name)
    if source.kind != INVENTORY:
        return _in_mapping(document, shown, _owner(source.name))
    return _in_yaml_groups(document, shown) if _entries(document) else _in_ini(source.text, shown)


class VariablePlaces:
    """Reads the files when it is first asked. The first two arguments are those of ansible-playbook."""

    def __init__(self, inventories: Sequence[str], extra_variables: Sequence[str], loader: Any) -> None:
        self._inventories, self._extra_variables, self._loader = inventories, extra_variables, loader

    @cached_property
    def _inventory(self) -> dict[str, list[Place]]:
        found: dict[str, list[Place]] = {}
        sources = (source for inventory in self._inventories for source in file_sources([inventory], (), self._loader))
        for place in (place for source in sources for place in _in_file(source)):
            found.setdefault(place.name, []).append(place)
        return found

    @cached_property
    def _extra(self) -> dict[str, str]:
        found: dict[str, str] = {}
        for source in extra_sources(self._extra_variables, self._loader):
            places = {place.name: place.where for place in _in_mapping(source.document(), source.name)}
            if source.name == COMMAND_LINE:
                names = parse_kv(source.text) if source.kind == PAIRS else places
                places = dict.fromkeys(names, f"-e on {COMMAND_LINE}")
            found |= places
        return found

    def of(self, name: str, hosts: Collection[str], groups: Mapping[str, Sequence[str]]) -> list[str]:
        """Where the variable is set for these hosts, or for any host if there are none."""
        if name in self._extra:
            return [self._extra[name]]
        places = self._inventory.get(name, [])
        rest = set(hosts) - {place.owner for place in places}
        # A range such as w[1:3] is neither a host nor a group, and may mean any host.
        others = {*groups, *groups.get("all", ())} - set(hosts) if hosts else set()
        others -= {group for group, members in groups.items() if not rest.isdisjoint(members)}
        return list(dict.fromkeys(place.where for place in places if place.owner not in others))
