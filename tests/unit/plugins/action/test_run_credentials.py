# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A controller without a kubeconfig, and one that reaches only the hosts, in real ansible-playbook runs."""

from __future__ import annotations

import os
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from ansible import constants

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock import lease as run_lease
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock.lock import RunIdentity
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import run_kubeconfig
from tests.unit.lease_server import DENIED, RESTRICTED_TOKEN, TOKEN, LeaseServer, lease_server, server_certificate
from tests.unit.plugins.action.test_run_lock import Controller

SHOW = {"name": "Show", "ansible.builtin.debug": {"msg": "level={{ lock.level }}"}}
FAIL: dict[str, Any] = {"name": "Fail", "ansible.builtin.fail": {}}


@pytest.fixture(name="server")
def _server(tmp_path: Path) -> Iterator[LeaseServer]:
    with lease_server(tmp_path) as server:
        yield server


@pytest.fixture(name="local_tmp")
def _local_tmp(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", str(tmp_path))


@pytest.mark.slow
def test_a_fresh_clone_holds_the_lease_and_leaves_nothing_behind(tmp_path: Path, server: LeaseServer) -> None:
    controller, missing = Controller(tmp_path), str(tmp_path / "project" / "config")
    expired, admin = server.kubeconfig(tmp_path / "old.conf", "expired"), server.kubeconfig(tmp_path / "admin.conf")
    given = {"endpoints": [server.url], "kubeconfig": missing}
    status, text = controller.run(
        {"quorum.kubeadm.step": {"name": "api_route", "args": given}, "register": "route"},
        {
            "quorum.kubeadm.step": {
                "name": "run_credentials",
                "args": {"endpoints": [server.url], "src": "{{ item }}"},
            },
            "loop": [str(tmp_path / "fresh"), str(expired), str(admin), str(expired)],
            "when": "route.needs_credentials",
        },
        {"quorum.kubeadm.run_lock": given, "register": "lock"},
        SHOW,
        {"ansible.builtin.command": f"cmp {admin} {{{{ lookup('quorum.kubeadm.api_kubeconfig', '{missing}') }}}}"},
        {**FAIL, "name": "The last task"},
        words=("-vvv",),
    )
    assert (status, "level=lease" in text, "TASK [The last task]" in text) == (2, True, True), text
    assert "WARNING" not in text
    assert (len(server.store.writes) > 1, server.holder) == (True, ""), "released before the failed run exits"
    assert TOKEN not in text
    assert '"content"' not in text
    assert list((tmp_path / "ansible" / "tmp").glob("*")) == []
    assert not (tmp_path / "project").exists()


@pytest.mark.slow
def test_the_lease_is_held_through_a_host_and_refuses_a_second_run(tmp_path: Path, server: LeaseServer) -> None:
    controller, admin = Controller(tmp_path), server.kubeconfig(tmp_path / "admin.conf")
    hosts = f"down ansible_python_interpreter=/bin/false\ncp2 ansible_python_interpreter={sys.executable}\n"
    (tmp_path / "hosts").write_text(f"{hosts}[all:vars]\nansible_connection=local\n")
    options = {"endpoints": [server.url], "kubeconfig": str(admin), "via": ["down", "cp2"]}
    lock = {"quorum.kubeadm.run_lock": options, "register": "lock"}
    status, text = controller.run(lock, SHOW, words=("-i", "hosts"))
    assert (status, "level=lease" in text, server.holder) == (0, True, ""), text
    api = open_api({"kubeconfig": str(admin), "endpoints": [], "timeout": 0}, dry_run=False)
    run_lease.acquire_or_renew(api, RunIdentity("bob@ci:20:bbbb", "upgrade.yml"))
    status, text = controller.run({**lock, "check_mode": True}, lock, controller.change(), words=("-i", "hosts"))
    assert status == 2
    assert "[WARNING]: Another run is changing this cluster: bob@ci" in text
    assert "Another run is changing this cluster, so nothing was changed" in text
    assert not controller.made.exists()


def test_only_credentials_that_cannot_work_are_replaced(tmp_path: Path, server: LeaseServer) -> None:
    def problem(path: Path, url: str = server.url) -> str:
        return run_kubeconfig.problem(str(path), [url] if url else [])

    path = tmp_path / "config"
    assert problem(path) == problem(path, "") == "the kubeconfig cannot be read"
    assert problem(server.kubeconfig(path)) == ""
    assert "expired" in problem(server.kubeconfig(path, "old"))
    assert "not a cluster administrator" in problem(server.kubeconfig(path, RESTRICTED_TOKEN))
    assert problem(path, "") == "", "behind a jump host, the file is not tested"
    assert "does not trust" in problem(server.kubeconfig(path, ca_pem=server_certificate(tmp_path / "other.pem")))
    server.store.on("*", DENIED)
    assert problem(server.kubeconfig(path)) == "", "the API server has started without etcd"
    server.shutdown()
    server.server_close()
    assert problem(server.kubeconfig(path)) == "", "the API is down"


@pytest.mark.usefixtures("local_tmp")
def test_the_credentials_of_a_killed_run_are_deleted(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(run_kubeconfig, "JANITOR_DELAY_SECONDS", 0)
    with subprocess.Popen(["sleep", "60"]) as run:
        run_kubeconfig.save(b"secret", run.pid)
        assert os.stat(run_kubeconfig.path()).st_mode & 0o777 == 0o600
        run.kill()
    deadline = time.monotonic() + 30
    while os.path.exists(run_kubeconfig.path()) and time.monotonic() < deadline:
        time.sleep(0.05)
    assert not os.path.exists(run_kubeconfig.path())


@pytest.mark.usefixtures("local_tmp")
def test_the_copy_follows_a_renewal_and_gives_way_to_a_working_file() -> None:
    copy = Path(run_kubeconfig.path())
    run_kubeconfig.follow("/kept", b"new")
    assert run_kubeconfig.in_use("/kept") == "/kept", "a run that has a kubeconfig makes no copy"
    copy.write_bytes(b"expired")
    run_kubeconfig.follow("/kept", b"renewed")
    run_kubeconfig.follow(str(copy), None)
    assert (run_kubeconfig.in_use("/kept"), copy.read_bytes()) == (str(copy), b"renewed")
    run_kubeconfig.follow("/kept", None)
    assert not copy.exists()
