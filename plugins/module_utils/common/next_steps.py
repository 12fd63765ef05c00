# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Next steps as data: the actions that a message recommends, and the text that is generated from them. Pure.

    NextStep("Replace it: ", Playbook("replace_node", nodes=name))
    NextStep(AddHost(name), OR, ", or run ", Playbook("remove_node", nodes=name))
    NextStep("Make it reachable, ", THEN_RERUN)

Never format an action or a NextStep into a string, because that keeps only the text. Nest it in another NextStep.
"""

from __future__ import annotations

import json
import re
import shlex
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass, field
from typing import Any, ClassVar

# The key that holds the actions in a result, next to the key that holds the text.
KEY = "next_actions"
# Hosts do not know the run's inventory. The controller replaces this before a message is shown.
ANY_INVENTORY = "-i INVENTORY"
# The hosts of a shell command that have no inventory name: the controller, and the host that the message is about.
CONTROLLER = "localhost"
THIS_HOST = ""
# In the options of a playbook, a host can call itself this. The controller replaces it in every result, so it must
# not occur in a user's files.
OWN_NAME = "QUORUM_KUBEADM_THIS_HOST"
# `-e name=value` would misparse whitespace, quotes, escapes and templates.
_NEEDS_JSON = re.compile(r"[\s'\"\\{}]")
_BEFORE_THEN = re.compile(r"(.+)[,;.] [Tt]hen\b")
_PUNCTUATION = " .,;:"


@dataclass(frozen=True)
class NextAction:
    """One thing to do. str() is its text. A value in capitals, such as NAME, is for the operator to fill in."""

    # A command is never wrapped.
    IS_COMMAND: ClassVar[bool] = False
    # A generated phrase gets a capital at the start of a sentence.
    IS_PHRASE: ClassVar[bool] = True

    def saying(self, words: str) -> NextStep:
        """This action, with other words than its own."""
        return NextStep.of(words, [[self]])

    def as_dict(self) -> dict[str, Any]:
        return {"type": type(self).__name__, **json.loads(json.dumps(asdict(self)))}


@dataclass(frozen=True, init=False)
class Playbook(NextAction):
    """Run one of the collection's playbooks. Lists are joined with commas, which is the format the playbooks accept."""

    IS_COMMAND, IS_PHRASE = True, False

    name: str
    options: Mapping[str, object] = field(hash=False)
    limit: str
    check: bool
    # Set only if the command needs other inventory sources than the current run.
    inventory: tuple[str, ...]

    def __init__(
        self, name: str, /, *, limit: Any = "", check: Any = False, inventory: Any = (), **options: object
    ) -> None:
        vars(self).update(
            name=name,
            options=_options(options),
            limit=_text(_value(limit)),
            check=bool(check),
            inventory=tuple(inventory),
        )

    def arguments(self) -> list[str]:
        """The arguments of ansible-playbook that follow the inventory, without shell quoting."""
        limit = ["--limit", self.limit] if self.limit else []
        return [*limit, *_extra_variables(self.options), *(["--check"] if self.check else [])]

    def __str__(self) -> str:
        inventory = "" if self.name == "help" else inventory_arguments(self.inventory) or ANY_INVENTORY
        parts = (f"ansible-playbook quorum.kubeadm.{self.name}", inventory, _quoted(self.arguments()))
        return " ".join(filter(None, parts))


@dataclass(frozen=True, init=False)
class Rerun(NextAction):
    """Repeat the command that printed the message, with these options added."""

    options: Mapping[str, object] = field(hash=False)

    def __init__(self, **options: object) -> None:
        vars(self).update(options=_options(options))

    def arguments(self) -> list[str]:
        return _extra_variables(self.options)

    def __str__(self) -> str:
        return _quoted(self.arguments()) or "run the same playbook again"


@dataclass(frozen=True)
class Shell(NextAction):
    """Run a command: as root on a host, or as the operator on the CONTROLLER. The words around it say where."""

    IS_COMMAND, IS_PHRASE = True, False

    command: str
    host: str = THIS_HOST

    def __str__(self) -> str:
        return self.command


