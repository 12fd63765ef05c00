# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Propose the value that the user meant. A proposal counts only if the variable's own checks accept it."""

from __future__ import annotations

import difflib
import ipaddress
import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.inputs import CLUSTER, HOST
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import validators as read
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import Finding
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextStep, SetVariable
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import role_arguments
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.spellings import converters
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.value_checks import COMMENT

READERS: dict[str, read.Reader] = {
    **{name: reader for name, (reader, _fallback) in (CLUSTER | HOST).items()},
    "kube_node_ip": read.node_addresses,
    "kube_pod_cidr": read.networks,
    "kube_service_cidr": read.networks,
}
# A URL's scheme, trailing punctuation, a prefix length and a port.
SURPLUS = (r"^[a-z]+://", r"[/.,]$", r"/\d{1,3}$", r"(?<=[^:]):\d{1,5}$")
COMMENT_ADVICE = "Move the comment to its own line, because an INI inventory keeps it as part of the value"


def is_valid(name: str, value: str) -> bool:
    try:
        READERS.get(name, str)(value)
    except ValueError:
        return False
    return bool(value) and not role_arguments.read({name: value})[1]


def _shortened(text: str) -> Iterator[tuple[str, str]]:
    """Remove one surplus part after the other."""
    removed = []
    for pattern in SURPLUS:
        # The last group of an IPv6 address is not a port.
        if (match := re.search(pattern, text)) and not (match[0].startswith(":") and text.count(":") > 1):
            text = text[: match.start()] + text[match.end() :]
            removed.append(match[0] if len(match[0]) > 1 else f"the last {match[0]!r}")
            yield text, f"Remove {' and '.join(removed)}"


def _proposals(name: str, value: str) -> Iterator[tuple[str, str]]:
    """Values that may have been meant, each with the advice that leads to it."""
    comment = COMMENT.search(value)
    text = (value[: comment.start()] if comment else value).strip()
    if text != value:
        yield text, COMMENT_ADVICE if comment else "Remove the white space"
    yield from _shortened(text)
    yield text.lower(), "Use lower case"
    # The playbooks cannot convert a value from -e or from a host_vars file.
    usual = converters().get(name, str)(text)
    yield str(usual).lower() if isinstance(usual, bool) else str(usual), "Use the usual spelling"
    with suppress(ValueError):
        if "/" in text and name.endswith("_cidr"):
            yield str(ipaddress.ip_network(text, strict=False)), "Write the network's first address"
    option = role_arguments.all_options()[name]
    choices = ["true", "false"] if option["type"] == "bool" else [str(one) for one in option.get("choices", ())]
    for choice in difflib.get_close_matches(text.lower(), choices, 1, 0.7):
        yield choice, "Correct the spelling"


def with_correction(finding: Finding, name: str, value: Any) -> Finding:
    """finding: the one that refuses this value of the variable. A value that may be secret is never quoted."""
    is_known = name in role_arguments.all_options()
    if not (is_known and isinstance(value, str)) or role_arguments.secrets([name]) or "@" in value:
        return finding
    for proposal, advice in _proposals(name, value) if not is_valid(name, value) else ():
        if is_valid(name, proposal):
            step = NextStep(f"{advice}: ", SetVariable(name, proposal))
            return replace(finding, found=f"{name} is {read.show(value)}", next_step=step)
    return finding
