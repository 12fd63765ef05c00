# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a static pod's manifest as the kubelet does, whatever its style. Pure."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import lru_cache
from typing import Any

from ..common.unchecked import items, mapping, rows
from ..common.yaml_source import SourceScalar, parse

_FLAG = re.compile(r"--?([A-Za-z][^=]*)")
_USEFUL_LINE = re.compile(r"""^ *(?:- ['"]?--|(?:- )?image:).*""", re.MULTILINE)


@dataclass(frozen=True)
class Flag:
    # Without its dashes.
    name: str
    # "" if it has none.
    value: str
    # Its position in the command line: one word, or two if the value is a word of its own.
    place: slice


def parse_flags(words: Sequence[str]) -> Iterator[Flag]:
    """The flags of a command line, in order."""
    for number, word in enumerate(words):
        if match := _FLAG.match(word):
            following = (
                [] if "=" in word else [text for text in words[number + 1 : number + 2] if not _FLAG.match(text)]
            )
            value = "".join(following) or word.partition("=")[2]
            yield Flag(match[1], str(value), slice(number, number + 1 + len(following)))


@dataclass(frozen=True)
class StaticPodManifest:
    # The namespace and the name, such as kube-system/etcd. "" if the text defines no pod.
    pod: str = ""
    # These describe the main container.
    image: str = ""
    words: tuple[SourceScalar, ...] = ()
    flags: tuple[Flag, ...] = ()
    variables: tuple[str, ...] = ()
    # The host path of each mount path, for all containers.
    mounts: Mapping[str, str] = field(default_factory=dict)
    # If so, it has only the flags and the image whose lines are intact.
    is_damaged: bool = False

    def named(self, names: Iterable[str]) -> list[Flag]:
        """Kubernetes components also accept underscores in a flag's name."""
        wanted = set(names)
        return [flag for flag in self.flags if flag.name.replace("_", "-") in wanted]


def _text(value: Any) -> str:
    return str(value) if isinstance(value, str) and value not in ("null", "~") else ""


def _mounts(spec: Mapping[str, Any]) -> dict[str, str]:
    sources = {
        _text(one.get("name")): _text(mapping(one.get("hostPath")).get("path")) for one in rows(spec.get("volumes"))
    }
    return {
        posixpath.normpath(_text(mount.get("mountPath"))): posixpath.normpath(f"{source}/{_text(mount.get('subPath'))}")
        for container in (*rows(spec.get("containers")), *rows(spec.get("initContainers")))
        for mount in rows(container.get("volumeMounts"))
        if (source := sources.get(_text(mount.get("name"))))
    }


def _intact_lines(text: str) -> dict[str, Any]:
    """A container from a damaged manifest. Its diagnosis and repair still need the version and the data directory."""
    container: dict[str, Any] = {"command": []}
    for line in _USEFUL_LINE.finditer(text):
        with suppress(ValueError):
            # The padding keeps each scalar's position.
            value = parse("\n" * line.start() + line[0])
            entry = value[0] if isinstance(value, list) else value
            container["command"].append(entry)
            container = {**mapping(entry), **container}
    return container


def main_container(pod: Mapping[str, Any]) -> Any:
    """The container that has the pod's name, or else the first one. {} if there is none."""
    name, containers = mapping(pod.get("metadata")).get("name"), rows(mapping(pod.get("spec")).get("containers"))
    return min(containers, key=lambda container: container.get("name") != name, default={})


@lru_cache(maxsize=256)
def read_manifest(text: str) -> StaticPodManifest:
    document: Mapping[str, Any] = {}
    with suppress(ValueError):
        document = mapping(parse(text))
    metadata, spec = mapping(document.get("metadata")), mapping(document.get("spec"))
    name, containers = _text(metadata.get("name")), rows(spec.get("containers"))
    main = main_container(document) if containers else _intact_lines(text)
    words = tuple(
        word for key in ("command", "args") for word in items(main.get(key)) if isinstance(word, SourceScalar)
    )
    return StaticPodManifest(
        pod=f"{_text(metadata.get('namespace')) or 'default'}/{name}" if document.get("kind") == "Pod" and name else "",
        image=_text(main.get("image")),
        words=words,
        flags=tuple(parse_flags(words)),
        variables=tuple(_text(variable.get("name")) for variable in rows(main.get("env"))),
        mounts=_mounts(spec),
        is_damaged=not containers,
    )
