# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The podman command for a machine, and the machines' CPU weights."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from subprocess import CompletedProcess
from typing import Any

import pytest

from lab import nodes, settings


@pytest.fixture
def commands(monkeypatch: pytest.MonkeyPatch) -> list[list[str]]:
    """The commands for podman; every machine answers at once."""
    asked: list[list[str]] = []

    def run(command: list[str | Path], **_more: Any) -> CompletedProcess[str]:
        asked.append([str(word) for word in command])
        return CompletedProcess(command, 0)

    monkeypatch.setattr(nodes, "run", run)
    monkeypatch.setattr(nodes, "containers", lambda _settings: {})
    monkeypatch.setattr(nodes, "ssh_answers", lambda _node: True)
    monkeypatch.setattr(nodes, "WEIGHTS", ())
    monkeypatch.setattr(nodes, "running_machines", lambda: 0)
    monkeypatch.setattr(nodes.nodeimage, "ensure", lambda *_: "image")
    monkeypatch.setattr(nodes.sshkey, "ensure", lambda *_: None)
    monkeypatch.setattr(nodes.network, "ensure", lambda *_: "net")
    monkeypatch.setattr(nodes.network, "keep_inside", lambda *_: None)
    return asked


def up(cache: Path, **env: str) -> None:
    nodes.up(settings.load({"XDG_CACHE_HOME": str(cache), **env}), ["cp1"])


def made(commands: list[list[str]]) -> list[str]:
    return next(command for command in commands if "--detach" in command)


def test_a_machine_is_made_with_its_name_and_address(commands: list[list[str]], tmp_path: Path) -> None:
    up(tmp_path)
    command = made(commands)
    assert command[command.index("--name") + 1] == "lab-cp1"
    assert command[command.index("--ip") + 1] == "10.199.0.21"
    assert "--cpus" not in command


def test_a_node_of_a_lab_with_monitors_has_their_packages(
    commands: list[list[str]], monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    offered: list[str] = []
    monkeypatch.setattr(nodes.packages, "repository", lambda _lab, suite: tmp_path / suite)
    monkeypatch.setattr(nodes.packages, "offer", lambda _lab, names: offered.extend(names))
    lab = settings.load({"XDG_CACHE_HOME": str(tmp_path)})
    nodes.up(replace(lab, monitored=True), ["cp1"])
    assert f"{tmp_path}/trixie:/srv/packages:ro" in made(commands)
    assert "quorum.monitored=yes" in made(commands)
    assert offered == ["cp1"]


def test_a_machine_that_needs_long_to_end_is_removed_by_another_try(monkeypatch: pytest.MonkeyPatch) -> None:
    tries: list[bool] = []

    def run(command: list[str | Path], *, check: bool = True) -> CompletedProcess[str]:
        tries.extend([check] if "rm" in command else [])
        return CompletedProcess(command, 125 if len(tries) < 2 else 0)

    monkeypatch.setattr(nodes, "run", run)
    nodes.remove(settings.load({}), ["cp1"])
    assert tries == [False, False]


def test_a_machine_may_use_so_many_processors(commands: list[list[str]], tmp_path: Path) -> None:
    up(tmp_path, LAB_CPUS="1")
    command = made(commands)
    assert command[command.index("--cpus") + 1] == "1.0"


@pytest.mark.usefixtures("commands")
@pytest.mark.parametrize(("cpus", "machines", "then"), [("1", 7, 7168), ("1", 50, 10000), ("", 7, 1024)])
def test_bounded_machines_together_weigh_what_each_would_alone(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, cpus: str, machines: int, then: int
) -> None:
    shares = tmp_path / "cpu.shares"
    shares.write_text("1024\n", encoding="ascii")
    monkeypatch.setattr(nodes, "WEIGHTS", ((tmp_path / "missing" / "x", 100), (shares, 1024)))
    monkeypatch.setattr(nodes, "running_machines", lambda: machines)
    monkeypatch.setattr(nodes, "_start_node", lambda *_: None)
    monkeypatch.setattr(nodes, "remove", lambda *_: None)
    monkeypatch.setattr(nodes.network, "remove", lambda *_: None)
    up(tmp_path, LAB_CPUS=cpus)
    assert int(shares.read_text(encoding="ascii")) == then
    # The machines of another lab keep their weight.
    for others, weight in ((3, 3072), (0, 1024)):
        monkeypatch.setattr(nodes, "running_machines", lambda left=others: left)
        nodes.down(settings.load({"XDG_CACHE_HOME": str(tmp_path), "LAB_CPUS": cpus}))
        assert int(shares.read_text(encoding="ascii")) == weight
