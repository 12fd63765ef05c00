# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lock files on hosts, which are used while the API is unavailable."""

from __future__ import annotations

import json
import stat
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock.host_lock_file import lock_host
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock.lock import LOCK_FILE_SECONDS

ALICE = {"run": "alice@laptop:10:aaaa", "playbook": "site.yml", "place": "a", "cluster": "c"}
BOB = {"run": "bob@ci:20:bbbb", "playbook": "site.yml", "place": "b", "cluster": "c"}


@pytest.fixture(name="path")
def claim_path(tmp_path: Path) -> str:
    return str(tmp_path / "run" / "run.json")


def test_one_run_has_the_lock_file_until_it_expires(path: str) -> None:
    lock_host(ALICE, 1000.0, check_mode=False, path=path)
    lock_host({**ALICE, "running": [ALICE["run"]]}, 1100.0, check_mode=False, path=path)
    assert json.loads(Path(path).read_text()) == {**ALICE, "since": 1100.0, "until": 1100.0 + LOCK_FILE_SECONDS}
    assert stat.S_IMODE(Path(path).stat().st_mode) == 0o600
    before = Path(path).read_text()
    with pytest.raises(RefusedError, match=r"alice@laptop \(process 10\), playbook site.yml, since 1970") as caught:
        lock_host(BOB, 1200.0, check_mode=False, path=path)
    assert caught.value.where == path
    assert Path(path).read_text() == before
    lock_host(BOB, 1100.0 + LOCK_FILE_SECONDS, check_mode=False, path=path)
    assert json.loads(Path(path).read_text())["run"] == BOB["run"]


def test_the_lock_file_of_an_ended_run_on_the_same_controller_is_replaced(path: str) -> None:
    lock_host(ALICE, 1000.0, check_mode=False, path=path)
    lock_host({**ALICE, "run": "alice@laptop:11:cccc"}, 1001.0, check_mode=False, path=path)
    assert json.loads(Path(path).read_text())["run"] == "alice@laptop:11:cccc"


def test_check_mode_gives_the_same_refusal_and_writes_nothing(path: str) -> None:
    lock_host(ALICE, 1000.0, check_mode=True, path=path)
    assert not Path(path).parent.exists()
    lock_host(ALICE, 1000.0, check_mode=False, path=path)
    with pytest.raises(RefusedError):
        lock_host(BOB, 1000.0, check_mode=True, path=path)


@pytest.mark.parametrize("text", ["", "{", "[]"])
def test_an_invalid_lock_file_is_ignored(path: str, text: str) -> None:
    Path(path).parent.mkdir()
    Path(path).write_text(text)
    lock_host(BOB, 1000.0, check_mode=False, path=path)
    assert json.loads(Path(path).read_text())["run"] == BOB["run"]
