# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Replace the API endpoint in kubeadm's stored configuration, and change nothing else. Pure."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Sequence

from ..common.next_steps import Manual, NextStep, Playbook
from ..common.unchecked import mapping
from ..common.x509 import comparable_name
from ..errors import RefusedError
from ..host.kubeadm_files import parse_document

STORED = "the ConfigMap kube-system/kubeadm-config"
_ENDPOINT = re.compile(r"^controlPlaneEndpoint:.*\n", re.MULTILINE)
_API_SERVER = re.compile(r"^apiServer:(?: \{\})?\n((?: .*\n)*)", re.MULTILINE)
_NAMES = re.compile(r"^  certSANs:.*\n(?:  +- .*\n)*", re.MULTILINE)
# A name or an IPv4 address, which YAML reads as a string without quotes.
_PLAIN = re.compile(r"localhost|[A-Za-z][\w-]*(?:\.[\w-]+)+(?::\d+)?|\d+(?:\.\d+){3}(?::\d+)?", re.ASCII)


def changed_names(names: Iterable[str], add: Sequence[str], drop: Sequence[str]) -> list[str]:
    """Certificate names without duplicates. The added ones come first, as kube_vip does in a new cluster."""
    dropped = set(map(comparable_name, drop))
    kept = [name for name in names if comparable_name(name) not in dropped]
    known = set(map(comparable_name, kept))
    return [*dict.fromkeys(name for name in add if comparable_name(name) not in known), *kept]


def stored_names(text: str) -> list[str]:
    return [str(name) for name in mapping(mapping(parse_document(text)).get("apiServer")).get("certSANs") or ()]


def with_endpoint(text: str, server: str, names: Sequence[str]) -> str:
    """The ClusterConfiguration with this controlPlaneEndpoint and these certSANs."""
    before = parse_document(text) or {}
    api_server = {**mapping(before.get("apiServer")), "certSANs": list(names)}
    expected = {**before, "controlPlaneEndpoint": server, "apiServer": api_server}
    if before == expected:
        return text
    edited = _replace(_ENDPOINT, text.rstrip("\n") + "\n", f"controlPlaneEndpoint: {_scalar(server)}\n")
    section = _API_SERVER.search(edited)
    lines = "  certSANs:\n" + "".join(f"  - {_scalar(name)}\n" for name in names)
    edited = _replace(_API_SERVER, edited, "apiServer:\n" + _replace(_NAMES, section[1] if section else "", lines))
    if not before or parse_document(edited) != expected:
        raise RefusedError(
            "The endpoint cannot be stored safely",
            where=STORED,
            found="a layout that kubeadm does not write",
            next_step=NextStep(
                "Regenerate it ", Manual("with the old endpoint in the inventory"), ": ", Playbook("rolling_restart")
            ),
        )
    return edited


def _replace(pattern: re.Pattern[str], text: str, new: str) -> str:
    found = pattern.search(text)
    return text[: found.start()] + new + text[found.end() :] if found else text + new


def _scalar(text: str) -> str:
    return text if _PLAIN.fullmatch(text) else json.dumps(text)


def has_names(names: Iterable[str], wanted: Sequence[str], dropped: Sequence[str]) -> bool:
    served = set(map(comparable_name, names))
    return served >= set(map(comparable_name, wanted)) and served.isdisjoint(map(comparable_name, dropped))
