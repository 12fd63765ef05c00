# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides which lines the progress callback prints, and when. The clock and the output are passed in."""

from __future__ import annotations

import textwrap
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from enum import Enum

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.report_rows import counted
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.text_tables import natural, without_host
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.progress import text

# Every playbook begins with a play of this phase, which only validates options and repeats for each import.
SILENT_PHASE = "Start"
PHASE_WIDTH = 19
INDENT = " " * 8
# A rescue task often quotes the error that it handles. Shorter messages could match by coincidence.
SHORTEST_QUOTE = 40
LONGEST_SKIP_SECONDS = 3
UNREACHABLE_NEXT = "Next: Check that the host is up and that you can log in to it over SSH"


class Kind(Enum):
    """The type of a line. It selects the color."""

    PHASE = "phase"
    HEARTBEAT = "heartbeat"
    INFO = "info"
    CHANGED = "changed"
    PASSED = "passed"
    FAILED = "failed"
    UNREACHABLE = "unreachable"
    TOLERATED = "tolerated"


HEADINGS = {
    Kind.INFO: "",
    Kind.FAILED: "FAILED: ",
    Kind.UNREACHABLE: "UNREACHABLE: ",
    Kind.TOLERATED: "Unreachable, continuing: ",
}


@dataclass(frozen=True)
class Notice:
    """Something to say about one task on one host. `host` is empty if the task ran once for the whole play."""

    kind: Kind
    task: str
    host: str
    message: str = ""
    address: str = ""


@dataclass(frozen=True)
class PlayLine:
    """What a play's line says. `position` is empty unless the play runs in batches."""

    phase: str
    action: str
    batch: Sequence[str]
    position: str
    started: float


@dataclass
class RunningTask:
    """The task that a host is running. `host` is empty if the task runs elsewhere, once for the whole play."""

    name: str
    host: str
    started: float
    interactive: bool
    attempt: int = 1


