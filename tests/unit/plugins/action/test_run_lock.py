# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""run_lock in real ansible-playbook runs on one controller, without an API server."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.inventory import ROTATION_CONFIG_MAP
from tests.unit.lease_server import LeaseServer, lease_server
from tests.unit.plugins.modules.support import run_module

COLLECTIONS = Path(__file__).resolve().parents[4] / ".build" / "collections"
LOCK: dict[str, Any] = {
    "name": "Lock",
    "quorum.kubeadm.run_lock": {"endpoints": ["https://127.0.0.1:1"]},
    "register": "lock",
}
LOOK: dict[str, Any] = {
    "name": "Look at what Ansible keeps for this run",
    "ansible.builtin.shell": "cat {{ tmp }}/ansible-local-*/quorum-kubeadm/held.json",
    "register": "state",
    "check_mode": False,
}


class Controller:
    """A dedicated home directory, so that all playbooks run as the same user."""

    def __init__(self, home: Path) -> None:
        self.home = home
        self.made = home / "made.yaml"
        self.environment = {
            **os.environ,
            "ANSIBLE_COLLECTIONS_PATH": str(COLLECTIONS),
            "ANSIBLE_HOME": str(home / "ansible"),
            "ANSIBLE_LOCALHOST_WARNING": "false",
            "ANSIBLE_INVENTORY_UNPARSED_WARNING": "false",
            "ANSIBLE_NOCOLOR": "1",
        }
        self.environment.pop("ANSIBLE_CONFIG", None)

    def change(self, **keys: Any) -> dict[str, Any]:
        """A task that changes something."""
        return {"name": "Change", "quorum.kubeadm.encryption_config": {"path": str(self.made)}, **keys}

    def start(self, *tasks: dict[str, Any], name: str = "play.yml", words: tuple[str, ...] = ()) -> Any:
        play = {"name": "Play", "hosts": "localhost", "gather_facts": False, "tasks": list(tasks)}
        play["vars"] = {
            "ansible_python_interpreter": sys.executable, "ansible_connection": "local",
            "tmp": str(self.home / "ansible" / "tmp"),
        }  # fmt: skip
        (self.home / name).write_text(json.dumps([play]))
        return subprocess.Popen(
            [str(Path(sys.executable).parent / "ansible-playbook"), name, *words],
            cwd=self.home, env=self.environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, encoding="utf-8", start_new_session=True,
        )  # fmt: skip

    def run(self, *tasks: dict[str, Any], **given: Any) -> tuple[int, str]:
        """Return the exit status and output. This blocks if a leftover process keeps the output open."""
        process = self.start(*tasks, **given)
        text, _none = process.communicate(timeout=30)
        return process.returncode, " ".join(text.split())

    def locked(self) -> bool:
        directory = self.home / "ansible" / "quorum-kubeadm"
        path = next(iter(directory.glob("*.lock")), None) if directory.is_dir() else None
        return bool(path) and subprocess.run(["flock", "--nonblock", str(path), "true"], check=False).returncode != 0


@pytest.fixture(name="controller")
def _controller(tmp_path: Path) -> Controller:
    return Controller(tmp_path)


@pytest.fixture(name="holder")
def _holder(controller: Controller) -> Iterator[subprocess.Popen[str]]:
    """Start a run that holds the lock and is still in progress."""
    process = controller.start(LOCK, {"name": "Work", "ansible.builtin.command": "sleep 60"}, name="long.yml")
    until = time.monotonic() + 20
    while not controller.locked() and time.monotonic() < until:
        time.sleep(0.05)
    yield process
    if process.poll() is None:
        os.killpg(process.pid, signal.SIGKILL)
    process.communicate()


@pytest.mark.slow
def test_a_run_has_its_lock_in_every_play_and_releases_it_at_its_end(controller: Controller) -> None:
    again = {"name": "Say", "ansible.builtin.debug": {"msg": "run={{ lock.run }} level={{ lock.level }}"}}
    status, text = controller.run(LOCK, again, {**LOCK, "name": "Import"}, again, controller.change())
    assert status == 0, text
    runs = {word for word in text.split() if word.startswith(("run=", '"run='))}
    assert len(runs) == 1, "a playbook that another imports is the same run"
    assert "level=controller" in text
    assert controller.made.exists()
    until = time.monotonic() + 3
    while controller.locked() and time.monotonic() < until:
        time.sleep(0.02)
    assert not controller.locked()
    assert list((controller.home / "ansible" / "tmp").glob("*")) == [], "no state is left"


@pytest.mark.slow
def test_the_second_run_ends_soon_and_names_the_first(controller: Controller, holder: subprocess.Popen[str]) -> None:
    began = time.monotonic()
    status, text = controller.run(LOCK, controller.change())
    # The run must fail instead of waiting. The 5 s target applies only to an idle machine.
    assert time.monotonic() - began < 20
    assert status == 2
    assert "Another run is changing this cluster, so nothing was changed" in text
    assert f"(process {holder.pid}), playbook long.yml, since 2" in text
    assert not controller.made.exists()


@pytest.mark.slow
def test_a_read_only_run_prints_the_holder_and_continues(controller: Controller, holder: subprocess.Popen[str]) -> None:
    status, text = controller.run(LOCK, controller.change(), words=("--check",))
    assert status == 0, text
    assert "[WARNING]: Another run is changing this cluster" in text
    assert f"(process {holder.pid}), playbook long.yml" in text


@pytest.mark.slow
def test_a_query_does_not_acquire_the_lock(controller: Controller) -> None:
    status, text = controller.run(LOCK, words=("--check",))
    assert status == 0, text
    assert "WARNING" not in text
    assert not (controller.home / "ansible" / "quorum-kubeadm").exists()


