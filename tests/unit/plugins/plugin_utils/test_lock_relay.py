# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The run lock's requests move on from control planes that cannot relay them."""

from __future__ import annotations

import json
import threading
from collections.abc import Callable, Mapping
from types import SimpleNamespace
from typing import Any

import pytest
from ansible.errors import AnsibleConnectionFailure

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.run_lock import lock_relay
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.run_lock.lock_client import NoCredentialsError

ANSWER = {"status": 200, "reason": "OK", "headers": {}, "content": "e30="}
REJECTED = {**ANSWER, "status": 401}
CUT_OFF = {"send_error": {"reason": "no answer in time", "certificate": False}}


def down() -> None:
    raise AnsibleConnectionFailure("No route to host")


def client(asked: list[str], seconds: float = 30, **hosts: Callable[[], Any]) -> KubeApi:
    def run(host: Mapping[str, Any], _program: str) -> str:
        asked.append(host["name"])
        return f"Welcome!\n{lock_relay.PREFIX}{json.dumps(hosts[host['name']]())}\nGoodbye\n"

    endpoints = ["https://192.0.2.10:6443", "https://192.0.2.21:6443"]
    return lock_relay.RelayClients([{"name": name} for name in hosts], "/admin.conf", endpoints, run, seconds).open()


@pytest.mark.parametrize(
    "first", [down, lambda: None, lambda: CUT_OFF, lambda: REJECTED], ids=["down", "fresh", "cut off", "rejected"]
)
def test_the_next_host_takes_over_and_stays_first(first: Callable[[], Any]) -> None:
    asked: list[str] = []
    api = client(asked, cp1=first, cp2=lambda: ANSWER)
    assert api.get("/version") == api.get("/version") == {}
    assert asked == ["cp1", "cp2", "cp2"]


def test_a_host_that_hangs_is_not_asked_again_while_it_does() -> None:
    asked: list[str] = []
    power = threading.Event()
    api = client(asked, 0.2, cp1=power.wait)
    for _attempt in range(2):
        with pytest.raises(UnreachableError, match="cp1: no answer in time"):
            api.get("/version")
    power.set()
    assert asked == ["cp1"]


def test_a_new_cluster_is_told_from_one_that_cannot_be_reached() -> None:
    asked: list[str] = []
    api = client(asked, cp1=lambda: None, cp2=lambda: None)
    for _attempt in range(2):
        with pytest.raises(NoCredentialsError):
            api.get("/version")
    assert asked == ["cp1", "cp2"], "the second attempt comes too soon"
    with pytest.raises(UnreachableError, match="cp2: No route to host"):
        client([], cp1=lambda: None, cp2=down).get("/version")


def test_a_host_keeps_its_jump_host_user_and_become_settings() -> None:
    task = SimpleNamespace(connection="ssh", remote_user="cli", become=False, become_method="sudo", become_user=None)
    prompted = SimpleNamespace(has_option=lambda _name: True, get_option=lambda name: f"typed {name}")
    current = SimpleNamespace(has_option=lambda _name: False, become=prompted)
    variables = {"inventory_hostname": "cp1", "ansible_host": "192.0.2.21", "ansible_ssh_common_args": "-J jump"}
    host = lock_relay.describe_host("cp1", variables, task, current)
    options = [host["options"][name] for name in ("host", "remote_user", "ssh_common_args")]
    assert (options, "become" in host) == (["192.0.2.21", "cli", "-J jump"], False)
    host = lock_relay.describe_host("cp1", variables | {"ansible_become": "yes", "ansible_user": "ops"}, task, current)
    assert (host["options"]["remote_user"], host["become"]) == ("ops", "sudo")
    assert (host["become_options"]["become_user"], host["become_options"]["become_pass"]) == (
        "root",
        "typed become_pass",
    )
    assert json.loads(json.dumps(host)) == host
    as_root = variables | {"ansible_become": True, "ansible_user": "root"}
    assert "become" not in lock_relay.describe_host("cp1", as_root, task, current)
