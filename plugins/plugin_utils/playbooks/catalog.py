# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe the public playbooks for people. The reference, `help` and shell completion all read this."""

from __future__ import annotations

import math
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cache
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks import specs

# The topics in the order of the lists. A playbook's specification names its topic.
TOPICS = (
    "Build and inspect",
    "Add and remove machines",
    "Upgrade and reconfigure",
    "Reboot and power off",
    "Certificates and keys",
    "Backup and recovery",
    "User access",
    "Add-ons",
    "Air-gapped installs",
)
# Ansible's markup for a name or a value, as in C(kube_vip).
CODE_MARKUP = re.compile(r"\b[COV]\(([^)]*)\)")


@dataclass(frozen=True)
class Option:
    """A playbook option. `text` and `default` are Markdown, and `default` is "" if there is none.

    `value` is a placeholder or an example. For a switch it is the opposite of the default, and `text` describes that.
    """

    name: str
    value: str
    text: str
    default: str = ""
    is_required: bool = False
    is_switch: bool = False
    choices: tuple[str, ...] = ()
    # The current name, if this is an alias.
    alias_of: str = ""


@dataclass(frozen=True)
class PlaybookDescription:
    """A public playbook. `check` says what --check does, and `includes` names the playbooks that it imports.

    `guide` is the address of its guide, relative to docs/, or "".
    """

    name: str
    title: str
    summary: str
    changes: str
    check: str
    notes: str
    command: str
    guide: str
    options: tuple[Option, ...]
    includes: tuple[str, ...]

    @property
    def needs_inventory(self) -> bool:
        return " -i " in self.command


def names() -> list[str]:
    """Return the public playbooks in the order of the lists. Within a topic, those without a position come last."""

    def place(name: str) -> tuple[int, float]:
        return TOPICS.index(specs.entry(name)["topic"]), specs.entry(name).get("position", math.inf)

    return sorted(specs.public_playbooks(), key=place)


def names_by_topic() -> dict[str, list[str]]:
    topics: dict[str, list[str]] = {}
    for name in names():
        topics.setdefault(specs.entry(name)["topic"], []).append(name)
    return topics


def _markdown(text: str | Sequence[str] | None) -> str:
    joined = text if isinstance(text, str) else " ".join(text or ())
    return CODE_MARKUP.sub(r"`\1`", joined).replace("\n", " ").strip()


def _describe_option(name: str, spec: Mapping[str, Any]) -> Option:
    is_switch = spec["type"] == "bool"
    if not is_switch:
        value, text = spec["metavar"], spec["description"]
    elif not spec["default"]:
        value, text = "true", spec["description"]
    elif "if_false" in spec:
        value, text = "false", spec["if_false"]
    else:
        raise LookupError(f"{name} is true by default, so its specification must say in `if_false` what false does")
    literal_default = f"`{str(spec['default']).lower()}`" if "default" in spec else ""
    return Option(
        name=name,
        value=value,
        text=_markdown(text),
        default=_markdown(spec.get("default_text")) or literal_default,
        is_required=spec.get("required", False),
        is_switch=is_switch,
        choices=tuple(map(str, spec.get("choices", ()))),
    )


def describe_options(declared: Mapping[str, Any]) -> Iterator[Option]:
    """Yield the options, and then their aliases."""
    aliases = []
    for name, spec in declared.items():
        option = _describe_option(name, spec)
        yield option
        for alias in spec.get("aliases", ()):
            aliases.append(replace(option, name=alias, text=f"Old name of `{name}`.", alias_of=name))
    yield from aliases


@cache
def playbook(name: str) -> PlaybookDescription:
    document, entry = specs.document(name), specs.entry(name)
    return PlaybookDescription(
        name=name,
        title=document["short_description"],
        summary=_markdown(document["description"]),
        changes=_markdown(entry["changes"]),
        check=_markdown(entry.get("check_mode")),
        notes=_markdown(entry.get("notes")),
        command=entry["examples"],
        guide=entry.get("guide", ""),
        options=tuple(describe_options(specs.own_options(name))),
        includes=tuple(entry.get("imports", ())),
    )
