# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A stdout callback that prints one line per phase, a heartbeat, and each error once."""

from __future__ import annotations

DOCUMENTATION = r"""
name: progress
type: stdout
short_description: Print one line per phase, a heartbeat during long waits, and each error once
version_added: 0.3.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Prints a line when a phase starts, with the time since the start of the run and the hosts involved. The phase is
    the part of a play's name before C(|). Consecutive plays of one phase share a line, each batch of a rolling
    operation gets its own, and plays without hosts or whose tasks are all skipped print nothing.
  - During long waits, prints which task is running, on which hosts, and for how long.
  - Prints plans, reports, warnings and the output of M(ansible.builtin.debug) in full.
  - Prints an error once, with all hosts that reported it and its next step. Errors that a task ignores are not shown.
  - With C(--check) or C(--diff), also lists the tasks that report a change.
  - With C(-v), prints exactly what P(ansible.builtin.default#callback) prints. The options inherited from that
    callback apply only then.
extends_documentation_fragment:
  - ansible.builtin.default_callback
  - ansible.builtin.result_format_callback
options:
  heartbeat:
    description: Seconds without output after which the running task is shown. V(0) disables the heartbeat.
    type: float
    default: 20
    env:
      - name: ANSIBLE_PROGRESS_HEARTBEAT
    ini:
      - section: callback_progress
        key: heartbeat
requirements:
  - set as the stdout callback (C(stdout_callback = quorum.kubeadm.progress))
notes:
  - The output is meant for people and may change between releases. Scripts should use the exit status and the JSON
    reports, or set C(ANSIBLE_STDOUT_CALLBACK=default).
"""

EXAMPLES = r"""
# ansible.cfg:
# [defaults]
# stdout_callback = quorum.kubeadm.progress
#
# For one run:
# ANSIBLE_STDOUT_CALLBACK=quorum.kubeadm.progress ansible-playbook quorum.kubeadm.site -i INVENTORY
"""

import atexit
import functools
import os
import sys
import threading
import time
from collections import Counter
from collections.abc import Callable
from typing import Any

from ansible import constants
from ansible.plugins.callback.default import CallbackModule as DefaultCallback
from ansible.release import __version__ as ansible_version
from ansible.utils.display import Display

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.progress import text
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.progress.reporter import Kind, Notice, Reporter

# Older releases have no public result API. Their users must still see the task that tells them to upgrade.
SUPPORTED = tuple(map(int, ansible_version.split(".")[:2])) >= (2, 19)
COLOR_SETTINGS = {
    Kind.CHANGED: "COLOR_CHANGED",
    Kind.PASSED: "COLOR_OK",
    Kind.FAILED: "COLOR_ERROR",
    Kind.UNREACHABLE: "COLOR_UNREACHABLE",
    Kind.TOLERATED: "COLOR_WARN",
    Kind.HEARTBEAT: "COLOR_SKIP",
}

# These only decide which tasks run where.
SCHEDULING = ("add_host", "group_by", "include_role", "include_tasks", "include_vars", "validate_argument_spec")

display = Display()


def event(method: Callable[..., None]) -> Callable[..., None]:
    """Handle an event under the callback's lock. With -v, pass it to the default callback instead."""

    @functools.wraps(method)
    def dispatch(self: CallbackModule, *args: Any, **kwargs: Any) -> None:
        if display.verbosity or not SUPPORTED:
            getattr(DefaultCallback, method.__name__)(self, *args, **kwargs)
        else:
            with self.lock:
                method(self, *args, **kwargs)

    return dispatch


def write(lines: str, kind: Kind) -> None:
    """Print and flush. Display does not flush, so a CI log would get the heartbeat only after the wait."""
    setting = COLOR_SETTINGS.get(kind)
    try:
        display.display(lines, color=getattr(constants, setting) if setting else None)
        sys.stdout.flush()
    except BrokenPipeError:
        discard_output()


def discard_output() -> None:
    """Let the run finish after the pipe's reader has exited. A failed write would hang Ansible, with the lock held."""
    shared = [sys.stderr] if os.path.sameopenfile(sys.stdout.fileno(), sys.stderr.fileno()) else []
    with open(os.devnull, "wb") as null:
        for stream in (sys.stdout, *shared):
            os.dup2(null.fileno(), stream.fileno())


