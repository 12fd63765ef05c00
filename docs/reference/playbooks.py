"""Generate docs/playbooks.md and the usage comment of each public playbook from playbooks/NAME.meta.yml."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterable, Mapping
from dataclasses import replace
from functools import cache
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks import specs
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.catalog import (
    Option,
    PlaybookDescription,
    describe_options,
    names,
    names_by_topic,
    playbook,
)

from .source import ROOT, page, table

__all__ = ["FOLDER", "common_options", "names", "playbook", "render", "section", "with_usage_comment"]

FOLDER = ROOT / "playbooks"
INTRO = """\
# Playbooks

```sh
ansible-playbook quorum.kubeadm.verify -i cluster -e output=json
```

Every playbook runs like this, in a clone and with the installed collection. Separate the values of a list with commas.
With `output=json`, a report is one line that starts with `{"PLAYBOOK":`. [How runs work](runs.md) explains the plan,
`--check`, the run lock and resuming. In a terminal, [`help`](#help) lists the playbooks and explains each one.
"""
OPTIONS_INTRO = """\
## Options

Pass an option with `-e`, set it in the `vars` of an `import_playbook`, or set it in the inventory. Only the
[shared options](runs.md#shared-options) are restricted:

| Set in | `confirm` and `nodes` | Other shared options |
|---|---|---|
| `-e name=value`, or the `vars` of an `import_playbook` | Used | Used |
| `-e @file`, which is also how AWX passes variables | Ignored, with a warning | Used |
| The inventory, a fact or a registered result | Ignored | Ignored |

A file that was written for one playbook therefore cannot confirm another, or make it remove a machine. `reboot` and
`rolling_restart` do take `nodes` from a file, because it only narrows their run; `-e nodes=all` overrides it.
`add_nodes` takes it from anywhere.

Where a shared name is ignored, use the playbook's old name for it, such as `reset_confirm` in a file or
`upgrade_allow_downtime` in the inventory. Old names work everywhere, and get a deprecation warning only where the
shared name would work too.

If an option is set under both names, an extra variable overrides the `vars` of an import, which override the inventory.
Different values at the same level are an error, with two exceptions: `upgrade_drain_*` always takes precedence, and
`nodes` in a file yields to the old name.

An option that turns off a safety check, such as `rotate_force` or `shutdown_backup=false`, gets a warning in every run
that takes it from the inventory. The variables that the playbooks pass to their own roles and tasks are not options. A
run is refused if the inventory or an `-e @file` sets one that would turn off a check.

An unknown extra variable that looks like a selector, such as `rolling_restart -e node=w1`, is refused if
ignoring it would run the playbook on every machine. It is accepted if the playbook's own selector is set too, or if it
is in a file and the playbook has no selector. One that looks like a dry run, such as `-e dry_run=true`, is refused
too: use `--check`. Any other unknown name on the command line gets a warning, unless your wrapper playbook or task file
reads it.
"""
# The introduction says these once, for all playbooks.
USUAL_JSON = re.compile(r'on a line that starts with `\{"\w+":`')
USUAL_SEPARATOR = ", separated by commas"
SHARED_TABLE = "runs.md#shared-options"
# Like required options, these get a row in every playbook that declares them.
ESSENTIAL = ("kube_version", "kube_verify_image")
# Most rolling playbooks accept all of these option sets, so they share a heading and one link.
ROLLING, ROLLING_SETS = "Rolling options", ("roll", "drain", "gates", "daemon_sets")
COMMENT_WIDTH = 130
# The document marker and the comment that directly follows it.
OLD_NAMES = "# Deprecated names that still work. `make docs` generates this comment too."
USAGE_COMMENT = re.compile(r"\A---\n(?:#.*\n)*\n?")


def _also_accepts(one: PlaybookDescription) -> str:
    others = [name for name in one.includes if playbook(name).options]
    return f"It also accepts the options of {' and '.join(others)}." if others else ""


def _option_table(options: Iterable[Option]) -> list[str]:
    rows = [
        (
            f"`{option.name}={option.value}`",
            "**required**" if option.is_required else option.default,
            option.text.replace(USUAL_SEPARATOR, ""),
        )
        for option in options
    ]
    return table(("Option", "Default", "Description"), rows)


def _default(option: Option) -> str:
    if option.is_required:
        return " (**required**)"
    return f" (default: {option.default})" if option.default and not option.is_switch else ""


def _option_list(options: Iterable[Option]) -> list[str]:
    """Most playbooks have only a few options, so a table would mainly repeat its headings."""
    items = [
        f"- `{option.name}={option.value}`{_default(option)}: {option.text.replace(USUAL_SEPARATOR, '')}"
        for option in options
    ]
    return [*items, ""]


def common_options() -> list[str]:
    """Return the table of the options that several playbooks share."""
    return _option_table(describe_options(specs.option_sets()["common"]["options"]))


def _documented_sets() -> dict[str, Mapping[str, Any]]:
    """Return the option sets that have a section on this page."""
    return {name: entry for name, entry in specs.option_sets().items() if "title" in entry and name != "common"}


def _anchor(heading: str) -> str:
    return f"#{heading.lower().replace(' ', '-')}"


def _set_links(name: str) -> list[str]:
    included = specs.entry(name).get("option_sets", ())
    titles = {key: _documented_sets()[key]["title"] for key in included if key in _documented_sets()}
    if set(ROLLING_SETS) <= set(titles):
        titles = {ROLLING: ROLLING} | {key: title for key, title in titles.items() if key not in ROLLING_SETS}
    return [f"[{title[0].lower()}{title[1:]}]({_anchor(title)})" for title in titles.values()]


def _old_names(one: PlaybookDescription) -> str:
    aliases = [option for option in one.options if option.alias_of]
    listed = [f"`{alias.name}`" for alias in aliases if alias.alias_of in specs.entry(one.name)["options"]]
    listed += ["`upgrade_drain_*`"] if len(listed) < len(aliases) else []
    return f"Old names: {', '.join(listed)}." if listed else ""


def _listed(one: PlaybookDescription) -> list[Option]:
    """Return the options that the playbook declares itself, without those of its option sets."""
    return [option for option in one.options if option.name in specs.entry(one.name)["options"]]


@cache
def _homes() -> dict[Option, str]:
    """Map each option to the address of the one table that describes it. Other playbooks link there."""
    homes = dict.fromkeys(describe_options(specs.option_sets()["common"]["options"]), SHARED_TABLE)
    for option_set in _documented_sets().values():
        homes |= dict.fromkeys(describe_options(option_set["options"]), _anchor(option_set["title"]))
    for name in names():
        for option in _listed(playbook(name)):
            homes.setdefault(option, _anchor(name))
    return homes


def _described_elsewhere(one: PlaybookDescription) -> dict[Option, str]:
    """Return the address of each option that needs no row, because another table has the same one."""
    homes = {}
    for option in _listed(one):
        home = _homes().get(replace(option, text=USUAL_JSON.sub("on one line", option.text)), _homes()[option])
        # A link to another playbook would hide that a shared name has a special meaning here.
        is_special = option.name in specs.common_options() and home != SHARED_TABLE
        is_essential = option.is_required or option.name in ESSENTIAL
        if not (is_special or is_essential or home == _anchor(one.name)):
            homes[option] = home
    return homes


def _direct_imports(one: PlaybookDescription) -> list[str]:
    """Return the imported playbooks with options, without those that another of them already links to."""
    indirect = {inner for name in one.includes for inner in playbook(name).includes}
    return [name for name in one.includes if playbook(name).options and name not in indirect]


def section(one: PlaybookDescription) -> list[str]:
    elsewhere = _described_elsewhere(one)
    shared = [
        *(f"[`{option.name}`]({home})" for option, home in elsewhere.items()),
        *_set_links(one.name),
        *(f"[{name}'s options](#{name})" for name in _direct_imports(one)),
    ]
    accepts = f"Also accepts: {', '.join(shared)}." if shared else ""
    return [
        f"### {one.name}\n",
        f"[{one.title}]({one.guide}).\n" if one.guide else f"{one.summary}\n",
        "" if one.needs_inventory else f"```sh\n{one.command}\n```\n",
        f"**Changes:** {one.changes}\n",
        *_option_list(option for option in _listed(one) if option not in elsewhere),
        f"{accepts} {_old_names(one)}".strip() + "\n",
        "" if one.guide else f"{one.notes}\n",
    ]


def _set_section(option_set: Mapping[str, Any]) -> list[str]:
    return [f"### {option_set['title']}\n", *_option_list(describe_options(option_set["options"]))]


def render() -> str:
    lines = [INTRO]
    for topic, members in names_by_topic().items():
        lines.append(f"\n## {topic}\n")
        for name in members:
            lines += section(playbook(name))
    lines.append(OPTIONS_INTRO)
    for name, option_set in _documented_sets().items():
        lines += _set_section(option_set) if name not in ROLLING_SETS else []
    lines.append(f"## {ROLLING}\n")
    for name in ROLLING_SETS:
        lines += _set_section(_documented_sets()[name])
    return page(lines)


def _wrapped(text: str) -> list[str]:
    return textwrap.wrap(
        text.replace("`", ""), COMMENT_WIDTH, initial_indent="# ", subsequent_indent="# ", break_on_hyphens=False
    )


def usage_comment(one: PlaybookDescription) -> str:
    """Return the comment for the top of a playbook. Each current option gets its first sentence and its default."""
    usage = {"--check": one.check} if one.check else {}
    usage |= _option_usage(option for option in one.options if not option.alias_of)
    lines = [
        *_wrapped(one.summary),
        *_wrapped(f"Changes: {one.changes}"),
        *_usage_lines(usage),
        *_wrapped(f"{_also_accepts(one)} {one.notes}".strip()),
        f"# `make docs` generates this comment from {one.name}.meta.yml.",
    ]
    return "\n".join(lines) + "\n"


def old_names_comment(one: PlaybookDescription) -> str:
    """Return the comment for the end of a playbook, where a search for an old name finds it, or ""."""
    lines = _usage_lines(_option_usage(option for option in one.options if option.alias_of))
    return "\n".join(["", OLD_NAMES, *lines, ""]) if lines else ""


def _option_usage(options: Iterable[Option]) -> dict[str, str]:
    usage = {}
    for option in options:
        default = "" if option.is_switch else option.default
        remark = "required" if option.is_required else default
        sentence = option.text.split(". ")[0].rstrip(".")
        usage[f"-e {option.name}={option.value}"] = f"{sentence} ({remark})" if remark else sentence
    return usage


def _usage_lines(usage: dict[str, str]) -> list[str]:
    width = max(map(len, usage), default=0)
    return [f"#   {flag:{width}}  {text.replace('`', '').rstrip('.')}" for flag, text in usage.items()]


def with_usage_comment(name: str) -> str:
    """Return the playbook's text with an up-to-date usage comment."""
    body = USAGE_COMMENT.sub("", (FOLDER / f"{name}.yml").read_text()).partition(f"\n{OLD_NAMES}\n")[0]
    return f"---\n{usage_comment(playbook(name))}\n{body}{old_names_comment(playbook(name))}"
