# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Add, change and remove forward zones in a Corefile, and leave the rest as it is. Pure.

Zones are found by name. A marker comment would not survive kubeadm's migration of the Corefile.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass

from ..common.next_steps import CONTROLLER, NextStep, Shell
from ..errors import RefusedError

_TOKEN = re.compile(r'#[^\n]*|"(?:[^"\\]|\\.)*"|\n|\S+')


@dataclass(frozen=True)
class ServerBlock:
    zones: tuple[str, ...]
    start: int
    end: int


def _zone_of(key: str) -> str:
    """Only plain DNS on port 53 is reduced to its name. Any other key matches no zone."""
    return key.strip(",").lower().removeprefix("dns://").removesuffix(":53").rstrip(".")


def server_blocks(corefile: str) -> Iterator[ServerBlock]:
    depth = 0
    header: list[re.Match[str]] = []
    for token in (one for one in _TOKEN.finditer(corefile) if not one[0].startswith("#")):
        depth += {"{": 1, "}": -1}.get(token[0], 0)
        if depth == 0 and token[0] == "}" and header:
            yield ServerBlock(tuple(_zone_of(key[0]) for key in header), header[0].start(), token.end())
            header = []
        elif depth == 0 and token[0] != "\n":
            header.append(token)
        elif depth == 0 and header and header[0][0] == "import":
            header = []
    if depth:
        raise RefusedError(
            "The Corefile cannot be parsed",
            where="ConfigMap kube-system/coredns",
            found="its braces do not match",
            next_step=NextStep("Correct it: ", Shell("kubectl -n kube-system edit configmap coredns", CONTROLLER)),
        )


def forward_block(zone: str, servers: Sequence[str]) -> str:
    forward = [f"forward . {' '.join(servers)} {{", "    max_concurrent 1000", "}"]
    lines = ["errors", "prometheus :9153", *forward, "cache 30", "loop", "loadbalance"]
    return "\n".join([f"{zone}:53 {{", *(f"    {line}" for line in lines), "}"])


def _find(corefile: str, zone: str) -> ServerBlock | None:
    block = next((one for one in server_blocks(corefile) if zone in one.zones), None)
    if block and len(block.zones) > 1:
        raise RefusedError(
            f"The zone {zone} shares a server block with other zones",
            where="ConfigMap kube-system/coredns",
            found=", ".join(name or "." for name in block.zones),
            next_step=NextStep(
                "Give it a separate block: ", Shell("kubectl -n kube-system edit configmap coredns", CONTROLLER)
            ),
        )
    return block


def with_zones(corefile: str, zones: Mapping[str, Sequence[str]], owned: Collection[str]) -> tuple[str, list[str]]:
    """Return the new Corefile and a line for each change. owned: the zones that an earlier run has added."""
    changes = []
    for zone in sorted(set(owned) - set(zones)):
        if block := _find(corefile, zone):
            corefile = corefile[: block.start] + corefile[block.end :].lstrip("\n")
            changes.append(f"remove the forward zone {zone}")
    for zone, servers in sorted(zones.items()):
        block, text = _find(corefile, zone), forward_block(zone, servers)
        change = f"forward {zone} to {', '.join(servers)}"
        if block is None:
            corefile = f"{corefile.rstrip()}\n{text}\n"
            changes.append(change)
        elif corefile[block.start : block.end].split() != text.split():
            corefile = corefile[: block.start] + text + corefile[block.end :]
            changes.append(change + ("" if zone in owned else ", replacing its manually added server block"))
    return corefile, changes
