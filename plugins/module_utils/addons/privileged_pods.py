# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the running DaemonSets whose next pods an add-on's policy would deny."""

from __future__ import annotations

import re
from collections.abc import Sequence
from fnmatch import fnmatchcase
from typing import Any

from ..common import validators as read
from ..kube.manifest import title
from ..kube.pod_templates import containers, field_at
from . import fields
from .live import LiveObjects

PATTERN = re.compile(r"[a-z0-9*:-]{1,253}", re.ASCII)


def parse_exemption(raw: Any, where: str) -> tuple[str, ...]:
    """Parse an entry of `privileged_only_in`."""
    readers = {"namespaces": fields.each(read.text(PATTERN, "a list of namespaces, which may contain *"))}
    return tuple(fields.read_fields(raw, readers, (), where, "exemption").get("namespaces", ()))


def denial_warnings(live: LiveObjects, addon: str, exempt: Sequence[str]) -> list[str]:
    """A policy leaves running pods alone, so the damage would show only on the next new node or rollout."""
    denied = []
    for daemon_set in live.list("apps/v1", "DaemonSet"):
        namespace = daemon_set["metadata"]["namespace"]
        is_exempt = any(fnmatchcase(namespace, pattern) for pattern in exempt)
        privileges = [field_at(container, "securityContext", "privileged") for container in containers(daemon_set)]
        if any(privileges) and not is_exempt:
            denied.append(title(daemon_set))
    if not denied:
        return []
    return [
        f"{addon} denies privileged pods, so these cannot start new pods: {', '.join(denied)}. "
        f"Exempt their namespaces in the settings of {addon}"
    ]
