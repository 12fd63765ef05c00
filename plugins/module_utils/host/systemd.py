# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""systemd units: read in one call, planned, and changed with one systemctl call per verb."""

from __future__ import annotations

import re
import time
from collections.abc import Mapping
from dataclasses import dataclass
from types import MappingProxyType
from typing import Any

from ..common import polling
from ..common.host_timeouts import scaled
from ..common.next_steps import NextStep, Shell
from ..errors import CommandError, InputError
from .atomic_write import sync_trees
from .host import Host

PROPERTIES = (
    "Id,Names,LoadState,ActiveState,UnitFileState,MainPID,ExecMainStartTimestamp,NeedDaemonReload,Type,"
    "StateChangeTimestampMonotonic"
)
RUNNING = ("active", "reloading", "refreshing")
ENABLED = ("enabled", "static", "alias", "indirect", "generated")
DISABLED = ("disabled", "static", "alias", "indirect", "generated", "masked", "masked-runtime", "")
NAME = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.:@\\-]{0,254}")
EARLY = ("disable", "stop")
LATE = ("unmask", "daemon-reload", "mask", "enable", "reset-failed", "start")
# These verbs change links in LINKS, which systemctl does not sync.
LINKING, LINKS = ("enable", "disable", "mask", "unmask"), "/etc/systemd/system"
LOG_LINES = 20
SETTLE_SECONDS = 0.3


@dataclass(frozen=True)
class Unit:
    """The state of a unit."""

    name: str
    load: str = "not-found"
    active: str = "unknown"
    enabled: str = "not-found"
    main_pid: int = 0
    started_at: str | None = None
    reload_needed: bool = False
    kind: str = ""
    changed_at: float | None = None

    @property
    def is_running(self) -> bool:
        return self.active in RUNNING

    def age(self) -> float | None:
        """The seconds since the unit was last started or reloaded."""
        return None if self.changed_at is None else time.clock_gettime(time.CLOCK_MONOTONIC) - self.changed_at

    def is_older_than(self, mtime_ns: int) -> bool:
        """Whether the unit was last started or reloaded before a file was changed."""
        age = self.age()
        return age is not None and (time.time() - age) * 1e9 < mtime_ns

    def info(self) -> dict[str, Any]:
        return {
            "active": self.active,
            "enabled": self.enabled,
            "main_pid": self.main_pid,
            "started_at": self.started_at,
        }


@dataclass(frozen=True)
class DesiredUnit:
    """The desired state of a unit. None leaves a property as it is."""

    name: str
    enabled: bool | None = None
    state: str | None = None
    masked: bool | None = None
    reads: tuple[str, ...] = ()


@dataclass(frozen=True)
class UnitPlan:
    """The systemctl calls, in order."""

    # Verb and units. Units are stopped before files change, while their unit files still exist.
    verbs: tuple[tuple[str, tuple[str, ...]], ...]
    # Units that have to become active.
    awaited: tuple[str, ...] = ()
    running: tuple[str, ...] = ()
    # Unit, and the file that it has to read again.
    stale: tuple[tuple[str, str], ...] = ()

    @property
    def changed(self) -> tuple[str, ...]:
        return tuple(sorted({name for _verb, names in self.verbs for name in names}))

    @property
    def early(self) -> UnitPlan:
        return UnitPlan(tuple(step for step in self.verbs if step[0] in EARLY))

    @property
    def late(self) -> UnitPlan:
        return UnitPlan(tuple(step for step in self.verbs if step[0] not in EARLY), self.awaited, stale=self.stale)

    def steps(self) -> list[str]:
        stale = [f"{name} is running with an outdated {path}" for name, path in self.stale]
        return [f"{verb} {' '.join(names)}".strip() for verb, names in self.verbs] + stale


def unit_name(name: str) -> str:
    """Add the suffix .service if there is none. Refuses names that systemctl would read as an option or a pattern."""
    if not NAME.fullmatch(name):
        raise InputError("Invalid systemd unit name", found=repr(name[:80]), next_step="Correct `units`")
    suffixes = ("service", "socket", "timer", "target", "mount", "path", "slice", "swap", "automount")
    return name if name.rpartition(".")[2] in suffixes else f"{name}.service"


def parse_show(text: str) -> dict[str, Unit]:
    """Parse `systemctl show` of several units. The result has each unit under all of its names."""
    units: dict[str, Unit] = {}
    for paragraph in text.split("\n\n"):
        pairs = dict(line.partition("=")[::2] for line in paragraph.strip().splitlines() if "=" in line)
        if not pairs.get("Id"):
            continue
        unit = Unit(
            name=pairs["Id"],
            load=pairs.get("LoadState", ""),
            active=pairs.get("ActiveState", ""),
            enabled=pairs.get("UnitFileState", "") if pairs.get("LoadState") != "not-found" else "not-found",
            main_pid=int(pairs.get("MainPID") or 0),
            started_at=pairs.get("ExecMainStartTimestamp") or None,
            reload_needed=pairs.get("NeedDaemonReload") == "yes",
            kind=pairs.get("Type", ""),
            # Time of the last start, stop or reload, in seconds of the monotonic clock.
            changed_at=int(pairs.get("StateChangeTimestampMonotonic") or 0) / 1e6 or None,
        )
        for name in {unit.name, *pairs.get("Names", "").split()}:
            units[name] = unit
    return units


