# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the extra variables that look like options, but that the playbook would ignore.

Ignoring a selector can turn a run on one machine into a run on all of them, and ignoring a dry run makes it a real one.
Both are refused. Any other typed name gets a warning. In a file, only a likely mistake does, because users share one
`-e @file` between playbooks and keep their own variables in it.
"""

from __future__ import annotations

import difflib
import json
import os
import re
from collections.abc import Collection, Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_names
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks import specs
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.extra_variables import ExtraVariables

# The names that users guess for a selector, alone or after a prefix such as `reboot_`.
SELECTOR_WORDS = (
    "node",
    "nodes",
    "host",
    "hosts",
    "machine",
    "machines",
    "target",
    "targets",
    "limit",
    "only",
    "until",
    "server",
    "servers",
    "worker",
    "workers",
    "hostname",
    "nodename",
    "exclude",
    "skip",
)
# The names that users guess for a run that changes nothing, without separators.
DRY_RUN = re.compile(r"(?:ansible)?(?:dry(?:run)?|check|preview|plan|noop|simulate|whatif|pretend|help)(?:mode|only)?")
# A template, or a condition with its further lines.
EXPRESSION = re.compile(r"\{[{%][\s\S]*?[%}]\}|(?:when|until|that|var):.*(?:\n +(?![ -]*[\w.]+:).*)*")
# The similarity above which one name is probably a misspelling of another.
SIMILAR = 0.85


def _closest(name: str, candidates: Iterable[str]) -> str:
    """Return the candidate that the name is a misspelling of, or "". Swapped letters count even in a short name."""
    ordered = sorted(candidates)
    swapped = [candidate for candidate in ordered if sorted(candidate) == sorted(name.lower())]
    return next(iter(swapped + difflib.get_close_matches(name.lower(), ordered, 1, SIMILAR)), "")


def _without_prefix(name: str) -> str:
    """Return `batch` for `upgrade_batch`. A name without one of the collection's prefixes stays as it is."""
    prefixes = [prefix for prefix in specs.option_prefixes() if name.startswith(prefix)]
    return name.removeprefix(max(prefixes, key=len, default=""))


def _letters(name: str) -> str:
    """Return `dryrun` for `reboot_dry_run`, `dry-run` and `dryRun`."""
    return re.sub("[-_]", "", _without_prefix(name.lower()))


def _is_empty(value: object) -> bool:
    return value is None or value in ("", [])


def own_words(playbooks: Iterable[str], given: Mapping[str, Iterable[str]]) -> set[str]:
    """The words in the expressions of the user's playbooks and task files. given: each option's values, as JSON."""
    values = (value for name, listed in given.items() if name.endswith("_tasks") for value in listed)
    words: set[str] = set()
    for name in (*playbooks, *(name for value in values for name in as_names(json.loads(value)))):
        with suppress(OSError, ValueError):
            path = Path(os.path.expanduser(name)).resolve()
            if path.is_file() and path.parent != specs.PLAYBOOKS.resolve():
                words.update(re.findall(r"\w+", " ".join(EXPRESSION.findall(path.read_text("utf-8", "replace")))))
    return words


