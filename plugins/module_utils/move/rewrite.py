# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Replace a node's address in the text of its files. Pure.

Only the places where kubeadm writes the address are changed. Manual edits and pending settings therefore stay as they
are, and so does a flag such as --service-account-issuer, whose value is part of every token.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable
from dataclasses import dataclass

from ..common.addresses import is_address, parse_address
from ..host.etcd_manifest import JOINED_LINE, UID_LINE, UID_NOTE_LINES
from ..host.kubeconfig_text import SERVER_LINE
from ..host.manifest_flags import with_changed_values

_FLAGS = (
    "advertise-address",
    "advertise-client-urls",
    "initial-advertise-peer-urls",
    "initial-cluster",
    "listen-client-urls",
    "listen-peer-urls",
)
# kubeadm's annotations, the host of each probe, and the comment with the members at the time of the join.
OTHER_LINE = re.compile(r"^ *(?:kubeadm\.kubernetes\.io/\S*advertise\S*: |host: |# Joined with ).*$", re.MULTILINE)
NODE_IP = re.compile(r"(?<=--node-ip=)[0-9A-Fa-f.:,]+")
# The address on which the kubelet listens, in YAML or in a drop-in's JSON.
KUBELET_ADDRESS = re.compile(r'^(?:address|  "address"): .*$', re.MULTILINE)
# An IPv6 address in a URL, an IPv4 address, or an IPv6 address that is a whole value.
ADDRESS = re.compile(
    r"(?<=\[)[0-9A-Fa-f:]+(?=\])|(?<![\w.])\d+(?:\.\d+){3}(?![\w.])|(?<![\w:])[0-9A-Fa-f]*(?::[0-9A-Fa-f]*){2,}(?![\w:])"
)
SETTING_NAME = re.compile(r"""^[\s'"-]*([\w./-]+)(?:=|: )""")


def canonical(values: Iterable[str]) -> tuple[str, ...]:
    """The IP addresses among these values, each once."""
    return tuple(dict.fromkeys(str(parse_address(value)) for value in values if is_address(value)))


def family(address: str) -> int:
    return parse_address(address).version


@dataclass(frozen=True)
class Move:
    """new: the node's addresses, the primary one first. old: the addresses that they replace."""

    old: tuple[str, ...]
    new: tuple[str, ...]

    @classmethod
    def between(cls, known: Iterable[str], new: Iterable[str]) -> Move:
        """known: every address that the node's files may contain."""
        desired = canonical(new)
        return cls(tuple(one for one in canonical(known) if one not in desired), desired)

    def target(self, address: str) -> str:
        """The new address of the same IP family for an old one. Any other text is returned unchanged."""
        if not set(canonical([address])) & set(self.old):
            return address
        return next((one for one in self.new if family(one) == family(address)), address)

    def replace(self, text: str) -> str:
        return ADDRESS.sub(lambda found: self.target(found.group(0)), text)

    def is_in(self, text: str) -> bool:
        return bool(set(canonical(ADDRESS.findall(text))) & set(self.old))


def _within(pattern: re.Pattern[str], text: str, move: Move) -> str:
    return pattern.sub(lambda found: move.replace(found.group(0)), text)


def moved_manifest(manifest: str, move: Move) -> str:
    """A changed manifest loses its fixed pod UID, with which the kubelet would keep the old pod's status."""
    moved = _within(OTHER_LINE, with_changed_values(manifest, _FLAGS, move.replace), move)
    return moved if moved == manifest else UID_NOTE_LINES.sub("", UID_LINE.sub("", moved))


def moved_kubeconfig(text: str, move: Move) -> str:
    return _within(SERVER_LINE, text, move)


def moved_kubelet_flags(text: str, move: Move) -> str:
    return _within(NODE_IP, text, move)


def moved_kubelet_config(text: str, move: Move) -> str:
    return _within(KUBELET_ADDRESS, text, move)


def moved_peer(manifest: str, move: Move) -> str:
    """Another member's manifest. Only a comment changes, so the kubelet does not restart that member."""
    return _within(JOINED_LINE, manifest, move)


def other_uses(manifest: str, move: Move) -> list[str]:
    """The settings that would keep an old address. Their values are left out, because they may be secret."""
    lines = [line for line in moved_manifest(manifest, move).splitlines() if move.is_in(line)]
    found = [SETTING_NAME.match(line) for line in lines if not line.lstrip().startswith("#")]
    return sorted({one.group(1) if one else "a value" for one in found})


def certificate_names(names: Collection[str], move: Move, kept: Collection[str] = ()) -> frozenset[str]:
    """The names that a certificate needs after the move. kept: old addresses that stay valid."""
    return frozenset({name for name in names if name not in move.old or name in kept} | {move.new[0]})
