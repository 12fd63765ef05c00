# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The closing message of site has commands that work as printed, and only the advice that applies."""

from __future__ import annotations

import shlex
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import make_layout
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.closing_message import (
    Access,
    full_message,
    short_message,
    suggestions,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.ssh_login import SshLogin
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import kubeconfig_failover, run_kubeconfig
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.site.site_report import other_contexts, saved_path
from tests.unit.plan_play import play_plan
from tests.unit.plugins.action.test_kubeconfig_contexts import ADMIN, Controller, servers

LOCAL = "kubectl --kubeconfig cluster/.kube/config get nodes"
REMOTE = "kubectl --kubeconfig /etc/kubernetes/admin.conf get nodes"
ACCESS = Access("cp1", SshLogin("cp1.example.com", "ubuntu", become="sudo"), "cluster/.kube/config")
SSH = f"ssh ubuntu@cp1.example.com sudo {REMOTE}"
COMPLETE = {
    "etcd_backup_enabled": "yes",
    "etcd_backup_destinations": [{"name": "store", "type": "s3"}],
    "kube_certificates_renewal_timer": True,
}


@pytest.mark.parametrize(
    ("login", "command"),
    [
        (SshLogin("alias"), "ssh alias id"),
        (SshLogin("h", "root", become="sudo", asks_password=True), "ssh root@h id"),
        (SshLogin("h", "u", "2222", "/my key", "", "sudo", True), "ssh -t -p 2222 -i '/my key' u@h sudo id"),
        (SshLogin("h", arguments="-C -o ControlMaster=auto -oServerAliveInterval=5 -F cfg"), "ssh -F cfg h id"),
        (SshLogin("h", arguments="-o ProxyJump=a@jump"), "ssh -o ProxyJump=a@jump h id"),
        (SshLogin("h", arguments='-o ProxyCommand="ssh -W %h:%p j"'), "ssh -o 'ProxyCommand=ssh -W %h:%p j' h id"),
    ],
)
def test_the_ssh_command_has_the_users_settings(login: SshLogin, command: str) -> None:
    assert login.as_root(["id"]) == command


def test_su_gets_the_command_as_one_word_after_both_shells() -> None:
    _ssh, _host, *remote = shlex.split(SshLogin("h", become="su").as_root(["id", "-u"]))
    assert shlex.split(" ".join(remote)) == ["su", "-c", "id -u"]


@pytest.mark.parametrize(
    "option",
    [
        "ProxyCommand=sshpass -p hunter2 ssh -W %h:%p j",
        "proxycommand ncat --proxy-auth u:hunter2 %h %p",
        "ProxyCommand=ssh j sshpass -p hunter2 ssh -W %h:%p k",
        "SetEnv=TOKEN=hunter2",
    ],
)
def test_the_ssh_command_shows_no_password(option: str) -> None:
    assert "hunter2" not in SshLogin("h", arguments=shlex.join(["-o", option])).as_root(["id"])


@pytest.mark.parametrize(
    ("changed", "count", "addons", "variables"),
    [
        ({}, 3, ["traefik"], []),
        ({}, 3, ["/addons/ingress-nginx.yml"], []),
        ({}, 3, ["metallb"], ["kube_addons"]),
        ({"etcd_backup_enabled": "false"}, 3, ["traefik"], ["etcd_backup_enabled"]),
        ({"etcd_backup_destinations": []}, 3, ["traefik"], ["etcd_backup_destinations"]),
        (
            {"etcd_backup_destinations": [{"type": "directory", "mounted": False}]},
            3,
            ["traefik"],
            ["etcd_backup_destinations"],
        ),
        ({"kube_certificates_renewal_timer": "maybe"}, 3, ["traefik"], ["kube_certificates_renewal_timer"]),
        ({}, 1, ["traefik"], ["kube_certificates_renewal_allow_downtime"]),
    ],
)
def test_only_what_is_missing_is_suggested(
    changed: dict[str, Any], count: int, addons: list[str], variables: list[str]
) -> None:
    hosts = [COMPLETE | changed] * count
    found = suggestions(hosts, hosts, addons)
    assert [action.as_dict()["name"] for suggestion in found for action in suggestion.text.actions] == variables
    assert "ansible-playbook quorum.kubeadm.help\n" in full_message(ACCESS, found)
    assert ("Still to do" in full_message(ACCESS, found)) == bool(variables)


@pytest.mark.parametrize(
    ("changed", "command"),
    [
        ({}, LOCAL),
        ({"has_kubectl": False}, SSH),
        ({"is_direct": False}, SSH),
        ({"kubeconfig": ""}, SSH),
        ({"has_kubectl": False, "login": None}, REMOTE),
    ],
)
def test_both_messages_have_the_command_that_works(changed: dict[str, Any], command: str) -> None:
    access = replace(ACCESS, **changed)
    assert short_message(access, []).partition(": ")[2] == command
    assert f"  {command}" in full_message(access, []).splitlines()
    assert len(short_message(access, suggestions([{}], [{}], [])).splitlines()) == 2


def test_the_path_is_short_and_never_a_temporary_one(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    assert saved_path(str(tmp_path / "cluster/.kube/config")) == "cluster/.kube/config"
    assert saved_path("/srv/config") == "/srv/config"
    assert saved_path(run_kubeconfig.path()) == ""


def test_contexts_are_offered_only_if_nothing_fails_over(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(kubeconfig_failover, "is_ready", lambda _config, _server: True)
    controller, path = Controller(tmp_path / "config"), str(tmp_path / "config")
    assert other_contexts(path, servers()) == []
    controller.store(ADMIN, servers())
    assert other_contexts(path, servers()) == ["admin/cp2", "admin/cp3"]
    assert "--context admin/cp2" in full_message(replace(ACCESS, other_contexts=["admin/cp2"]), [])
    controller.use("admin/cp3")
    assert other_contexts(path, servers()) == ["admin/cp1", "admin/cp2"]
    assert other_contexts(path, servers(vip="192.0.2.10")) == []
    assert other_contexts(path, servers([3], endpoint="api.example.com")) == []


@pytest.mark.slow
def test_the_step_reads_the_real_connection_without_opening_it(tmp_path: Path) -> None:
    host = {
        "ansible_host": "192.0.2.21",
        "ansible_port": 2222,
        "ansible_become": True,
        "ansible_become_password": "hunter2",
        "ansible_ssh_executable": "false",
        "kube_addons": [{"name": "traefik"}],
    }
    layout = make_layout({"kube_control_plane": ["cp1"]}, lambda _name: host, {"local_proxy": True}).as_dict()
    call = {"name": "site_report", "args": {"cluster": layout, "kubeconfig": "config", "is_full": True}}
    words = ("-u", "ubuntu", "--ssh-common-args=-J jump")
    _status, output, result = play_plan(tmp_path, "step", call, {"cp1": host}, *words)
    assert not result["failed"], output
    assert f"\n  ssh -t -p 2222 -J jump ubuntu@192.0.2.21 sudo {REMOTE}\n" in output
    assert f"quorum.kubeadm.site -i {tmp_path}" in output
    assert "hunter2" not in output
    assert "ingress" not in output
