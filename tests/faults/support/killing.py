# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Kills a playbook run at a given point in its output. Anything it started on a host keeps running there."""

from __future__ import annotations

import os
import re
import signal
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass

from lab.settings import CHECKOUT
from tests.e2e.support import PLAYBOOK, Site, save_run


@dataclass(frozen=True)
class Point:
    """Where the run is killed: this many seconds after the nth matching line, or after its start when nth is 0."""

    name: str
    line: str
    seconds: float = 0.0
    nth: int = 1


@dataclass(frozen=True)
class KilledRun:
    """A killed run. `reached` is False if it finished before the kill point."""

    reached: bool
    text: str
    status: int = 0


def kill_at(site: Site, playbook: str, point: Point, *arguments: str, **environment: str) -> KilledRun:
    """Start the playbook and kill its process group at the point."""
    env = {**os.environ, "PYTHONUNBUFFERED": "1", "ANSIBLE_NOCOLOR": "1", "ANSIBLE_STDOUT_CALLBACK": "default"}
    env |= environment
    version = ["-e", f"kube_version={site.version}"] if site.version else []
    argv = [str(PLAYBOOK), playbook, "-i", str(site.inventory), *version, *arguments]
    with tempfile.TemporaryDirectory() as sockets:
        env["ANSIBLE_SSH_CONTROL_PATH_DIR"] = sockets
        process = subprocess.Popen(
            argv, cwd=CHECKOUT, env=env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            encoding="utf-8", start_new_session=True,
        )  # fmt: skip
        timer = threading.Timer(point.seconds, os.killpg, (process.pid, signal.SIGKILL))
        left, lines = point.nth, []
        if not left:
            timer.start()
        assert process.stdout is not None
        for line in process.stdout:
            lines.append(line)
            if left and re.match(point.line, line):
                left -= 1
                if not left:
                    timer.start()
        process.wait()
        timer.cancel()
    save_run(argv, "".join(lines))
    return KilledRun(process.returncode == -signal.SIGKILL, "".join(lines), process.returncode)


def kill_when(site: Site, playbook: str, reached: Callable[[], bool]) -> KilledRun:
    """Start the playbook and kill its process group once `reached` is true. This can stop it inside a task."""
    argv = [str(PLAYBOOK), playbook, "-i", str(site.inventory), "-e", f"kube_version={site.version}"]
    with tempfile.TemporaryDirectory() as sockets, tempfile.TemporaryFile("w+", encoding="utf-8") as log:
        env = {**os.environ, "PYTHONUNBUFFERED": "1", "ANSIBLE_NOCOLOR": "1", "ANSIBLE_SSH_CONTROL_PATH_DIR": sockets}
        if site.programs:
            env["PATH"] = f"{site.programs}:{env['PATH']}"
        process = subprocess.Popen(
            argv, cwd=CHECKOUT, env=env, stdin=subprocess.DEVNULL, stdout=log, stderr=subprocess.STDOUT,
            start_new_session=True,
        )  # fmt: skip
        try:
            while process.poll() is None and not reached():
                time.sleep(1)
        finally:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
        log.seek(0)
        text = log.read()
    save_run(argv, text)
    return KilledRun(process.returncode == -signal.SIGKILL, text)
