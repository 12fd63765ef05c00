"""How init reaches the machines: host keys, the login and sudo, and the variables that the user has given."""

from __future__ import annotations

import os
import subprocess
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from ansible.parsing.vault import EncryptedString

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.group_names import no_hosts_error
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import Playbook
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init import given
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.known_hosts import (
    KeyProbe,
    accept_command,
    fingerprint,
    probe_host_key,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.login import SCRIPT, failure_finding, parse_login
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.init.init_login import login_result, ssh_arguments
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.init.init_plan import next_command
from tests.unit.init_machines import machine

LINE = "[192.0.2.21]:2222 ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEB"
# The real ssh evaluates the options. Instead of connecting, this saves them and plays the server's part.
SSH = """#!/bin/sh
[ "$1" = -G ] && exec ssh "$@"
ssh -G "$@" > "$0.settings"
first=$(awk '$1 == "userknownhostsfile" {{print $2}}' "$0.settings")
{answer}
exit 255
"""


def program(path: Path, text: str) -> str:
    path.write_text(text)
    path.chmod(0o755)
    return str(path)


def probe(folder: Path, answer: str, setting: str = "", seconds: float = 20) -> KeyProbe:
    config = folder / "config"
    config.write_text(f'Host box\nHostName 192.0.2.21\nUserKnownHostsFile "{folder}/my keys/known_hosts"\n{setting}\n')
    options = {"host": "box", "port": 2222, "remote_user": None, "timeout": 10, "ssh_args": "-o ControlMaster=auto"}
    arguments = ssh_arguments({**options, "ssh_common_args": f"-F {config}", "ssh_extra_args": None})
    return probe_host_key(program(folder / "fake_ssh", SSH.format(answer=answer)), arguments, seconds)


def test_an_unknown_key_is_fetched_without_credentials_and_accepted_only_by_the_command(tmp_path: Path) -> None:
    found, file = probe(tmp_path, f"echo '{LINE}' >> $first"), tmp_path / "my keys" / "known_hosts"
    assert found == KeyProbe([LINE], str(file))
    assert not file.exists()
    settings = set((tmp_path / "fake_ssh.settings").read_text().splitlines())
    assert {"hostname 192.0.2.21", "port 2222", "preferredauthentications none", "batchmode yes"} <= settings
    subprocess.run(["/bin/sh", "-c", accept_command([found, found])], check=True)
    assert file.read_text() == f"{LINE}\n"
    listed = subprocess.run(["ssh-keygen", "-lf", str(file)], capture_output=True, text=True, check=True).stdout
    assert fingerprint(LINE) == f"ssh-ed25519 {listed.split()[1]}"


def test_a_key_never_continues_the_last_line(tmp_path: Path) -> None:
    file = tmp_path / "known_hosts"
    file.write_text("other")
    subprocess.run(["/bin/sh", "-c", accept_command([KeyProbe([LINE], str(file))])], check=True)
    assert file.read_text().splitlines() == ["other", LINE]


@pytest.mark.parametrize(
    ("printed", "advice"),
    [
        ("ssh: connect to host 192.0.2.21 port 22: No route to host", "Start the machine"),
        ("ssh: Could not resolve hostname box: Name or service not known", "check its address"),
        ("Host key for box has changed and you have requested strict checking.", "ssh-keygen -R box"),
    ],
)
def test_a_machine_that_ssh_cannot_reach(printed: str, advice: str, tmp_path: Path) -> None:
    found = probe(tmp_path, f"echo '{printed}' >&2")
    assert (bool(found.problem), found.lines) == (True, ())
    assert advice in failure_finding("box", found.problem).next_step


def test_a_known_key_and_the_choice_of_the_user_need_nothing(tmp_path: Path) -> None:
    assert probe(tmp_path, "echo 'Permission denied (publickey).' >&2") == KeyProbe()
    assert probe(tmp_path, f"echo '{LINE}' >> $first", "StrictHostKeyChecking accept-new") == KeyProbe()


def test_the_probe_never_hangs(tmp_path: Path) -> None:
    assert "no answer" in probe(tmp_path, "exec sleep 30", seconds=0.1).problem


def log_in(folder: Path, uid: int, sudo: str | None) -> str:
    """Run the script with only these programs. sudo: what it says when it refuses, None if it is not installed."""
    routes = "default via 10.0.0.1\n0.0.0.0/1 dev tun0\nblackhole 10.244.0.0/16\n10.9.0.7 dev eth1\nfd00::/64 dev eth0"
    programs = {"id": f'[ "$1" = -u ] && echo {uid} || echo demo', "ip": f"echo '{routes}'"}
    if sudo is not None:
        programs["sudo"] = (
            f"echo 'sudo: unable to resolve host' >&2; [ -z '{sudo}' ] || {{ echo '{sudo}' >&2; exit 1; }}"
        )
    for name, body in programs.items():
        program(folder / name, f"#!/bin/sh\n{body}\n")
    for name in ("head", "sed", "tr"):
        (folder / name).symlink_to(f"/usr/bin/{name}")
    environment = {"PATH": str(folder), "SSH_CONNECTION": "::ffff:198.51.100.9 50000 fe80::1%eth0 2222"}
    command = ["/bin/sh", "-c", f"printf Welcome; {SCRIPT}"]
    return subprocess.run(command, env=environment, capture_output=True, text=True, check=True).stdout


@pytest.mark.parametrize(
    ("uid", "sudo", "arguments", "problem"),
    [
        (0, None, {"become": True}, ""),
        (1000, "", {}, ""),
        (1000, None, {}, "sudo is not installed"),
        (1000, None, {"become_method": "doas"}, ""),
        (1000, "sudo: a password is required", {}, "Add -K"),
        (1000, "sudo-rs: interactive authentication is required", {}, "Add -K"),
        (1000, "sudo: a password is required", {"become_ask_pass": True}, ""),
        (1000, "sudo: sorry, you must have a tty to run sudo", {"become_ask_pass": True}, "must have a tty"),
    ],
)
def test_root_and_sudo(uid: int, sudo: str | None, arguments: dict[str, Any], problem: str, tmp_path: Path) -> None:
    login = parse_login(log_in(tmp_path, uid, sudo))
    assert login
    assert (login.user, login.client, login.server, login.port) == ("demo", "198.51.100.9", "fe80::1", 2222)
    assert login.routes == ["10.244.0.0/16", "10.9.0.7/32", "fd00::/64"]
    result = login_result("box", login, {"ansible_python_interpreter": "/opt/python"}, arguments)
    assert (result["is_ready"], result["become"], result["python"]) == (not problem, uid != 0, "/opt/python")
    assert problem in str(result["findings"])


def test_a_login_that_runs_nothing() -> None:
    greeting = 'Please login as the user "ubuntu" rather than the user "root".'
    assert parse_login(greeting) is None
    assert "-u" in failure_finding("box", greeting).next_step


@pytest.mark.parametrize(
    ("typed", "parts"),
    [
        ("box", []),
        ("2001:db8::1", []),
        ("me@box", ["box", "me"]),
        ("me@corp@192.0.2.21:2222", ["192.0.2.21", "me@corp", 2222]),
        ("me@2001:db8::1", ["2001:db8::1", "me"]),
        ("me@[2001:db8::1]:2222", ["2001:db8::1", "me", 2222]),
    ],
)
def test_user_at_host(typed: str, parts: list[Any]) -> None:
    assert list(given.split_login(typed).values()) == parts


def test_the_command_line_is_kept_without_its_defaults() -> None:
    arguments = {"remote_user": "me", "private_key_file": "/k", "connection": "ssh", "become_method": "sudo"}
    assert given.from_command_line(arguments) == {"ansible_user": "me", "ansible_ssh_private_key_file": "/k"}


def test_variables_are_kept_unless_they_are_secret() -> None:
    public = {
        "kube_source_proxy": "http://proxy:3128",
        "kube_source_key_fingerprint": "DE15B14486CD377B9E876E1A234654DA9A296436",
        "kube_addons": [{"name": "traefik"}],
        "ansible_ssh_private_key_file": "/keys/id",
        "ansible_ssh_common_args": "-J bastion",
    }
    typed = {"kube_local_proxy": "yes", "kube_api_port": "443", "kube_bundle_file": "bundle.tar"}
    secret = {
        "ansible_become_pass": "hunter2",
        "ansible_password": "hunter2",
        "ansible_private_key": "-----BEGIN",
        "kube_source_logins": {"mirror": {"password": "hunter2"}},
        "kube_source_files": "https://me:hunter2@mirror/files",
        "containerd_config": {"auth": {"password": "hunter2"}},
        "kube_cluster_name": "{{ vault_name }}",
        "kube_node_labels": {"owner": EncryptedString(ciphertext="$ANSIBLE_VAULT;1.1;AES256\n00")},
    }
    raw = {**public, **typed, **secret, "ansible_check_mode": False, "init_dir": "x", "my_own": 1}
    converted = {"kube_local_proxy": True, "kube_api_port": 443, "kube_bundle_file": os.path.abspath("bundle.tar")}
    assert given.read_variables("box", raw, raw) == (public | converted, list(secret))
    with_login = {"kube_source_proxy": "http://me:hunter2@proxy:3128"}
    assert given.read_variables("box", with_login, with_login) == ({}, ["kube_source_proxy"])


def test_a_single_machine_without_a_comma() -> None:
    assert "'-i 192.0.2.21,'" in no_hosts_error(["all"], {"all": []}, sources=["/srv/project/192.0.2.21"]).next_step


def test_a_misspelled_variable_is_named() -> None:
    assert given.misspelled_notes(["kube_vip", "kube_verison", "mine"]) == [
        "Not written, because no role has it: kube_verison. Did you mean kube_version?"
    ]


@pytest.mark.parametrize(("refusal", "flags"), [("", ""), ("sudo: a password is required", " -K")])
def test_site_asks_for_a_password_only_if_sudo_needs_one(refusal: str, flags: str) -> None:
    own = machine(21)
    machines = [replace(own, login=replace(own.login, refusal=refusal))]
    command = next_command(
        Playbook("site", inventory=["my cluster"]), machines, {"become_ask_pass": True, "become_method": "sudo"}
    )
    assert command == f"ansible-playbook quorum.kubeadm.site -i 'my cluster'{flags}"
