# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A run waits once for a machine that is down, and never takes a slow one for dead."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from unittest.mock import MagicMock

import pytest
from ansible import constants

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions import ssh_probe
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.base import CollectionAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.down_hosts import DOWN_SECONDS, SshRecord
from tests.ansible_run import COLLECTIONS

TIMED_OUT = "ssh: connect to host 192.0.2.11 port 22: Connection timed out"
NO_ROUTE = "channel 0: open failed: connect failed: No route to host"
NO_BANNER = "Connection timed out during banner exchange"
REFUSED = "ssh: connect to host 192.0.2.11 port 22: Connection refused"
HANGS = "hangs"
OPTIONS = {"host": "192.0.2.11", "ssh_args": "-o ControlMaster=auto", "timeout": 10}
# Hosts are down until a file with their name exists.
FAKE_SSH = f"""#!/bin/sh
for word in "$@"; do host=$command; command=$word; done
case "$*" in *"-O "*) exit 255 ;; esac
case "$*" in *ControlPath=none*) ;; *) echo "$host" >>connections ;; esac
[ -e "$host" ] && exec /bin/sh -c "$command"
echo "{TIMED_OUT}" >&2
exit 255
"""


@pytest.fixture(name="ended")
def _ended(monkeypatch: pytest.MonkeyPatch) -> Iterator[threading.Event]:
    """A connection that hangs waits for this."""
    monkeypatch.setattr(ssh_probe, "HEAD_START_SECONDS", 0.01)
    ended = threading.Event()
    yield ended
    ended.set()


@pytest.mark.parametrize(
    ("ordinary", "short", "whole", "verdict"),
    [
        pytest.param(HANGS, TIMED_OUT, HANGS, TIMED_OUT, id="drops packets, or has a stale persistent connection"),
        pytest.param(HANGS, NO_ROUTE, HANGS, NO_ROUTE, id="no route from the jump host"),
        pytest.param(HANGS, NO_BANNER, NO_BANNER, NO_BANNER, id="silent behind a jump host"),
        pytest.param(HANGS, NO_BANNER, "", "", id="slow to send its banner"),
        pytest.param(HANGS, "Permission denied (password).", HANGS, "", id="needs a password"),
        pytest.param(HANGS, "", HANGS, "", id="has rebooted since the persistent connection was opened"),
        pytest.param("", HANGS, HANGS, "", id="accepts no new connection, but has a persistent one"),
        pytest.param(REFUSED, HANGS, HANGS, "", id="runs without sshd"),
    ],
)
def test_only_silence_counts_as_down(
    ended: threading.Event, ordinary: str, short: str, whole: str, verdict: str
) -> None:
    def connect(options: ssh_probe.Options) -> str:
        is_new = options["ssh_args"].startswith("-o ControlPath=none")
        outcome = {3: short, 10: whole}[options["timeout"]] if is_new else ordinary
        if outcome == HANGS:
            ended.wait()
        return outcome

    assert ssh_probe.probe(OPTIONS, connect=connect) == verdict


@pytest.mark.parametrize(("timeout", "factor", "seconds"), [(10, 1, 3), (60, 1, 18), (10, 2, 6), (10, 5, 10)])
def test_the_short_timeout_follows_the_users_settings(
    ended: threading.Event, timeout: int, factor: int, seconds: int
) -> None:
    def connect(options: ssh_probe.Options) -> str:
        if options["ssh_args"] == OPTIONS["ssh_args"]:
            ended.wait()
        return f"{TIMED_OUT} after {options['timeout']}"

    assert ssh_probe.probe({**OPTIONS, "timeout": timeout}, factor, connect) == f"{TIMED_OUT} after {seconds}"


