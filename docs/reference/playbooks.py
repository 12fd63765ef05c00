"""Generate docs/playbooks.md and the usage comment of each public playbook from playbooks/NAME.meta.yml."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import cache
from typing import Any

from .source import ROOT, load, page, plain, table

FOLDER = ROOT / "playbooks"
NO_INVENTORY = {"bundle"}
TOPICS = {
    "Build and inspect": ("site", "adopt", "verify", "diff", "certificates", "monitoring", "drill"),
    "Add and remove machines": ("add_nodes", "replace_node", "move_node", "remove_node", "scale_etcd", "reset"),
    "Upgrade and reconfigure": (
        "upgrade",
        "rolling_restart",
        "upgrade_containerd",
        "upgrade_cni",
        "upgrade_etcd",
        "migrate_cni",
        "change_endpoint",
    ),
    "Reboot and power off": ("reboot", "shutdown", "startup"),
    "Certificates and keys": (
        "renew_certificates",
        "rotate_ca",
        "approve_serving_certificates",
        "enable_encryption",
        "rotate_encryption_key",
    ),
    "Backup and recovery": ("free_etcd_space", "backup_etcd", "restore_etcd", "recover_quorum", "restore_cluster"),
    "User access": ("kubeconfig",),
    "Add-ons": ("remove_addon",),
    "Air-gapped installs": ("bundle",),
}
INTRO = """\
# Playbooks

```sh
ansible-playbook quorum.kubeadm.verify -i INVENTORY -e verify_output=json
```

The command is the same in a clone and with the installed collection. Pass options with `-e`, or set them in the
inventory. The first task validates their values and reports all invalid ones at once.

A playbook that changes a cluster inspects it first, prints its findings and its plan, and can be run again after a
failure. Only one such run is allowed at a time: a second one exits immediately and names the first.

`make docs` generates this page from `playbooks/*.meta.yml`.
"""
COMMENT_WIDTH = 130
# The document marker and the comment that directly follows it.
USAGE_COMMENT = re.compile(r"\A---\n(?:#.*\n)*\n?")


@dataclass(frozen=True)
class Option:
    """A playbook option. `text` and `default` are Markdown, and `default` is "" if there is none."""

    name: str
    value: str
    text: str
    default: str = ""
    is_required: bool = False
    is_deprecated: bool = False


@dataclass(frozen=True)
class Playbook:
    """A public playbook. `check` says what --check does, and `includes` names the playbooks that it imports."""

    name: str
    title: str
    summary: str
    changes: str
    check: str
    notes: str
    command: str
    options: tuple[Option, ...]
    includes: tuple[str, ...]


def names() -> list[str]:
    """Return the public playbooks in page order."""
    return [name for topic in TOPICS.values() for name in topic]


def spec(name: str) -> Mapping[str, Any]:
    return dict(load(FOLDER / f"{name}.meta.yml")["argument_specs"][name])


def _options(specs: Mapping[str, Any]) -> Iterator[Option]:
    aliases = []
    for name, option in specs.items():
        literal = f"`{str(option['default']).lower()}`" if "default" in option else ""
        default = plain(option.get("default_text")) or literal
        # A flag is shown with the value that changes something.
        value = str(not option["default"]).lower() if option["type"] == "bool" else option["metavar"]
        yield Option(name, value, plain(option["description"]), default, option.get("required", False))
        aliases += [
            Option(alias, value, f"Deprecated name of `{name}`.", default, is_deprecated=True)
            for alias in option.get("aliases", ())
        ]
    yield from aliases


@cache
def playbook(name: str) -> Playbook:
    document, entry = load(FOLDER / f"{name}.meta.yml"), spec(name)
    return Playbook(
        name=name,
        title=document["short_description"],
        summary=plain(document["description"]),
        changes=plain(entry["changes"]),
        check=plain(entry.get("check_mode")),
        notes=plain(entry.get("notes")),
        command=entry["examples"],
        options=tuple(_options(entry["options"])),
        includes=tuple(entry.get("imports", ())),
    )


def _also_accepts(one: Playbook, link: str) -> str:
    others = [link.format(name=name) for name in one.includes if playbook(name).options]
    return f"It also accepts the options of {' and '.join(others)}." if others else ""


def section(one: Playbook) -> list[str]:
    rows = [
        (f"`{option.name}={option.value}`", "**required**" if option.is_required else option.default, option.text)
        for option in one.options
    ]
    return [
        f"### {one.name}\n",
        f"{one.summary}\n",
        f"```sh\n{one.command}\n```\n",
        f"**Changes:** {one.changes}\n",
        f"**With `--check`:** {one.check}\n" if one.check else "",
        *table(("Option", "Default", "Description"), rows),
        _also_accepts(one, "[{name}](#{name})") + "\n",
        f"{one.notes}\n",
    ]


def render() -> str:
    overview = [(f"[{name}](#{name})", playbook(name).title) for name in names()]
    lines = [INTRO, *table(("Playbook", "Purpose"), overview)]
    for topic, members in TOPICS.items():
        lines.append(f"\n## {topic}\n")
        for name in members:
            lines += section(playbook(name))
    return page(lines)


def _wrapped(text: str) -> list[str]:
    return textwrap.wrap(
        text.replace("`", ""), COMMENT_WIDTH, initial_indent="# ", subsequent_indent="# ", break_on_hyphens=False
    )


def usage_comment(one: Playbook) -> str:
    """Return the comment for the top of a playbook. Each option gets one line, with its first sentence and default."""
    usage = {"--check": one.check} if one.check else {}
    for option in one.options:
        default = "required" if option.is_required else option.default
        sentence = option.text.split(". ")[0].rstrip(".")
        usage[f"-e {option.name}={option.value}"] = f"{sentence} ({default})" if default else sentence
    width = max(map(len, usage), default=0)
    lines = [
        *_wrapped(one.summary),
        *_wrapped(f"Changes: {one.changes}"),
        *(f"#   {flag:{width}}  {text.replace('`', '').rstrip('.')}" for flag, text in usage.items()),
        *_wrapped(f"{_also_accepts(one, '{name}')} {one.notes}".strip()),
        f"# `make docs` generates this comment from {one.name}.meta.yml.",
    ]
    return "\n".join(lines) + "\n"


def with_usage_comment(name: str) -> str:
    """Return the playbook's text with an up-to-date usage comment."""
    body = USAGE_COMMENT.sub("", (FOLDER / f"{name}.yml").read_text())
    return f"---\n{usage_comment(playbook(name))}\n{body}"
