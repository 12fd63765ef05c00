# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A real containerd with its CRI plugin, running in private directories."""

from __future__ import annotations

import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from tests.integration.servers import END_WITH_PARENT, program

CONFIG = """version = 3
root = "{0}/root"
state = "{0}/state"
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.nri.v1.nri"]
[grpc]
address = "{0}/sock"
[ttrpc]
address = "{0}/ttrpc"
"""
SECONDS = 30


@dataclass
class Daemon:
    """A running containerd. `ctr` is an executable that talks to it."""

    ctr: Path

    def run(self, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [str(self.ctr), "-n", "k8s.io", *words], check=False, capture_output=True, text=True, timeout=60
        )

    def must(self, *words: str) -> str:
        done = self.run(*words)
        assert done.returncode == 0, done.stderr
        return done.stdout


@contextmanager
def running_containerd(place: Path) -> Iterator[Daemon]:
    (place / "config.toml").write_text(CONFIG.format(place))
    ctr = place / "ctr"
    ctr.write_text(f'#!/bin/sh\nexec {program("containerd", "ctr")} --address {place}/sock "$@"\n')
    ctr.chmod(0o755)
    argv = [*END_WITH_PARENT, str(program("containerd", "containerd")), "--config", str(place / "config.toml")]
    with (place / "log").open("wb") as log:
        process = subprocess.Popen(argv, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    made = Daemon(ctr)
    try:
        deadline = time.monotonic() + SECONDS
        while made.run("version").returncode:
            assert process.poll() is None, (place / "log").read_text()[-2000:]
            assert time.monotonic() < deadline, (place / "log").read_text()[-2000:]
            time.sleep(0.1)
        yield made
    finally:
        process.terminate()
        process.wait(SECONDS)
