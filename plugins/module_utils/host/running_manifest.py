# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare a static pod's running container with its manifest. Pure.

The kubelet does not always run the file that was written last: a second manifest of the same pod can override it, and
a pod with a fixed UID keeps its old flags.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from ..common import yaml_subset
from ..common.version import image_version
from .etcd_manifest import INITIAL_FLAGS

_VARIABLE = re.compile(r"\$\$|\$\([^)]*\)")
# Stands for a value that cannot be read, and matches anything, as a variable does.
_ANYTHING = "$()"


def running_differences(component: str, manifest: str, image: str, argv: Sequence[str]) -> list[str]:
    """How a container differs from its manifest, one phrase each. Flag values can be secret, so they are omitted.

    image, argv: those of the container. An empty one is unknown, and is not compared.
    """
    container = _container(manifest, component)
    wanted = "".join(map(_scalar, _field(container, "image")))
    found = [f"it runs the image {image} instead of {wanted}"] if _is_other_image(image, wanted) else []
    if names := differing_flags(component, manifest, argv):
        found.append(f"its flags differ from the manifest: {', '.join(names)}")
    return found


def differing_flags(component: str, manifest: str, argv: Sequence[str]) -> list[str]:
    """The names of the flags that are missing, extra or different in `argv`."""
    container = _container(manifest, component)
    written, running = _flags([*_words(container, "command"), *_words(container, "args")]), _flags(argv)
    if not written or not argv:
        return []
    # The data guard changes these without a restart. etcd reads them only when it has no data.
    ignored = {f"--{name}" for name in INITIAL_FLAGS} if component == "etcd" else set()
    names = (written.keys() | running.keys()) - ignored
    return sorted(name for name in names if not _matches(written.get(name, []), running.get(name, [])))


def _is_other_image(running: str, wanted: str) -> bool:
    """The repository is not compared, because containerd 1 reports any of the names under which it has an image."""
    (running_name, _at, running_digest), (wanted_name, _at, wanted_digest) = (
        running.partition("@"),
        wanted.partition("@"),
    )
    if running_digest and wanted_digest:
        return running_digest != wanted_digest
    has_versions = bool(image_version(running) and image_version(wanted))
    return has_versions and running_name.rpartition(":")[2] != wanted_name.rpartition(":")[2]


def _flags(words: Sequence[str]) -> dict[str, list[str]]:
    """The words of each flag, including a value that is a separate word."""
    flags: dict[str, list[str]] = {}
    name = ""
    for word in words:
        if found := re.match(r"--?[A-Za-z][\w.-]*", word):
            name = found[0]
        if name:
            flags.setdefault(name, []).append(word)
    return flags


def _matches(written: Sequence[str], running: Sequence[str]) -> bool:
    return len(written) == len(running) and all(map(_expands_to, written, running))


def _expands_to(written: str, running: str) -> bool:
    """The kubelet replaces $(NAME) with an environment variable, and $$ with $. Line breaks count as spaces."""
    written, running = " ".join(written.split()), " ".join(running.split())
    variables = [r"\$" if found == "$$" else ".*" for found in _VARIABLE.findall(written)]
    pattern = "".join(re.escape(part) + rest for part, rest in zip(_VARIABLE.split(written), [*variables, ""]))
    return bool(re.fullmatch(pattern, running, re.DOTALL))


# yaml_subset refuses a whole file for one folded line or block scalar, which kubeadm writes for long values. These
# functions cut out the values by their indentation, so that only such a value is affected.
def _container(manifest: str, component: str) -> list[str]:
    lines = [line.rstrip() for line in manifest.splitlines() if line.strip() and not line.lstrip().startswith("#")]
    containers = _items(_field(_field(lines, "spec"), "containers"))
    return next((found for found in containers if list(map(_scalar, _field(found, "name"))) == [component]), [])


def _indent(line: str) -> int:
    return len(line) - len(line.lstrip())


def _field(lines: Sequence[str], key: str) -> list[str]:
    """The lines of a mapping's value, starting with the text after the key if there is any."""
    value: list[str] = []
    inside = False
    for line in lines:
        if _indent(line) <= _indent(lines[0]) and not line.lstrip().startswith("- "):
            name, _colon, line = line.strip().partition(":")  # noqa: PLW2901 - only the value is kept
            inside = name == key
        if inside and line and not line.lstrip().startswith("#"):
            value.append(line)
    return value


def _items(lines: Sequence[str]) -> list[list[str]]:
    """The lines of each item of a block sequence, with a space in place of the dash."""
    found: list[list[str]] = []
    for line in lines:
        if _indent(line) == _indent(lines[0]) and line.lstrip().startswith("- "):
            found.append([line.replace("-", " ", 1)])
        elif found:
            found[-1].append(line)
    return found


def _words(container: Sequence[str], key: str) -> list[str]:
    lines = _field(container, key)
    joined = " ".join(map(str.strip, lines))
    if joined.startswith("["):
        return [_scalar(word) for word in re.findall(r""""(?:[^"\\]|\\.)*"|'[^']*'|[^\s,\[\]]+""", joined)]
    return [_scalar(" ".join(map(str.strip, item))) for item in _items(lines)]


def _scalar(source: str) -> str:
    """Of a value that cannot be read, only the flag name is kept."""
    try:
        value = yaml_subset.loads(f"- {source.strip()}")[0]
    except yaml_subset.UnsupportedYamlError:
        value = None
    if isinstance(value, str):
        return value
    name = re.match(r"""\s*(?:[|>][-+\d]* )?['"]?(--?[A-Za-z][\w.-]*)""", source)
    return f"{name[1] if name else ''}{_ANYTHING}"