def test_a_record_holds_for_a_minute_and_only_for_a_host_that_has_never_answered(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", str(tmp_path))
    record = SshRecord.of("status", "cp1", OPTIONS)
    record.note(REFUSED)
    assert record.error() == ""
    record.note(TIMED_OUT)
    assert record.error() == TIMED_OUT
    assert SshRecord.of("site", "cp1", OPTIONS).error() == ""
    assert SshRecord.of("status", "cp1", {**OPTIONS, "host": "192.0.2.21"}).error() == ""
    os.utime(record.down, (0, time.time() - DOWN_SECONDS))
    assert record.error() == ""
    record.note("")
    record.note(TIMED_OUT)
    assert record.error() == ""


@pytest.mark.slow
@pytest.mark.parametrize("playbook", ["status", "recover_quorum"])
def test_a_run_connects_once_to_a_dead_host_until_it_waits_for_it(tmp_path: Path, playbook: str) -> None:
    read: dict[str, Any] = {"quorum.kubeadm.address_info": {}, "ignore_unreachable": True}
    tasks = [
        {"quorum.kubeadm.step": {"name": "host_probe", "args": {"hosts": ["cp1", "cp3"]}}, "register": "probe"},
        {**read, "delegate_to": "{{ item }}", "loop": ["cp1", "cp2", "cp1", "cp2"], "register": "dead"},
        {"ansible.builtin.shell": "cp connections before && touch alias-cp1", "delegate_to": "localhost"},
        {"quorum.kubeadm.machine_wait": {"state": "responding"}, "delegate_to": "cp1"},
        {**read, "delegate_to": "cp1", "register": "back"},
        {
            "ansible.builtin.assert": {
                "that": [
                    "probe.down == ['cp1']",
                    "dead.results | select('unreachable') | length == 4",
                    f"'{TIMED_OUT}' in dead.results[-1].msg",
                    "back.address_facts is defined",
                ]
            }
        },
    ]
    play = {"hosts": "cp3", "gather_facts": False, "vars": {"__options": {"playbook": playbook}}, "tasks": tasks}
    hosts = "".join(
        f"cp{number} ansible_host=alias-cp{number} ansible_python_interpreter={sys.executable}\n"
        for number in (1, 2, 3)
    )
    files = {"play.yml": json.dumps([play]), "hosts": hosts, "ssh": FAKE_SSH, "ansible.cfg": "", "alias-cp3": ""}
    for name, text in files.items():
        (tmp_path / name).write_text(text)
    (tmp_path / "ssh").chmod(0o755)
    environment = {
        **os.environ,
        "ANSIBLE_COLLECTIONS_PATH": str(COLLECTIONS),
        "ANSIBLE_CONFIG": str(tmp_path / "ansible.cfg"),
        "ANSIBLE_PIPELINING": "1",
        "ANSIBLE_SSH_EXECUTABLE": str(tmp_path / "ssh"),
    }
    command = [str(Path(sys.executable).with_name("ansible-playbook")), "-i", "hosts", "play.yml"]
    done = subprocess.run(
        command, cwd=tmp_path, env=environment, capture_output=True, text=True, timeout=300, check=False
    )
    assert done.returncode == 0, done.stdout + done.stderr
    assert sorted((tmp_path / "before").read_text().split()) == ["alias-cp1", "alias-cp2", "alias-cp3"]


@pytest.mark.parametrize(
    ("user", "answer", "is_root", "questions"),
    [("root", b"", True, 0), (None, b"uid=0(root)", True, 1), ("ops", b"Welcome\nuid=1000(ops)", False, 2)],
)
def test_the_host_says_whether_the_login_is_root(
    tmp_path: Path, user: str | None, answer: bytes, is_root: bool, questions: int
) -> None:
    record, connection = SshRecord(tmp_path / "a.up", tmp_path / "a.down"), MagicMock()
    connection.get_option.return_value, connection.exec_command.return_value = user, (0, answer, b"")
    assert [record.logs_in_as_root(connection) for _task in range(2)] == [is_root] * 2
    assert connection.exec_command.call_count == questions


@pytest.mark.parametrize(("delegate", "is_refused"), [(None, True), ("cp1", True), ("bastion", False)])
def test_only_the_clusters_machines_need_root(delegate: str | None, is_refused: bool) -> None:
    action = MagicMock(_connection=MagicMock(become=None), _task=MagicMock(delegate_to=delegate))
    record = MagicMock(**{"logs_in_as_root.return_value": False})
    assert CollectionAction._lacks_root(action, record, {"groups": {"kube_control_plane": ["cp1"]}}) == is_refused
