# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the running kubelet matches the files on disk. A test process stands in for the kubelet."""

from __future__ import annotations

import os
import shutil
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Result
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import kubelet as subject
from tests.unit.plugins.module_utils.fake_host import FakeHost, ok

SETTLED = time.clock_gettime(time.CLOCK_MONOTONIC)


@pytest.fixture(name="program")
def running_program(tmp_path: Path) -> Iterator[tuple[Path, int]]:
    path = tmp_path / "usr/bin/kubelet"
    path.parent.mkdir(parents=True)
    shutil.copy(shutil.which("sleep") or "", path)
    with subprocess.Popen([str(path), "60"]) as process:
        yield path, process.pid
        process.kill()


def host(root: Path, pid: int, active: str = "active", reload: str = "no") -> FakeHost:
    show = (
        f"Id=kubelet.service\nLoadState=loaded\nActiveState={active}\nMainPID={pid}\nNeedDaemonReload={reload}\n"
        f"StateChangeTimestampMonotonic={int(SETTLED * 1e6)}\n"
    )
    made = FakeHost(root, {"systemctl show": ok(show), "systemctl": ok()})
    for path in subject.STARTUP_FILES:
        target = Path(made.real(path))
        if path != subject.KUBELET:
            made.write(path, "")
        # Backdate the file to an hour before the process started.
        os.utime(target, (time.time() - 3600,) * 2)
    return made


def test_it_runs_what_is_on_the_disk(tmp_path: Path, program: tuple[Path, int]) -> None:
    assert subject.KubeletService(host(tmp_path, program[1])).restart_reason() == ""


@pytest.mark.parametrize("path", subject.STARTUP_FILES)
def test_a_file_that_is_newer_than_its_start(tmp_path: Path, program: tuple[Path, int], path: str) -> None:
    made = host(tmp_path, program[1])
    os.utime(made.real(path))
    assert subject.KubeletService(made).restart_reason() == f"{path} changed"


@pytest.mark.parametrize("path", subject.STARTUP_FILES[1:])
def test_a_file_that_is_not_there(tmp_path: Path, program: tuple[Path, int], path: str) -> None:
    made = host(tmp_path, program[1])
    os.unlink(made.real(path))
    assert subject.KubeletService(made).restart_reason() == ""


def test_a_program_that_was_replaced_by_an_older_file(tmp_path: Path, program: tuple[Path, int]) -> None:
    """Installing a package has this effect."""
    made = host(tmp_path, program[1])
    other = program[0].with_suffix(".new")
    other.write_text("")
    os.utime(other, (time.time() - 9999,) * 2)
    other.rename(program[0])
    assert subject.KubeletService(made).restart_reason() == "/usr/bin/kubelet changed"


def test_a_unit_that_does_not_run_or_changed(tmp_path: Path, program: tuple[Path, int]) -> None:
    assert subject.KubeletService(host(tmp_path, 0, "failed")).restart_reason() == "it is failed"
    assert subject.KubeletService(host(tmp_path, program[1], reload="yes")).restart_reason() == "its unit changed"
    assert subject.KubeletService(host(tmp_path, 2**22 + 1)).restart_reason() == "its process was not found"


def test_a_restart_reads_the_units_anew(tmp_path: Path, program: tuple[Path, int]) -> None:
    made = host(tmp_path, program[1])
    subject.KubeletService(made).restart()
    assert made.commands() == ["systemctl daemon-reload", "systemctl restart kubelet.service"]


def test_fault_9_a_restart_that_fails_shows_the_end_of_the_log(tmp_path: Path, program: tuple[Path, int]) -> None:
    made = host(tmp_path, program[1])
    made.programs["systemctl restart"] = Result(1, "", "Job failed")
    made.programs["journalctl"] = ok("unknown flag: --x, token abcdef.0123456789abcdef")
    with pytest.raises(CommandError, match="could not be restarted") as caught:
        subject.KubeletService(made).restart()
    assert caught.value.where == "systemctl restart kubelet.service"
    assert caught.value.found == "Job failed\nunknown flag: --x, token (secret)"
    assert made.commands()[-1] == "journalctl --no-pager -o cat -n 20 -u kubelet"