@dataclass(frozen=True)
class UnknownOptions:
    """inputs: the names of the role variables. inventory_names: those of the inventory's hosts and groups.

    own_words: the names that the user's playbooks and task files may read.
    """

    playbook: str
    extra: ExtraVariables
    inputs: Collection[str]
    inventory_names: Collection[str]
    own_words: Collection[str] = ()

    def check(self, given: Collection[str]) -> list[str]:
        """Raise InputError if the run would be wider than intended, and return the warnings otherwise.

        given: the playbook's own options that have a value, from any source.
        """
        accepted = specs.by_spelling(specs.accepted_options(self.playbook))
        selectors_set = [name for name in given if "selects" in accepted[name]]
        foreign = [name for name in self.extra.values if name not in accepted and name not in self.inputs]
        self._refuse_dry_run(foreign)
        unknown = [name for name in foreign if not name.startswith(("ansible_", "_")) and not self._is_cleared(name)]
        selectors = [name for name in unknown if self._looks_like_selector(name)]
        if widening := [name for name in selectors if self._would_widen(name, selectors_set)]:
            raise self._refusal(widening)
        advice = {
            name: self._selector_advice(name, selectors_set) if name in selectors else self._advice(name)
            for name in unknown
        }
        return [
            f"{self.playbook} has no option {name}, and ignores it. {text}." for name, text in advice.items() if text
        ]

    def _is_cleared(self, name: str) -> bool:
        """An empty value turns a file's variable off. Without a file, it may be an unset variable of the shell."""
        return _is_empty(self.extra.values[name]) and (self.extra.has_files or name not in self.extra.typed)

    def _is_meant_for_us(self, name: str) -> bool:
        return name in self.extra.typed and name not in self.own_words

    def _refuse_dry_run(self, names: Iterable[str]) -> None:
        """The user's own tasks may honor a `dry_run` that is true, but the playbook around them would not."""
        for name in names:
            is_on = str(self.extra.values[name]).lower() in ("true", "yes", "on", "1")
            if (
                DRY_RUN.fullmatch(_letters(name))
                and not self._is_cleared(name)
                and (is_on or self._is_meant_for_us(name))
            ):
                raise InputError(
                    f"{self.playbook} has no option {name}, and would make a real run. Nothing was changed",
                    where=f"playbook quorum.kubeadm.{self.playbook}",
                    found=f"the extra variable {name}",
                    next_step="Remove or rename it. To see the plan without changing anything, use --check",
                )

    def _looks_like_selector(self, name: str) -> bool:
        known = specs.all_playbook_options()
        if name in known:
            return "selects" in known[name]
        word = _without_prefix(name)
        if word != name and word in SELECTOR_WORDS:
            return True
        selectors = [spelling for spelling, option in known.items() if "selects" in option]
        is_similar = _letters(name) in SELECTOR_WORDS or bool(_closest(name, selectors))
        # If the name may be the user's own, its value decides.
        return is_similar and (self._is_meant_for_us(name) or self._names_machines(name))

    def _names_machines(self, name: str) -> bool:
        value = self.extra.values[name]
        names = [] if isinstance(value, Mapping) else as_names(value)
        return any(entry.removeprefix("!") in self.inventory_names for entry in names)

    def _would_widen(self, name: str, selectors_set: Collection[str]) -> bool:
        if not specs.entry(self.playbook).get("changes_all_machines"):
            return False
        if name in self.extra.typed:
            # A selector in the inventory does not express what this command was meant to select.
            return not any(selector in self.extra.values for selector in selectors_set)
        # If the playbook cannot be narrowed, a selector in a file was written for another playbook.
        return not selectors_set and bool(specs.selector_usage(self.playbook))

    def _refusal(self, names: list[str]) -> InputError:
        usage = specs.selector_usage(self.playbook)
        select = f"To select machines, use {usage}" if usage else f"{self.playbook} cannot be limited to some machines"
        cleared = " ".join(f"-e {name}=" for name in names)
        remove = "remove it" if self.extra.typed.issuperset(names) else f"add {cleared} at the end of the command"
        return InputError(
            f"{self.playbook} has no option {', '.join(names)}, and would run on every machine. Nothing was changed",
            where=f"playbook quorum.kubeadm.{self.playbook}",
            found=", ".join(f"the extra variable {name}" for name in names),
            next_step=f"{select}. To run it on every machine, {remove}",
        )

    def _selector_advice(self, name: str, selectors_set: Collection[str]) -> str:
        usage = specs.selector_usage(self.playbook)
        if self._is_shared(name) and (selectors_set or not usage):
            return ""
        return f"To select machines, use {usage}" if usage else "It has no option that selects machines"

    def _is_shared(self, name: str) -> bool:
        """Whether this is another playbook's option in a file, which is what a shared file is expected to contain."""
        return name in specs.all_playbook_options() and name not in self.extra.typed

    def _advice(self, name: str) -> str:
        options = specs.accepted_options(self.playbook)
        if meant := self._intended_option(name, options):
            is_set = any(spelling in self.extra.values for spelling in specs.spellings(meant, options[meant]))
            return "" if is_set and self._is_shared(name) else f"Use {meant}"
        if name in specs.all_playbook_options() and name in self.extra.typed:
            return f"It is an option of {', '.join(specs.playbooks_with(name))}"
        if not self._is_meant_for_us(name):
            return ""
        variable = _closest(name, self.inputs) or _closest(
            f"kube_{re.sub('^(kubernetes|k8s)_', '', name)}", self.inputs
        )
        return f"Use {variable}" if variable else "If it is your own variable, pass it in a file: -e @FILE"

    def _intended_option(self, name: str, options: Mapping[str, Mapping[str, Any]]) -> str:
        """Return the option that the user probably meant, or ""."""
        names = {spelling: own for own, option in options.items() for spelling in specs.spellings(own, option)}
        is_known, word = name in specs.all_playbook_options(), _without_prefix(name)
        if not is_known and (closest := _closest(name, names)):
            return names[closest]
        if word == name and name not in self.extra.typed:
            return ""
        # The same words after another prefix, as in `upgrade_batch` for `reboot`. An imported playbook's are unrelated.
        own_names = specs.own_options(self.playbook)
        return next(
            (own for spelling, own in names.items() if own in own_names and _without_prefix(spelling) == word), ""
        )
