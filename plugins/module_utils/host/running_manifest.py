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

from ..common.version import image_version
from .etcd_manifest import INITIAL_FLAGS
from .manifest import parse_flags, read_manifest

_VARIABLE = re.compile(r"\$\$|\$\([^)]*\)")


def running_differences(component: str, manifest: str, image: str, argv: Sequence[str]) -> list[str]:
    """How a container differs from its manifest, one phrase each. Flag values can be secret, so they are omitted.

    image, argv: those of the container. An empty one is unknown, and is not compared.
    """
    wanted = read_manifest(manifest).image
    found = [f"it runs the image {image} instead of {wanted}"] if _is_other_image(image, wanted) else []
    if names := differing_flags(component, manifest, argv):
        found.append(f"its flags differ from the manifest: {', '.join(names)}")
    return found


def differing_flags(component: str, manifest: str, argv: Sequence[str]) -> list[str]:
    """The names of the flags that are missing, extra or different in `argv`."""
    pod = read_manifest(manifest)
    written, running = _flags(pod.words), _flags(argv)
    if pod.is_damaged or not written or not argv:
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
    values: dict[str, list[str]] = {}
    for flag in parse_flags(words):
        values.setdefault(f"--{flag.name}", []).append(flag.value)
    return values


def _matches(written: Sequence[str], running: Sequence[str]) -> bool:
    return len(written) == len(running) and all(map(_expands_to, written, running))


def _expands_to(written: str, running: str) -> bool:
    """The kubelet replaces $(NAME) with an environment variable, and $$ with $."""
    variables = [r"\$" if found == "$$" else ".*" for found in _VARIABLE.findall(written)]
    pattern = "".join(re.escape(part) + rest for part, rest in zip(_VARIABLE.split(written), [*variables, ""]))
    return bool(re.fullmatch(pattern, running, re.DOTALL))
