"""What can happen to a cluster, as plain data. A sequence of actions can be printed, stored, and replayed on a lab."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, field
from typing import Any

# As the value of `confirm`, this stands for the text that the playbook's preview prints.
PREVIEWED = "PREVIEWED"
# In place of the host of an outage, this prefix and a list of hosts means that only their API servers crash.
API_OF = "API of "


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
    """Run a playbook.

    With `stop_at`, the run dies right after that step, as if its host had lost power briefly. With `outage`, a pair of
    a host and a step, that machine loses power right after the step and stays off, and the run continues.
    """

    playbook: str
    options: Mapping[str, Any] = field(hash=False)
    stop_at: str
    outage: tuple[str, ...]

    def __init__(self, playbook: str, /, stop_at: str = "", outage: Sequence[str] = (), **options: Any) -> None:
        vars(self).update(playbook=playbook, options=options, stop_at=stop_at, outage=tuple(outage))

    def stopped_at(self, step: str) -> Play:
        return Play(self.playbook, step, self.outage, **self.options)

    def losing(self, host: str, step: str) -> Play:
        return Play(self.playbook, self.stop_at, (host, step), **self.options)

    def undisturbed(self) -> Play:
        return Play(self.playbook, **self.options)

    def with_options(self, **options: Any) -> Play:
        return Play(self.playbook, self.stop_at, self.outage, **{**self.options, **options})

    def __repr__(self) -> str:
        faults = {name: value for name, value in (("stop_at", self.stop_at), ("outage", self.outage)) if value}
        words = (f"{name}={value!r}" for name, value in {**self.options, **faults}.items())
        return f"Play({', '.join((json.dumps(self.playbook), *words))})"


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
class RepairApi(Action):
    """Remove the cause for which the host's API server keeps crashing."""

    host: str


@dataclass(frozen=True)
class ReloadHaproxy(Action):
    host: str


@dataclass(frozen=True)
class Uncordon(Action):
    host: str


@dataclass(frozen=True)
class Elect(Action):
    """The host's etcd member becomes the leader."""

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
        return Play(values["playbook"], values["stop_at"], values.get("outage", ()), **values["options"])
    return kind(**values)
