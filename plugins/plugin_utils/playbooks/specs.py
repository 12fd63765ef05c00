# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the argument specifications of the public playbooks, playbooks/NAME.meta.yml.

The files use the format of ansible-core's `validate_argspec`, with one entry named after the playbook. The format
allows extra keys, and we use these.

In the entry:

- `option_sets`: the files in playbooks/options/ whose options the playbook has.
- `imports`: the public playbooks whose options also apply.
- `changes_all_machines`: true if the run disrupts every machine unless a selector narrows it.
- `unused_options`, for the tests: options that a shared task file reads, but that have no effect in this playbook.
- `one_stage`, for the tests: why no later stage can refuse what the plan has accepted.
- `without_run_lock`, for the tests: why the playbook does not take the run lock.
- `topic`, `position`, `changes`, `check_mode`, `notes` and `guide`, for the docs and `help`.

In an option:

- `minimum` and `format`: see option_checks.FORMATS.
- `selects`: see SELECTOR_VALUES.
- `source`: see option_values.SOURCES.
- `alias_wins`: true if an alias takes precedence over the option's name. Every name in `aliases` is deprecated.
- `skips_check`: true if any value but the default turns off a safety check, or a list of the values that do.
- `metavar` and `default_text`, for the docs and `help`. A switch that is true by default also needs `if_false`.

An option with the name of a shared one inherits its specification, and lists only what differs.
"""

from __future__ import annotations

from collections.abc import Mapping
from functools import cache
from pathlib import Path
from typing import Any

from ansible.module_utils.common.yaml import yaml_load

PLAYBOOKS = Path(__file__).resolve().parents[3] / "playbooks"
OPTION_SETS = PLAYBOOKS / "options"
SUFFIX = ".meta.yml"
# The kinds of selectors in order of preference, each with the placeholder that messages show.
SELECTOR_VALUES = {"machines": "NAME", "groups": "GROUP", "last": "HOST"}
# Other software uses these too, as in `etcd_hosts` and `kube_nodes`.
FOREIGN_PREFIXES = ("etcd", "kube", "monitoring", "pki", "site")


def public_playbooks() -> list[str]:
    return sorted(path.name.removesuffix(SUFFIX) for path in PLAYBOOKS.glob(f"*{SUFFIX}"))


@cache
def document(playbook: str) -> dict[str, Any]:
    return dict(yaml_load((PLAYBOOKS / f"{playbook}{SUFFIX}").read_text(encoding="utf-8")))


@cache
def entry(playbook: str) -> dict[str, Any]:
    return dict(document(playbook)["argument_specs"][playbook])


@cache
def option_sets() -> dict[str, dict[str, Any]]:
    return {path.stem: yaml_load(path.read_text(encoding="utf-8")) for path in sorted(OPTION_SETS.glob("*.yml"))}


def common_options() -> dict[str, dict[str, Any]]:
    """Return the options whose names every playbook uses for the same concept."""
    return dict(option_sets()["common"]["options"])


@cache
def shared_options() -> dict[str, dict[str, Any]]:
    """Return the options that the sets declare. A set without a title only amends the options of another."""
    declaring = [option_set for option_set in option_sets().values() if "title" in option_set]
    return {name: option for option_set in declaring for name, option in option_set["options"].items()}


@cache
def own_options(playbook: str) -> dict[str, dict[str, Any]]:
    """Return the options that the playbook lists, followed by those of its sets."""
    listed = entry(playbook)["options"]
    options = {name: shared_options().get(name, {}) for name in listed}
    for set_name in entry(playbook).get("option_sets", ()):
        for name, option in option_sets()[set_name]["options"].items():
            options[name] = options.get(name, {}) | option
    return {name: option | listed.get(name, {}) for name, option in options.items()}


@cache
def accepted_options(playbook: str) -> dict[str, dict[str, Any]]:
    """Return the playbook's own options and those of the playbooks that it imports."""
    options: dict[str, dict[str, Any]] = {}
    for imported in entry(playbook).get("imports", ()):
        options |= accepted_options(imported)
    return options | own_options(playbook)


def spellings(name: str, option: Mapping[str, Any]) -> tuple[str, ...]:
    return (name, *option.get("aliases", ()))


def by_spelling(options: dict[str, dict[str, Any]]) -> dict[str, dict[str, Any]]:
    """Return the options under their names and under their aliases."""
    return {spelling: option for name, option in options.items() for spelling in spellings(name, option)}


@cache
def all_playbook_options() -> dict[str, dict[str, Any]]:
    """Return the options of all playbooks, including aliases."""
    return {
        name: option for playbook in public_playbooks() for name, option in by_spelling(own_options(playbook)).items()
    }


def find_option(playbook: str, name: str) -> dict[str, Any]:
    """Return an option's specification. A shared task file may read one that this playbook does not have."""
    if playbook and name in accepted_options(playbook):
        return accepted_options(playbook)[name]
    return shared_options().get(name) or all_playbook_options()[name]


def playbooks_with(spelling: str) -> list[str]:
    return [playbook for playbook in public_playbooks() if spelling in by_spelling(own_options(playbook))]


@cache
def option_prefixes() -> frozenset[str]:
    """Return the prefixes that options have, or that a user would derive from a playbook's name."""
    first_words = {name.partition("_")[0] for name in all_playbook_options() if "_" in name}
    return frozenset(f"{word}_" for word in (*first_words, *public_playbooks()) if word not in FOREIGN_PREFIXES)


def selector_usage(playbook: str) -> str:
    """Return the ways to select machines, as in `-e roll_only=GROUP or -e roll_until=HOST`, or ""."""
    return " or ".join(
        f"-e {name}={placeholder}"
        for kind, placeholder in SELECTOR_VALUES.items()
        for name, option in own_options(playbook).items()
        if option.get("selects") == kind
    )