def task_title(task: Any) -> str:
    """The task's name without its `component |` prefix."""
    name = str(task.name or task.action)
    return name.partition(" | ")[2] or name


def is_builtin(task: Any, action: str) -> bool:
    """Whether the task calls this action of ansible-core."""
    return task.action in (action, f"ansible.builtin.{action}", f"ansible.legacy.{action}")


def is_work(task: Any) -> bool:
    return not any(is_builtin(task, action) for action in SCHEDULING)


def may_be_skipped(task: Any) -> bool:
    """Ansible reports a task's start before it evaluates the condition or the loop."""
    return bool(task.when) or task.loop is not None


def notice_for(kind: Kind, result: Any, message: str = "") -> Notice:
    """Attribute a result to the host that the operator should look at."""
    task, host = result.task, result.host.get_name()
    unreachable = kind in (Kind.UNREACHABLE, Kind.TOLERATED)
    if task.delegate_to and task.delegate_to != host and not task.loop:
        host = str(task.delegate_to) if unreachable or task.run_once else f"{host} via {task.delegate_to}"
    elif task.run_once and not unreachable:
        # Plans and reports run on whichever host comes first, and that host is not at fault.
        host = ""
    return Notice(kind, task_title(task), host, message, str(result.host.vars.get("ansible_host", "")))


