# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The README's quick start is four commands, which the campaign `first-use` can extract and run."""

from __future__ import annotations

import pytest

from tests import page_commands, quick_start, scheduled_job
from tests.faults.first_use.first_use_lab import INVENTORY, KUBECONFIG, USER

NAMES = ("a.lab.test", "b.lab.test", "c.lab.test")


def test_the_first_commands_of_the_readme_are_the_four_of_the_quick_start() -> None:
    first = page_commands.blocks((quick_start.ROOT / "README.md").read_text(encoding="utf-8"))[0]
    start = quick_start.read()
    assert first.splitlines() == [start.install, start.init, start.site, start.kubectl]
    assert start.install.startswith("make install")
    assert start.site == f"ansible-playbook quorum.kubeadm.site -i {INVENTORY}"
    assert start.kubectl == f"kubectl --kubeconfig {KUBECONFIG} get nodes"


@pytest.mark.parametrize(("count", "machines"), [(3, "a.lab.test,b.lab.test,c.lab.test"), (1, "a.lab.test,")])
def test_init_needs_only_the_machines_and_the_user(count: int, machines: str) -> None:
    assert quick_start.read(NAMES[:count]).init == f"ansible-playbook quorum.kubeadm.init -i {machines} -u {USER}"


def test_the_archive_installs_without_a_placeholder_or_a_repository_address() -> None:
    pip, galaxy = quick_start.own_project()
    assert galaxy == f"ansible-galaxy collection install {quick_start.ARCHIVE}"
    assert "://" not in " ".join([pip, *vars(quick_start.read()).values()])


def test_the_scheduled_job_runs_on_the_inventory_of_the_quick_start() -> None:
    assert [command.split()[:4] for command in scheduled_job.commands()] == [
        ["ansible-playbook", f"quorum.kubeadm.{playbook}", "-i", INVENTORY]
        for playbook in ("upgrade", "upgrade_containerd", "upgrade_cni", "reboot")
    ]
