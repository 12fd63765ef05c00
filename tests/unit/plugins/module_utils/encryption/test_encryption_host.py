# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The configuration that an API server has loaded, read through its process."""

from __future__ import annotations

import os
import subprocess
import sys
import time
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption import host as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption.config import new_configuration
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.processes import read_process
from tests.unit.doubles.processes import run_container, run_namesakes, stat_line, write

CONFIG = "/etc/encryption/config.yaml"
SEEN = f"proc/7/root{CONFIG}"


@pytest.fixture
def host(tmp_path: Path) -> Host:
    """Simulate an API server with PID 7 that has just started and sees this configuration."""
    made = Host(str(tmp_path))
    seen = tmp_path / SEEN
    seen.parent.mkdir(parents=True)
    seen.write_text(new_configuration(os.urandom))
    ticks = int(time.clock_gettime(time.CLOCK_BOOTTIME) * os.sysconf("SC_CLK_TCK"))
    run_namesakes(made, "kube-apiserver")
    run_container(made, 7, "kube-apiserver")
    write(made, "/proc/7/stat", stat_line(7, "a ) b", ticks=ticks))
    return made


def test_the_file_is_read_through_the_process(host: Host) -> None:
    found = subject.read_loaded_config(CONFIG, host)
    assert found is not None
    assert [key.name for key in found.keys] == ["key1"]


def test_a_file_that_changed_after_the_start_gives_no_keys(host: Host) -> None:
    later = time.time() + 60
    os.utime(Path(host.root, SEEN), (later, later))
    found = subject.read_loaded_config(CONFIG, host)
    assert found is not None
    assert found.keys == ()


def test_a_deleted_file_gives_no_keys(host: Host) -> None:
    (Path(host.root, SEEN)).unlink()
    found = subject.read_loaded_config(CONFIG, host)
    assert found is not None
    assert found.keys == ()


def test_no_process_has_no_keys(host: Host) -> None:
    Path(host.real("/proc/7/stat")).unlink()
    assert subject.read_loaded_config(CONFIG, host) is None


def test_the_start_time_of_a_real_process() -> None:
    before = time.time()
    with subprocess.Popen([sys.executable, "-c", "input()"], stdin=subprocess.PIPE) as process:
        found = read_process(Host(), process.pid)
        process.communicate(b"\n")
    assert found is not None
    assert before - 1 < found.started_at < time.time() + 1
