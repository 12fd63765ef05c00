# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Start a node's container again after the node has rebooted itself, as a machine's firmware would.

`python3 firmware.py CONTAINER...` leaves one background process per container, which exits when the container stops for
any other reason. podman's restart policies would also undo a power-off. This file imports nothing from the lab.
"""

from __future__ import annotations

import os
import select
import socket
import subprocess
import sys
import time
from collections.abc import Callable

# In a PID namespace, reboot(2) kills PID 1 with SIGHUP. Without CAP_SYS_BOOT, systemd exits with 133 instead.
REBOOTED = {"129", "133"}
START_TRIES = 5


def podman(*words: str) -> str:
    """The output of a podman command, or "" if it fails."""
    done = subprocess.run(["podman", *words], capture_output=True, text=True, check=False)
    return "" if done.returncode else done.stdout.strip()


def wait_for_exit(pid: int) -> bool:
    """Returns False at once if another process is already waiting for this one."""
    with socket.socket(socket.AF_UNIX) as claim:
        try:
            claim.bind(f"\0quorum-lab-firmware-{pid}")
            process = os.pidfd_open(pid)
        except OSError:
            return False
        select.select([process], [], [])
        os.close(process)
    return True


def watch(container: str, call: Callable[..., str] = podman, wait: Callable[[int], bool] = wait_for_exit) -> None:
    while True:
        # The name may belong to a new container by the time this one has stopped.
        container, _space, pid = call("inspect", "--format", "{{.Id}} {{.State.Pid}}", container).partition(" ")
        if pid in {"", "0"} or not wait(int(pid)) or call("wait", container) not in REBOOTED:
            return
        for _try in range(START_TRIES):
            if call("start", container):
                break
            time.sleep(1)


def main() -> None:
    for container in sys.argv[1:]:
        if os.fork() == 0:
            os.setsid()
            os.chdir("/")
            nothing = os.open(os.devnull, os.O_RDWR)
            for descriptor in (0, 1, 2):
                os.dup2(nothing, descriptor)
            watch(container)
            return


if __name__ == "__main__":
    main()
