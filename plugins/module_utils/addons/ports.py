# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The ports that an add-on listens on, on the nodes' own addresses. Pure."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from ..common import validators as read
from ..kube.pod_templates import Object, containers, field_at
from . import fields

NODES, ANYWHERE = "nodes", "anywhere"


@dataclass(frozen=True)
class AddonPort:
    protocol: str
    ports: tuple[int, int]
    # Who connects: NODES or ANYWHERE.
    source: str
    purpose: str = ""


def _ports(value: Any) -> tuple[int, int]:
    ends = [read.port(end) for end in (value.split("-", 1) if isinstance(value, str) else [value])]
    if ends[0] > ends[-1]:
        raise read.NotAllowedError("a port, or a range like 6800-7300")
    return ends[0], ends[-1]


FIELDS: dict[str, read.Reader] = {
    "port": _ports,
    "protocol": lambda value: read.choice("tcp", "udp")(value.lower() if isinstance(value, str) else value),
    "from": read.choice(NODES, ANYWHERE),
    "purpose": fields.sentence,
}


def parse_port(raw: Any, where: str) -> AddonPort:
    found = fields.read_fields(raw, FIELDS, ("port", "from"), where, "port")
    return AddonPort(found.get("protocol", "tcp"), found["port"], found["from"], found.get("purpose", ""))


def mapped_ports(declared: Iterable[AddonPort], objects: Iterable[Object]) -> list[int]:
    """The declared TCP ports that the pod network must forward to pods, because they are host ports."""
    ranges = [one.ports for one in declared if one.protocol == "tcp"]
    isolated = [obj for obj in objects if not field_at(obj, "spec", "template", "spec", "hostNetwork")]
    found = [
        field_at(port, "hostPort") for obj in isolated for one in containers(obj) for port in one.get("ports") or ()
    ]
    return sorted({one for one in found if isinstance(one, int) and any(low <= one <= high for low, high in ranges)})