@dataclass(frozen=True)
class SetVariable(NextAction):
    """Set an inventory variable, for one host or for all. With the value None, the operator must choose one."""

    name: str
    value: object = field(default=None, hash=False)
    host: str = ""

    def __str__(self) -> str:
        value = "" if self.value is None else f" to {_text(_value(self.value))}"
        return f"set {self.name}{value}" + (f" for {self.host}" if self.host else "")


@dataclass(frozen=True)
class UnsetVariable(NextAction):
    """Remove an inventory variable, from one host or from wherever it is set."""

    name: str
    host: str = ""

    def __str__(self) -> str:
        return f"remove {self.name} from {self.host or 'the inventory'}"


@dataclass(frozen=True)
class AddHost(NextAction):
    """Add a host to a group of the inventory. Without a group, to those that match what the machine runs."""

    host: str
    group: str = ""

    def __str__(self) -> str:
        return f"add {self.host} to {self.group or 'the inventory'}"


@dataclass(frozen=True)
class RemoveHost(NextAction):
    """Remove a host from one group, or from the whole inventory."""

    host: str
    group: str = ""

    def __str__(self) -> str:
        return f"remove {self.host} from {self.group or 'the inventory'}"


@dataclass(frozen=True)
class Wait(NextAction):
    """Let time pass. `seconds` is 0 if it is not known how long."""

    until: str = ""
    seconds: int = 0

    def __str__(self) -> str:
        if self.until:
            return f"wait until {self.until}"
        return f"wait {self.seconds} seconds" if self.seconds else "wait"


@dataclass(frozen=True)
class Manual(NextAction):
    """Work that needs a person, such as a repair. `host` names the machine, if there is one."""

    IS_PHRASE = False

    words: str
    host: str = ""

    def __str__(self) -> str:
        return self.words


class _Or:
    """Among the parts of a NextStep, this starts an alternative. It prints nothing."""


OR = _Or()
_ACTIONS = {kind.__name__: kind for kind in NextAction.__subclasses__()}


class NextStep(str):
    """The text of a next step, which also knows its actions. It is a string, so it goes wherever plain advice goes.

    `alternatives` lists the ways to proceed, the recommended one first. Each is a sequence of actions. What follows
    a nested NextStep applies to all of its alternatives. Words count as Manual if their alternative has no action,
    or if they lead up to its first action with "then".
    """

    alternatives: tuple[tuple[NextAction, ...], ...]

    def __new__(cls, *parts: str | NextAction | _Or) -> NextStep:
        text = ""
        branches: list[list[tuple[NextAction, ...]]] = [[()]]
        starts = [0]
        for part in parts:
            if isinstance(part, _Or):
                branches.append([()])
                starts.append(len(text))
                continue
            words = str(part)
            if isinstance(part, NextAction) and part.IS_PHRASE and (not text or text.endswith(". ")):
                words = words[:1].upper() + words[1:]
            choices = ((part,),) if isinstance(part, NextAction) else alternatives_of(part) or ((),)
            lead = _BEFORE_THEN.match(text[starts[-1] :] + words[: len("then")])
            if lead and choices != ((),) and branches[-1] == [()]:
                branches[-1] = [(Manual(lead[1].strip(_PUNCTUATION)),)]
            text += words
            branches[-1] = [(*before, *choice) for before in branches[-1] for choice in choices]
        if branches == [[()]]:
            return cls.of(text, [])
        alternatives: list[Sequence[NextAction]] = []
        for branch, start, end in zip(branches, starts, [*starts[1:], len(text)]):
            alternatives += [actions or [Manual(text[start:end].strip(_PUNCTUATION))] for actions in branch]
        return cls.of(text, alternatives)

    @classmethod
    def of(cls, text: str, alternatives: Iterable[Iterable[NextAction]]) -> NextStep:
        step = str.__new__(cls, text)
        step.alternatives = tuple(tuple(actions) for actions in alternatives)
        return step

    @property
    def actions(self) -> tuple[NextAction, ...]:
        """The recommended alternative."""
        return self.alternatives[0] if self.alternatives else ()

    @property
    def action_entries(self) -> dict[str, Any]:
        """The entries that a result has in addition to the text."""
        alternatives = [[action.as_dict() for action in actions] for actions in self.alternatives]
        return {KEY: alternatives} if alternatives else {}


