"""What can happen to a cluster, as plain data. A sequence of actions can be printed, stored, and replayed on a lab."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import asdict, dataclass, field
from typing import Any

# As the value of `confirm`, this stands for the text that the playbook's preview prints.
PREVIEWED = "PREVIEWED"


@dataclass(frozen=True)
class Action:
    def as_dict(self) -> dict[str, Any]:
        return {"type": type(self).__name__, **asdict(self)}


@dataclass(frozen=True)
class Create(Action):
    """Install a cluster, and take a backup. Every sequence starts with this."""

    encrypted: bool = True
    leader: str = "cp3"
    local_proxies: bool = False
    # Without a VIP, the inventory has no load balancers.
    vip: bool = True


@dataclass(frozen=True, init=False, repr=False)
class Play(Action):
    """Run a playbook. With `stop_at`, the run dies right after that step, as if its host had lost power briefly."""

    playbook: str
    options: Mapping[str, Any] = field(hash=False)
    stop_at: str

    def __init__(self, playbook: str, /, stop_at: str = "", **options: Any) -> None:
        vars(self).update(playbook=playbook, options=options, stop_at=stop_at)

    def stopped_at(self, step: str) -> Play:
        return Play(self.playbook, step, **self.options)

    def with_options(self, **options: Any) -> Play:
        return Play(self.playbook, self.stop_at, **{**self.options, **options})

    def __repr__(self) -> str:
        options = {**self.options, **({"stop_at": self.stop_at} if self.stop_at else {})}
        words = [json.dumps(self.playbook), *(f"{name}={value!r}" for name, value in options.items())]
        return f"Play({', '.join(words)})"


@dataclass(frozen=True)
class Set(Action):
    """Set an inventory variable. None removes it."""

    variable: str
    value: Any = field(hash=False)


@dataclass(frozen=True)
class Enlist(Action):
    """Add a host to its group of the inventory."""

    host: str


@dataclass(frozen=True)
class Unlist(Action):
    """Remove a host from the inventory."""

    host: str


@dataclass(frozen=True)
class PowerOff(Action):
    host: str


@dataclass(frozen=True)
class PowerOn(Action):
    host: str


@dataclass(frozen=True)
class Destroy(Action):
    """The machine dies permanently."""

    host: str


@dataclass(frozen=True)
class Wipe(Action):
    """A fresh machine with the same name and address takes its place."""

    host: str


@dataclass(frozen=True)
class ReloadHaproxy(Action):
    host: str


@dataclass(frozen=True)
class Age(Action):
    """Let time pass."""

    days: int


def parse_action(entries: Mapping[str, Any]) -> Action:
    """The reverse of as_dict."""
    values = dict(entries)
    kind = {kind.__name__: kind for kind in Action.__subclasses__()}[values.pop("type")]
    if kind is Play:
        return Play(values["playbook"], values["stop_at"], **values["options"])
    return kind(**values)
