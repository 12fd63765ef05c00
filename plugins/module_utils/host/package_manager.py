# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Install distribution packages, waiting while another process holds the package manager's lock."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence

from ..common import polling
from ..common.next_steps import OR, THEN_RERUN, Manual, NextStep, Shell, Wait
from ..errors import CommandError
from .host import Host, Result

# On a new machine, the first automatic upgrade often holds the lock for several minutes.
LOCK_SECONDS, LOCK_PAUSE = 900.0, 5.0
# Messages of apt-get, dpkg and dnf while another process, such as unattended-upgrades, holds the lock.
BUSY_MESSAGES = (
    "Could not get lock",
    "is another process using it",
    "locked by another process",
    "Waiting for process",
)
WAIT_STEP = NextStep(Wait("the process that holds the lock has finished"), ", ", THEN_RERUN)
REFRESH_SECONDS, INSTALL_SECONDS = 300.0, 900.0
# How much of each stream an error message quotes.
LINES, CHARACTERS = 12, 1500
# On Ubuntu, needrestart would restart every outdated service, on all hosts at once and without a drain.
ENVIRONMENT = ("DEBIAN_FRONTEND=noninteractive", "NEEDRESTART_SUSPEND=1")
INSTALL = {
    "apt": ("apt-get", "install", "--yes", "-o", "Dpkg::Options::=--force-confold"),
    "dnf": ("dnf", "--assumeyes", "install"),
}
# Options to install only the packages and their hard dependencies.
WITHOUT_RECOMMENDED = {"apt": ("--no-install-recommends",), "dnf": ("--setopt=install_weak_deps=False",)}
# Commands that enable a required non-default repository, by package manager and package.
MORE_REPOSITORIES = {("dnf", "rclone"): "dnf install --assumeyes epel-release"}

Sleep = Callable[[float], None]


def run_unlocked(host: Host, command: Sequence[str], seconds: float, sleep: Sleep = time.sleep) -> Result:
    """Run a package manager command, retrying for up to LOCK_SECONDS while another process holds the lock."""
    argv = ["env", *ENVIRONMENT, *command]
    for _attempt in polling.attempts_with_pauses([LOCK_PAUSE] * int(LOCK_SECONDS / LOCK_PAUSE), sleep):
        answer = host.run(argv, timeout=seconds)
        if not is_locked(answer):
            break
    return answer


def is_locked(answer: Result) -> bool:
    """Whether the command has failed because another process holds the lock."""
    return bool(answer.code) and any(words in answer.text for words in BUSY_MESSAGES)


def last_lines(answer: Result) -> str:
    """The end of each stream on one line, so that progress on stdout cannot push out the error on stderr."""
    return " / ".join(filter(None, (_end_of(answer.err), _end_of(answer.out))))


def _end_of(stream: str) -> str:
    lines = [line.strip() for line in stream.splitlines() if line.strip()]
    return " / ".join(lines[-LINES:])[-CHARACTERS:]


def refresh_lists(host: Host, manager: str, sleep: Sleep = time.sleep) -> Result:
    """Update the package index, which is empty or stale on fresh machines. dnf does this automatically."""
    if manager != "apt":
        return Result(0, "", "")
    return run_unlocked(host, ("apt-get", "update"), REFRESH_SECONDS, sleep)


def install_from_distribution(
    host: Host, manager: str, names: Sequence[str], sleep: Sleep = time.sleep, *, recommended: bool = True
) -> str:
    """Install the packages. Returns a warning if a repository is unreachable, otherwise "".

    An unreachable repository is not an error as long as another one provides the packages.
    """
    refreshed = refresh_lists(host, manager, sleep)
    options = () if recommended else WITHOUT_RECOMMENDED[manager]
    answer = run_unlocked(host, [*INSTALL[manager], *options, *names], INSTALL_SECONDS, sleep)
    unread = f"apt-get update failed: {last_lines(refreshed)}" if refreshed.code else ""
    if answer.code:
        found = f"exit status {answer.code}: {last_lines(answer)}"
        raise CommandError(
            f"Cannot install the distribution packages {', '.join(names)}",
            where="/etc/apt/sources.list, /etc/apt/sources.list.d" if manager == "apt" else "/etc/yum.repos.d",
            found="; ".join(filter(None, (found, unread))),
            next_step=WAIT_STEP if is_locked(answer) else _next_step(manager, names),
        )
    return unread


def _next_step(manager: str, names: Sequence[str]) -> str:
    repositories = [MORE_REPOSITORIES[manager, name] for name in names if (manager, name) in MORE_REPOSITORIES]
    refresh = ["apt-get update"] if manager == "apt" else []
    command = " && ".join([*repositories, *refresh, f"{' '.join(INSTALL[manager][:3])} {' '.join(names)}"])
    step = f"Fix the host's package repositories so that this command succeeds on it: {command}"
    if not any(name.startswith("kernel-") for name in names):
        return step
    # Rocky and Alma keep only the packages of their current minor release.
    upgrade = Shell("dnf upgrade --assumeyes kernel-core && dnf install --assumeyes kernel-modules-extra")
    older = ". If they no longer have this kernel's modules, run "
    return NextStep(step, OR, older, upgrade, " and ", Manual("reboot the host"), ", ", THEN_RERUN)
