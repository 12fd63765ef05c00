# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Differences from a reference, and recent changes. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..common.next_steps import read_step, step_entries
from ..common.secret_flags import HIDDEN
from ..common.secret_text import MASK

LINES_SHOWN, LINE_WIDTH = 3, 160
_TERM = re.compile(r"[\w/][\w./:@-]{2,}\w")
# Errors contain these whatever their cause is.
_COMMON_TERMS = frozenset({
    "true", "false", "null", "none", "name", "type", "path", "port", "error", "errors", "server", "service", "secret",
    "hidden", "kubelet", "containerd", "container", "default", "127.0.0.1", "localhost", "kube-system", "network",
    "plugin", "plugins", "config", "node", "nodes", "pods", "http", "https", "timeout", "ready", "with", "from",
})  # fmt: skip


@dataclass(frozen=True)
class Deviation:
    # "" for an API object.
    host: str
    # One of the components in host/config_catalog.py.
    component: str
    # The file, setting or object.
    place: str
    found: str
    # The next step that undoes it. Without one, it is only listed, and is never called a cause.
    undo: str = ""
    # The words that an error would contain if this had caused it.
    terms: tuple[str, ...] = ()
    # Seconds since it changed, if that is known.
    age: float | None = None
    # Whether the reference is the inventory or kubeadm. Peers can differ on purpose.
    is_drift: bool = False
    # Whether it breaks something by its nature, as a missing file or a closed port does.
    is_harmful: bool = False
    # Whether it extends its component. Being new then counts only if that component itself fails.
    is_drop_in: bool = False
    # Whether its known effect is limited to the traffic of pods.
    affects_only_pods: bool = False

    def __str__(self) -> str:
        return f"{self.place}{f' on {self.host}' if self.host else ''} {self.found}"

    def as_dict(self) -> dict[str, Any]:
        return {**vars(self), "terms": list(self.terms), "undo": step_entries(self.undo)}


def read_deviation(entries: Mapping[str, Any]) -> Deviation:
    return Deviation(**{**entries, "terms": tuple(entries["terms"]), "undo": read_step(entries["undo"])})


@dataclass(frozen=True)
class RecentChange:
    host: str
    component: str
    text: str
    # In seconds, so that the clocks of the hosts do not matter.
    age: float


def distinct_terms(current: Iterable[str], expected: Iterable[str]) -> tuple[str, ...]:
    """The words that only the current lines have. Errors quote an address without its scheme."""

    def terms(lines: Iterable[str]) -> set[str]:
        return {term for line in lines for term in _TERM.findall(re.sub(r"\w+://", " ", line))}

    return tuple(sorted(term for term in terms(current) - terms(expected) if term.lower() not in _COMMON_TERMS))


def is_redacted(text: str) -> bool:
    """Such text cannot be part of a command."""
    return MASK in text or HIDDEN in text


def quoted(lines: Sequence[str]) -> str:
    shown = [line if len(line) <= LINE_WIDTH else f"{line[:LINE_WIDTH]}..." for line in lines[:LINES_SHOWN]]
    more = f" and {len(lines) - LINES_SHOWN} more lines" if lines[LINES_SHOWN:] else ""
    return ", ".join(f"`{line}`" for line in shown) + more


def describe_lines(added: Sequence[str], missing: Sequence[str]) -> str:
    if added and missing:
        return f"has {quoted(added)} instead of {quoted(missing)}"
    if added or missing:
        return f"has {quoted(added)}" if added else f"lacks {quoted(missing)}"
    return "has other content"


def sed_pattern(text: str) -> str:
    """Match the text literally, in an expression whose delimiter is #."""
    return re.sub(r"[\\#.*^$\[]", r"\\\g<0>", text)


def sed_replacement(text: str) -> str:
    return re.sub(r"[\\#&]", r"\\\g<0>", text)