def read_units(host: Host, names: list[str]) -> dict[str, Unit]:
    """Read units. Unknown ones have the state not-found."""
    full = [unit_name(name) for name in names]
    if not full:
        return {}
    answer = host.run(["systemctl", "show", f"--property={PROPERTIES}", "--", *full])
    units = parse_show(answer.out)
    return {name: units.get(name, Unit(name)) for name in full}


def stale_units(host: Host, units: list[DesiredUnit], current: dict[str, Unit], changing: set[str]) -> dict[str, str]:
    """Running units that have not read the newest content of a file yet, with the path of that file.

    This includes files that an earlier run has changed, if it was killed before the restart.
    """
    found = {}
    for desired in units:
        unit = current[desired.name]
        for path in desired.reads if unit.is_running else ():
            newer = next((file for file in _files(host, path, changing) if _is_newer(host, file, unit, changing)), "")
            if newer:
                found[desired.name] = newer
                break
    return found


def _files(host: Host, path: str, changing: set[str]) -> list[str]:
    """The path itself and, for a directory, the files in it now and after this run."""
    inside = {f"{path}/{name}" for name in host.names(path)} | {one for one in changing if one.startswith(f"{path}/")}
    return [*sorted(inside), path]


def _is_newer(host: Host, path: str, unit: Unit, changing: set[str]) -> bool:
    identity = host.identity(path)
    return path in changing or bool(identity and unit.is_older_than(identity[1]))


def plan_units(
    units: list[DesiredUnit],
    current: dict[str, Unit],
    *,
    reload: bool,
    expected: set[str],
    stale: Mapping[str, str] = MappingProxyType({}),
) -> UnitPlan:
    """Plan the systemctl calls. expected: units whose files are written by this run."""
    chosen: dict[str, list[str]] = {}
    awaited = []
    for desired in units:
        unit = current[desired.name]
        if unit.load == "not-found" and desired.name not in expected and not _is_off(desired):
            raise InputError(
                f"The systemd unit {desired.name} does not exist",
                where=desired.name,
                next_step="Install its package, or add its unit file to `files`",
            )
        for verb in _verbs(desired, unit):
            chosen.setdefault(verb, []).append(desired.name)
        if desired.state == "started" and unit.active not in RUNNING:
            awaited.append(desired.name)
    if reload or any(unit.reload_needed for unit in current.values()):
        chosen["daemon-reload"] = []
    verbs = tuple((verb, tuple(chosen[verb])) for verb in (*EARLY, *LATE) if verb in chosen)
    running = sorted(name for name, unit in current.items() if unit.is_running)
    return UnitPlan(verbs, tuple(awaited), tuple(running), tuple(sorted(stale.items())))


def _is_off(desired: DesiredUnit) -> bool:
    return (not desired.enabled and desired.state != "started") or desired.masked is True


def _verbs(desired: DesiredUnit, unit: Unit) -> list[str]:
    is_masked = unit.enabled in ("masked", "masked-runtime")
    verbs = {
        "unmask": desired.masked is False and is_masked,
        "mask": desired.masked is True and not is_masked,
        "enable": desired.enabled is True and unit.enabled not in ENABLED,
        "disable": desired.enabled is False and unit.enabled not in (*DISABLED, "not-found"),
        "stop": desired.state == "stopped" and unit.active not in ("inactive", "failed", "unknown"),
        "reset-failed": desired.state == "started" and unit.active == "failed",
        "start": desired.state == "started" and unit.active not in (*RUNNING, "activating"),
    }
    return [verb for verb, needed in verbs.items() if needed]


def apply_units(host: Host, plan: UnitPlan, timeout: float) -> None:
    """Run the systemctl calls, then wait until all started units are active and stay active."""
    deadline = time.monotonic() + scaled(timeout)
    for verb, names in plan.verbs:
        answer = host.run(["systemctl", verb, *(["--", *names] if names else [])], timeout=timeout)
        if answer.code:
            raise _failure(host, f"systemctl {verb} failed", list(names), answer.text)
        if verb in LINKING:
            sync_trees(host.real(LINKS))
    if plan.awaited:
        wait_active(host, list(plan.awaited), deadline)


def wait_active(host: Host, names: list[str], deadline: float) -> None:
    """Wait until all units are active and stay active briefly, since a simple service is active before it crashes."""
    settled = False

    def pause() -> float:
        return SETTLE_SECONDS if settled else 0.1

    for _attempt in polling.attempts_until(deadline, pause):
        units = read_units(host, names)
        bad = [name for name, unit in units.items() if unit.active not in RUNNING]
        if not bad and (settled or all(unit.kind in ("notify", "oneshot", "") for unit in units.values())):
            return
        if any(units[name].active == "failed" for name in bad):
            break
        settled = not bad
    raise _failure(host, "A service did not become active", bad or names, "")


def _failure(host: Host, what: str, names: list[str], output: str) -> CommandError:
    units = read_units(host, names) if names else {}
    bad = [name for name, unit in units.items() if unit.active not in RUNNING] or names
    log = ""
    for name in bad[:3]:
        log += host.journal(name, LOG_LINES)
    states = ", ".join(f"{name} is {units[name].active}" for name in bad if name in units)
    found = "; ".join(
        part for part in (states, output, f"its log ends with:\n{log.strip()}" if log.strip() else "") if part
    )
    first = bad[0] if bad else "UNIT"
    return CommandError(
        what,
        where=", ".join(bad),
        found=found,
        next_step=NextStep("Check ", Shell(f"journalctl -u {first}"), " on the host"),
    )