@pytest.mark.slow
def test_the_lock_of_a_killed_run_becomes_free(controller: Controller, holder: subprocess.Popen[str]) -> None:
    os.killpg(holder.pid, signal.SIGKILL)
    status, text = controller.run(LOCK, controller.change())
    assert status == 0, text
    assert controller.made.exists()


def lose(controller: Controller) -> dict[str, Any]:
    """A task during which the lock process finds that another run holds the Lease."""
    # Stop the real lock process first, because it would overwrite this state.
    edit = r"""cd {{ tmp }}/ansible-local-*/quorum-kubeadm
    kill -KILL $(sed 's/.*"pid": \([0-9]*\).*/\1/' held.json)
    sed -i 's/"lost": ""/"lost": "it is held by bob"/' held.json"""
    return {"name": "Lose it", "ansible.builtin.shell": edit, "check_mode": False}


@pytest.mark.slow
@pytest.mark.parametrize("keys", [{}, {"delegate_to": "localhost"}])
def test_a_run_that_lost_the_lock_changes_nothing_more(controller: Controller, keys: dict[str, str]) -> None:
    status, text = controller.run(LOCK, lose(controller), controller.change(**keys))
    assert status == 2
    assert "This run has lost the cluster lock and stops here" in text
    assert "Found: it is held by bob." in text
    assert not controller.made.exists()


@pytest.mark.slow
def test_a_run_that_lost_the_lock_may_still_read(controller: Controller) -> None:
    looks = {"name": "Look", "quorum.kubeadm.node_info": {}}
    status, text = controller.run(LOCK, lose(controller), looks, controller.change(check_mode=True))
    assert status == 0, text
    status, text = controller.run(LOCK, lose(controller), {**LOCK, "name": "Take it again"})
    assert status == 2
    assert "it is held by bob" in text


@pytest.mark.slow
def test_the_lock_can_be_released_before_the_end(controller: Controller) -> None:
    gives = {"name": "Give it back", "quorum.kubeadm.run_lock": {"state": "released"}}
    look = {"name": "Try", "ansible.builtin.command": "true"}
    status, text = controller.run(LOCK, gives, gives, look, controller.change())
    assert status == 0, text
    status, text = controller.run(LOCK, gives, {**LOOK, "failed_when": "state.rc == 0"}, LOCK)
    assert status == 0, text


@pytest.mark.slow
@pytest.mark.parametrize(
    ("task", "words"),
    [
        ({"quorum.kubeadm.run_lock": {"state": "host_locked"}}, "A run without the cluster lock cannot lock a host"),
        ({"quorum.kubeadm.run_lock": {}}, "The lock needs `endpoints`"),
    ],
)
def test_invalid_calls_are_refused(controller: Controller, task: dict[str, Any], words: str) -> None:
    status, text = controller.run({"name": "Try", **task})
    assert status == 2
    assert words in text


def test_the_module_alone_only_writes_lock_files() -> None:
    result = run_module("run_lock", {"state": "held"})
    assert "can only be used as a task" in result["msg"]


def lock_of(server: LeaseServer, folder: Path, **options: Any) -> dict[str, Any]:
    given = {"endpoints": [server.url], "kubeconfig": str(server.kubeconfig(folder / "admin.conf")), **options}
    return {"name": "Lock", "quorum.kubeadm.run_lock": given}


@pytest.mark.slow
@pytest.mark.parametrize("words", [(), ("--check",)])
@pytest.mark.parametrize("via", [[], ["localhost"]])
def test_a_run_is_refused_during_a_ca_rotation(controller: Controller, words: tuple[str, ...], via: list[str]) -> None:
    inventory = controller.home / "hosts"
    inventory.write_text(f"localhost ansible_connection=local ansible_python_interpreter={sys.executable}\n")
    with lease_server(controller.home) as server:
        server.store.objects[ROTATION_CONFIG_MAP] = {"data": {"started": "2026-01-01T00:00:00Z", "stage": "sign"}}
        lock = lock_of(server, controller.home, during_ca_rotation=False, via=via)
        status, text = controller.run(lock, controller.change(), words=(*words, "-i", str(inventory)))
        assert status == 2, text
        assert server.holder == ""
    for part in ("stage sign", "quorum.kubeadm.rotate_ca", "-e rotate_drop=true", "-e rotate_rollback=true"):
        assert part in text
    assert not controller.made.exists()


@pytest.mark.slow
@pytest.mark.parametrize("words", [(), ("--check",)])
def test_playbooks_that_an_allowed_one_imports_are_not_refused(controller: Controller, words: tuple[str, ...]) -> None:
    with lease_server(controller.home) as server:
        server.store.objects[ROTATION_CONFIG_MAP] = {"data": {}}
        imported = lock_of(server, controller.home, during_ca_rotation=False)
        status, text = controller.run(lock_of(server, controller.home), imported, words=words)
    assert status == 0, text


@pytest.mark.slow
@pytest.mark.parametrize(("playbook", "expected"), [("remove_node", 0), ("site", 2), ("", 2)])
def test_the_table_decides_which_playbook_runs_during_a_ca_rotation(
    controller: Controller, playbook: str, expected: int
) -> None:
    with lease_server(controller.home) as server:
        server.store.objects[ROTATION_CONFIG_MAP] = {"data": {}}
        status, text = controller.run(lock_of(server, controller.home, playbook=playbook))
    assert status == expected, text
    assert ("is stale: ansible-playbook quorum.kubeadm.reconcile" in text) is bool(expected)


@pytest.mark.slow
def test_a_run_passes_the_check_without_a_ca_rotation(controller: Controller) -> None:
    with lease_server(controller.home) as server:
        status, text = controller.run(lock_of(server, controller.home, during_ca_rotation=False), controller.change())
    assert status == 0, text