class CallbackModule(DefaultCallback):
    """Translates Ansible's events for the Reporter, and runs the heartbeat thread.

    The thread is safe next to Ansible's forks: workers never call a callback, so they never need `lock`, and Ansible
    holds Display's own lock while it forks.
    """

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "stdout"
    CALLBACK_NAME = "quorum.kubeadm.progress"

    def __init__(self) -> None:
        super().__init__()
        self.lock = threading.RLock()
        self._reporter = Reporter(write, time.monotonic)
        self._new_play: Any = None
        self._list_changes = False
        # By host: the changes that tasks with `check_mode: true` predicted in a real run. Ansible counts them as made.
        self._predicted: Counter[str] = Counter()
        self._stopped = threading.Event()

    @event
    def v2_playbook_on_start(self, _playbook: Any) -> None:
        self._reporter = Reporter(write, time.monotonic)
        self._predicted.clear()
        self._stopped = threading.Event()
        # After Ctrl-C or a fatal error there is no final event, but errors that were held back must still be printed.
        atexit.register(self._stop)
        if (interval := self.get_option("heartbeat")) > 0:
            threading.Thread(target=self._beat, args=(interval, self._stopped), name="heartbeat", daemon=True).start()

    @event
    def v2_playbook_on_play_start(self, play: Any) -> None:
        self._reporter.play_ended()
        # The play is handed to the reporter by its first task, so a play without hosts prints nothing.
        self._new_play = play

    @event
    def v2_playbook_on_vars_prompt(self, *_args: Any, **_kwargs: Any) -> None:
        self._reporter.play_ended()

    @event
    def v2_runner_on_start(self, host: Any, task: Any) -> None:
        if self._new_play is not None:
            self._start_play(self._new_play)
            self._new_play = None
        if is_work(task) and not may_be_skipped(task):
            self._reporter.work_started()
        self._reporter.task_started(
            host.get_name(),
            task_title(task),
            anonymous=bool(task.run_once and task.delegate_to),
            interactive=is_builtin(task, "pause"),
        )

    @event
    def v2_playbook_on_task_start(self, *_args: Any, **_kwargs: Any) -> None:
        self._reporter.flush()

    @event
    def v2_playbook_on_handler_task_start(self, _task: Any) -> None:
        self._reporter.flush()

    @event
    def v2_runner_retry(self, result: Any) -> None:
        self._reporter.task_retried(result.host.get_name())

    @event
    def v2_runner_on_ok(self, result: Any) -> None:
        if is_work(result.task):
            self._reporter.work_started()
        self._task_ended(result)
        if is_builtin(result.task, "debug") and (message := text.debug_message(result.result)):
            self._reporter.add(notice_for(Kind.INFO, result, message))
        elif result.task.check_mode is True and not self._reporter.check_mode:
            self._predicted[result.host.get_name()] += result.is_changed()
        elif self._list_changes and result.is_changed() and not is_builtin(result.task, "group_by"):
            self._reporter.add(notice_for(Kind.CHANGED, result))

    @event
    def v2_runner_on_skipped(self, result: Any) -> None:
        self._task_ended(result)

    @event
    def v2_runner_on_failed(self, result: Any, ignore_errors: bool = False) -> None:
        self._reporter.work_started()
        if not ignore_errors:
            self._reporter.add(notice_for(Kind.FAILED, result, text.error_message(result.result)))
        self._task_ended(result)

    @event
    def v2_runner_on_unreachable(self, result: Any) -> None:
        self._reporter.work_started()
        self._task_ended(result)
        problem = text.login_problem(result.result)
        if result.task.ignore_unreachable:
            self._reporter.add(notice_for(Kind.TOLERATED, result, problem))
        else:
            self._reporter.add(notice_for(Kind.UNREACHABLE, result, problem or text.error_message(result.result)))

    @event
    def v2_on_file_diff(self, result: Any) -> None:
        if result.result.get("diff") and result.is_changed():
            self._reporter.work_started()
            super().v2_on_file_diff(result)
            # A diff does not name its host, so this line follows it immediately.
            write(f"{result.host.get_name()}: end of diff", Kind.CHANGED)

    @event
    def v2_playbook_on_stats(self, stats: Any) -> None:
        self._stopped.set()
        atexit.unregister(self._stop)
        counts = {host: stats.summarize(host) for host in stats.processed}
        for host, row in counts.items():
            row["changed"] -= self._predicted[host]
        self._reporter.run_ended(counts)

    # The default callback prints a line for each of the following events. Loops are reported by their final result.

    @event
    def v2_playbook_on_no_hosts_matched(self) -> None: ...

    @event
    def v2_playbook_on_no_hosts_remaining(self) -> None: ...

    @event
    def v2_playbook_on_include(self, _included_file: Any) -> None: ...

    @event
    def v2_runner_item_on_ok(self, result: Any) -> None:
        show_warnings(result)

    @event
    def v2_runner_item_on_failed(self, result: Any) -> None:
        show_warnings(result)

    @event
    def v2_runner_item_on_skipped(self, _result: Any) -> None: ...

    @event
    def v2_runner_on_async_poll(self, _result: Any) -> None: ...

    @event
    def v2_runner_on_async_ok(self, _result: Any) -> None: ...

    @event
    def v2_runner_on_async_failed(self, _result: Any) -> None: ...

    def _start_play(self, play: Any) -> None:
        variables = play.get_variable_manager().get_vars(play=play)
        batch = variables["ansible_play_batch"]
        total = len(variables["ansible_play_hosts_all"]) if play.serial else len(batch)
        self._reporter.check_mode = bool(variables["ansible_check_mode"]) or play.check_mode is True
        self._list_changes = bool(variables["ansible_check_mode"] or variables["ansible_diff_mode"])
        self._reporter.play_started(play.get_name(), batch, total, has_work=False)

    def _task_ended(self, result: Any) -> None:
        self._reporter.task_ended(result.host.get_name())
        show_warnings(result)

    def _beat(self, interval: float, stopped: threading.Event) -> None:
        while not stopped.wait(min(interval / 4, 1)):
            with self.lock:
                if not stopped.is_set():
                    self._reporter.announce_slow_play()
                    self._reporter.heartbeat(interval)

    def _stop(self) -> None:
        with self.lock:
            self._stopped.set()
            self._reporter.play_ended()


def show_warnings(result: Any) -> None:
    """Print a result's warnings and deprecations. Display prints each distinct text only once."""
    # Reading `result.result` copies the whole result, which adds up over a thousand hosts.
    if not (result.warnings or result.deprecations):
        return
    for warning in result.result.get("warnings") or ():
        display.warning(str(warning))
    for deprecation in result.result.get("deprecations") or ():
        details = {key: deprecation[key] for key in ("version", "date", "collection_name") if deprecation.get(key)}
        message = deprecation["msg"]
        display.deprecated(message, **details)  # pylint: disable=ansible-deprecated-no-version # - it is in `details`