def alternatives_of(step: str) -> tuple[tuple[NextAction, ...], ...]:
    """Plain advice has none."""
    return step.alternatives if isinstance(step, NextStep) else ()


def join_steps(separator: str, steps: Iterable[str | NextAction]) -> NextStep:
    """Like str.join, for steps that are followed in this order."""
    return NextStep(*[part for step in steps for part in (separator, step)][1:])


def fix_first(problems: Iterable[str], step: NextStep) -> NextStep:
    """The next step of an error that lists its problems. It takes the actions of the first problem that has any."""
    return NextStep.of(step, next(filter(None, map(alternatives_of, problems)), step.alternatives))


def step_entries(step: str, key: str = "next_step") -> dict[str, Any]:
    """The entries of a result for a next step: its text under `key`, and its actions, if any, under KEY."""
    return {key: str(step), **(step.action_entries if isinstance(step, NextStep) else {})}


def read_step(entries: Mapping[str, Any], key: str = "next_step") -> NextStep:
    """The reverse of step_entries."""
    alternatives = [[_read_action(action) for action in actions] for actions in entries.get(KEY) or ()]
    return NextStep.of(str(entries.get(key) or ""), alternatives)


def steps_of_failure(result: Mapping[str, Any], host: str = THIS_HOST) -> list[tuple[str, NextStep]]:
    """The next steps in the result of a task that failed on `host`, each with the host that it is about.

    They come from the error, the fatal findings, the failed rows of a report, and the failed items of a loop.
    """
    steps = [(host, read_step(result["error"], "next"))] if isinstance(result.get("error"), Mapping) else []
    for finding in result.get("findings") or ():
        if finding.get("level") == "fatal":
            steps.append((finding.get("host", ""), read_step(finding)))
    steps += [(row["subject"], read_step(row)) for row in result.get("rows") or () if row.get("status") == "fail"]
    for item in result.get("results") or ():
        if isinstance(item, Mapping) and item.get("failed"):
            steps += steps_of_failure(item, host)
    return [(subject, step) for subject, step in steps if step]


def inventory_arguments(sources: Iterable[str]) -> str:
    return " ".join(f"-i {shlex.quote(source)}" for source in sources)


def _read_action(entries: Mapping[str, Any]) -> NextAction:
    values = dict(entries)
    kind: Any = _ACTIONS[values.pop("type")]
    name = [values.pop("name")] if kind is Playbook else []
    options = values.pop("options", {})
    action: NextAction = kind(*name, **values, **options)
    return action


def _options(options: Mapping[str, object]) -> dict[str, object]:
    return {name: _value(value) for name, value in options.items()}


def _value(value: object) -> object:
    if isinstance(value, (bool, int, float)):
        return value
    return str(value) if isinstance(value, str) or not isinstance(value, Iterable) else ",".join(map(str, value))


def _text(value: object) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)


def _extra_variables(options: Mapping[str, object]) -> list[str]:
    arguments = []
    for name, value in options.items():
        text = _text(value)
        arguments += ["-e", json.dumps({name: text}) if _NEEDS_JSON.search(text) else f"{name}={text}"]
    return arguments


def _quoted(arguments: Iterable[str]) -> str:
    return " ".join(map(shlex.quote, arguments))


THEN_RERUN = NextStep("then ", Rerun())
# For modules, which also run outside the collection's playbooks.
RUN_THIS_AGAIN = Rerun().saying("run this again")