class Reporter:
    """Turns the events of a run into lines. It only ever appends, so a terminal and a CI log show the same text.

    This class is not thread-safe.
    """

    def __init__(self, write: Callable[[str, Kind], None], now: Callable[[], float]) -> None:
        self.check_mode = False
        self._write = write
        self._now = now
        self._started = self._last_line = now()
        self._phase = ""
        self._phase_hosts: set[str] = set()
        self._unannounced: PlayLine | None = None
        self._has_worked = False
        self._serial_play = ""
        self._serial_done: set[str] = set()
        self._hosts: set[str] = set()
        self._running: dict[str, RunningTask] = {}
        self._pending: list[Notice] = []
        self._shown_errors: list[str] = []
        self._first_reports: dict[str, Notice] = {}
        self._blamed: set[str] = set()
        self._tolerated: set[str] = set()

    def play_started(self, name: str, batch: Sequence[str], total: int, *, has_work: bool = True) -> None:
        """Announce a play, or one batch of its `total` hosts.

        If it is not yet known to have work, the line waits for `work_started`. An empty batch is the controller.
        """
        phase, _bar, action = (part.strip() for part in name.partition("|"))
        if phase == SILENT_PHASE:
            return
        self._hosts.update(batch)
        position = self._position(name, batch, total) if len(batch) < total else ""
        self._unannounced = PlayLine(phase, action, batch, position, self._now())
        if has_work:
            self.work_started()

    def work_started(self) -> None:
        """Print the current play's line, unless it has been printed or the previous phase line covers it."""
        play, self._unannounced = self._unannounced, None
        if play is None:
            return
        self._has_worked = True
        if play.position:
            # The next play gets a line too. Otherwise it would look like more work on the last batch.
            self._phase = ""
        elif play.phase == self._phase and self._phase_hosts.issuperset(play.batch):
            return
        else:
            self._phase, self._phase_hosts, self._serial_play = play.phase, set(play.batch), ""
        title = f"{play.phase:<{PHASE_WIDTH}} {play.action}" if play.action else play.phase
        details = "; ".join(filter(None, (text.some_hosts(play.batch), play.position)))
        self._line(f"{title} ({details})" if details else title, Kind.PHASE, at=play.started)

    def announce_slow_play(self) -> None:
        """A skipped task ends at once, so one that is still running is doing work."""
        if any(self._now() - task.started >= LONGEST_SKIP_SECONDS for task in self._running.values()):
            self.work_started()

    def play_ended(self) -> None:
        """Print the notices that are still held back. A play that has done no work gets no line."""
        self._unannounced = None
        self._running.clear()
        self.flush()

    def _position(self, name: str, batch: Sequence[str], total: int) -> str:
        """Count a batch of a serial play, and return its position, as in "3-4 of 10"."""
        if name != self._serial_play or self._serial_done.intersection(batch):
            self._serial_play, self._serial_done = name, set()
        first = len(self._serial_done) + 1
        self._serial_done.update(batch)
        numbers = str(first) if len(batch) == 1 else f"{first}-{len(self._serial_done)}"
        return f"{numbers} of {total}"

    def task_started(self, host: str, name: str, *, anonymous: bool = False, interactive: bool = False) -> None:
        """Record what a host is doing, for the heartbeat."""
        self._running[host] = RunningTask(name, "" if anonymous else host, self._now(), interactive)

    def task_retried(self, host: str) -> None:
        """Count an attempt of a task that polls with `until`."""
        if host in self._running:
            self._running[host].attempt += 1

    def task_ended(self, host: str) -> None:
        """Record that a host is idle."""
        self._running.pop(host, None)

    def add(self, notice: Notice) -> None:
        """Hold a notice back until the other hosts have finished the task, so that it is printed only once."""
        if notice.kind is Kind.TOLERATED:
            if notice.host in self._tolerated:
                return
            self._tolerated.add(notice.host)
        elif notice.kind is Kind.FAILED:
            self._blamed.add(notice.host.partition(" ")[0])
        self._pending.append(notice)

    def flush(self, *, everything: bool = False) -> None:
        """Print the notices of the tasks that no host is running any longer, or all notices."""
        if not self._pending:
            return
        busy = set() if everything else {task.name for task in self._running.values()}
        ready = [notice for notice in self._pending if notice.task not in busy]
        self._pending = [notice for notice in self._pending if notice.task in busy]
        for message, notices in _grouped(ready):
            self._print_group(message, notices)

    def heartbeat(self, interval: float) -> None:
        """Say what the run is waiting for, if nothing has been printed for `interval` seconds."""
        tasks = list(self._running.values())
        if self._now() - self._last_line < interval or any(task.interactive for task in tasks):
            return
        # One slow host must not hide the errors of the others.
        self.flush(everything=True)
        if not tasks:
            return
        self.work_started()
        oldest = min(tasks, key=lambda task: task.started)
        hosts = text.some_hosts(task.host for task in tasks if task.name == oldest.name and task.host)
        details = [hosts, f"running for {text.clock(self._now() - oldest.started)}"]
        if oldest.attempt > 1:
            details.append(f"attempt {oldest.attempt}")
        if others := text.some_hosts(task.host for task in tasks if task.name != oldest.name and task.host):
            details.append(f"other tasks on {others}")
        self._line(f"  ... {oldest.name} ({'; '.join(filter(None, details))})", Kind.HEARTBEAT)

    def run_ended(self, counts: Mapping[str, Mapping[str, int]]) -> None:
        """Print the summary. `counts` holds Ansible's statistics for each host."""
        self.play_ended()
        changed, failed, unreachable, rescued = (
            {host for host, row in counts.items() if row.get(key)}
            for key in ("changed", "failures", "unreachable", "rescued")
        )
        groups = {
            "errors on": failed & self._blamed,
            "handled errors on": (rescued - failed) & self._blamed,
            "could not reach": unreachable,
            "would change" if self.check_mode else "changed": changed,
        }
        parts = [f"{label} {text.some_hosts(hosts)}" for label, hosts in groups.items() if hosts]
        # A task that fails halfway may have changed something without reporting it.
        if not (changed or failed or rescued):
            parts.append("no changes")
        mode = " (check mode)" if self.check_mode else ""
        if failed or unreachable:
            self._line(f"Failed{mode}: {'; '.join(parts) or 'see the error above'}", Kind.FAILED)
        elif self._hosts or self._has_worked:
            if self._hosts:
                parts.insert(0, counted(len(self._hosts), "host"))
            self._line(f"Finished{mode}: {'; '.join(parts)}", Kind.CHANGED if changed else Kind.PASSED)
        else:
            self._line(f"Finished{mode}: no hosts matched, so nothing was done", Kind.TOLERATED)

    def _print_group(self, message: str, notices: Sequence[Notice]) -> None:
        kind, task = notices[0].kind, notices[0].task
        is_error = kind in (Kind.FAILED, Kind.UNREACHABLE)
        hosts = (text.all_hosts if is_error else text.some_hosts)(notice.host for notice in notices if notice.host)
        heading = HEADINGS.get(kind, "Would change: " if self.check_mode else "Changed: ")
        self._line(f"  {heading}{task}" + (f" ({hosts})" if hosts else ""), kind)
        if is_error:
            message = self._without_repetition(message, notices)
        if message:
            self._write(textwrap.indent(text.printable(message), INDENT), kind)

    def _without_repetition(self, message: str, notices: Sequence[Notice]) -> str:
        """Refer to an error that has already been printed instead of printing it again."""
        first = notices[0]
        pattern = without_host(first.message, (first.host, first.address))
        if earlier := self._first_reports.get(message) or self._first_reports.get(pattern):
            return f"Same error as on {earlier.host} above." if earlier.host else "Same error as above."
        shortened = message
        for shown in self._shown_errors:
            if len(shown) >= SHORTEST_QUOTE:
                shortened = shortened.replace(shown, "(the error above)")
        self._shown_errors.append(message)
        self._first_reports |= {message: first, pattern: first}
        needs_step = first.kind is Kind.UNREACHABLE and "\nNext: " not in message
        return f"{shortened}\n{UNREACHABLE_NEXT}" if needs_step else shortened

    def _line(self, line: str, kind: Kind, at: float | None = None) -> None:
        self._last_line = self._now()
        elapsed = (self._last_line if at is None else at) - self._started
        self._write(f"{text.clock(elapsed):>5} {text.printable(line)}", kind)


def _grouped(notices: Iterable[Notice]) -> list[tuple[str, list[Notice]]]:
    """Group identical notices, and then errors that differ only in the host's own name or address."""
    identical: dict[tuple[Kind, str, str], list[Notice]] = {}
    for notice in notices:
        identical.setdefault((notice.kind, notice.task, notice.message), []).append(notice)
    similar: dict[tuple[Kind, str, str], list[Notice]] = {}
    for (kind, task, message), group in identical.items():
        pattern = message
        if len(group) == 1 and kind is not Kind.INFO:
            pattern = without_host(message, (group[0].host, group[0].address))
        similar.setdefault((kind, task, pattern), []).extend(group)
    return [(_shared_message(group), group) for group in similar.values()]


def _shared_message(group: Sequence[Notice]) -> str:
    if len({notice.message for notice in group}) == 1:
        return group[0].message
    first = min(group, key=lambda notice: natural(notice.host))
    return f"On {first.host}, and likewise on the other hosts:\n{first.message}"
