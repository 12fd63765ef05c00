# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Distribution packages on machines without package lists, and while an upgrade holds the lock."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import package_manager as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Result
from tests.unit.plugins.module_utils.fake_host import FakeHost, ok

RUN = "env DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1"
UPDATE, INSTALL = f"{RUN} apt-get update", f"{RUN} apt-get install"
LOCKED = Result(
    100, "", "E: Could not get lock /var/lib/dpkg/lock-frontend. It is held by process 812 (unattended-upgr)"
)


class Machine(FakeHost):
    """apt-get finds packages only after an update. locked: how many times it finds the dpkg lock held."""

    def __init__(self, root: Path, locked: int = 0, update: Result | None = None) -> None:
        super().__init__(root, {UPDATE: self.update, INSTALL: self.install})
        self.locked, self.result, self.lists = locked, update or ok(), False
        self.waited = 0.0

    def update(self, _argv: list[str]) -> Result:
        self.lists = True
        return self.result

    def install(self, argv: list[str]) -> Result:
        if self.locked:
            self.locked -= 1
            return LOCKED
        return ok() if self.lists else Result(100, "", f"E: Unable to locate package {argv[-1]}")

    def wait(self, seconds: float) -> None:
        self.waited += seconds


def test_the_lists_are_read_before_the_installation(tmp_path: Path) -> None:
    host = Machine(tmp_path)
    assert subject.install_from_distribution(host, "apt", ["socat", "conntrack"], host.wait) == ""
    assert [line.split()[4] for line in host.commands()] == ["update", "install"]
    assert host.commands()[-1].endswith(" socat conntrack")


def test_the_first_upgrade_of_a_new_machine_is_waited_for(tmp_path: Path) -> None:
    host = Machine(tmp_path, locked=60)
    subject.install_from_distribution(host, "apt", ["socat"], host.wait)
    assert host.waited == 300
    host = Machine(tmp_path, locked=10_000)
    with pytest.raises(CommandError, match="held by process 812") as caught:
        subject.install_from_distribution(host, "apt", ["socat"], host.wait)
    assert (host.waited, caught.value.next_step) == (subject.LOCK_SECONDS, subject.WAIT_STEP)


def test_a_source_that_cannot_be_read_matters_only_if_the_package_is_missing(tmp_path: Path) -> None:
    broken = Result(100, "", "E: The repository 'https://example.com stable Release' does not have a Release file.")
    host = Machine(tmp_path, update=broken)
    assert "https://example.com" in subject.install_from_distribution(host, "apt", ["socat"], host.wait)
    host.programs[INSTALL] = Result(100, "", "E: Unable to locate package socat")
    with pytest.raises(CommandError, match=r"Unable to locate package socat; .*https://example\.com") as caught:
        subject.install_from_distribution(host, "apt", ["socat"], host.wait)
    assert caught.value.next_step.endswith("apt-get update && apt-get install --yes socat")


def test_dnf_reads_its_lists_itself(tmp_path: Path) -> None:
    host = FakeHost(tmp_path, {f"{RUN} dnf": ok()})
    subject.install_from_distribution(host, "dnf", ["socat"])
    assert host.commands() == [f"{RUN} dnf --assumeyes install socat"]
    host.programs[f"{RUN} dnf"] = Result(1, "", "Error: Unable to find a match: rclone")
    with pytest.raises(CommandError, match="find a match: rclone") as caught:
        subject.install_from_distribution(host, "dnf", ["rclone"])
    assert "dnf install --assumeyes epel-release && dnf --assumeyes install rclone" in caught.value.next_step


def test_a_kernel_whose_modules_are_no_longer_published_can_be_upgraded(tmp_path: Path) -> None:
    host = FakeHost(tmp_path, {f"{RUN} dnf": Result(1, "", "Error: Unable to find a match")})
    with pytest.raises(CommandError) as caught:
        subject.install_from_distribution(host, "dnf", ["socat", "kernel-modules-extra-6.12.0-55.el10.x86_64"])
    assert "dnf upgrade --assumeyes kernel-core" in caught.value.next_step


def test_progress_does_not_push_the_error_out_of_the_message() -> None:
    progress = "".join(f"({number}/40): {'package' * 30}.rpm\n" for number in range(1, 41))
    error = "Error: installing package kernel needs 9MB more space on the /boot filesystem"
    message = subject.last_lines(Result(1, f"{progress}Running transaction test\n", f"{error}\n"))
    assert message.startswith(error)
    assert message.endswith("Running transaction test")
    assert "(1/40)" not in message
