# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ansible runs addon_apply and addon_remove against a real API server, directly and through another host."""

from __future__ import annotations

import base64
import getpass
import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.integration.addon_cluster import World
from tests.integration.support import COLLECTIONS

PASSWORD = "correct-horse-battery"


@pytest.fixture
def world(kubeconfig: Path) -> Iterator[World]:
    made = World(kubeconfig)
    yield made
    made.clean_up()


def play(world: World, folder: Path, via: str, tasks: list[dict[str, Any]], *words: str) -> str:
    """The output. cp1 is this machine too, but `become` makes Ansible send modules to it."""
    password = {"$setting": "password"}
    objects = [
        world.obj("Secret", "login", stringData={"password": password}),
        world.obj("ConfigMap", "login", data={"password": password, "text": "visible"}),
        world.obj("ConfigMap", "cluster", data={"seen": {"$cluster": "join(' ', [addons, system_namespaces][])"}}),
    ]
    settings = {"password": {"type": "string", "secret": True, "required": True, "description": "The password."}}
    definition = {"name": world.name, "version": "1.0.0", "kubernetes": "1.30.0", "namespace": world.name}
    definition |= {"description": "A test."}
    body = {"settings": settings, "images": {}, "steps": [{"name": "Login", "objects": objects}]}
    (folder / "addon.yml").write_text(yaml.safe_dump({**definition, **body}))
    local = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable}
    cp1 = {**local, "ansible_become": True, "ansible_become_user": getpass.getuser()}
    addons = [{"name": str(folder / "addon.yml"), "settings": {"password": PASSWORD}}]
    variables = {"kube_addons": addons, "kube_version": "1.37.3", "kube_dns_domain": "cluster.local"}
    inventory = {
        "all": {"hosts": {"localhost": local}, "vars": variables},
        "kube_control_plane": {"hosts": {"cp1": cp1}},
    }
    defaults = {"group/quorum.kubeadm.api": {"kubeconfig": str(world.kubeconfig)}}
    delegated = [{**task, "delegate_to": via} for task in tasks]
    playbook = [{"hosts": "cp1", "gather_facts": False, "module_defaults": defaults, "tasks": delegated}]
    for name, content in (("hosts.yml", inventory), ("play.yml", playbook)):
        (folder / name).write_text(yaml.safe_dump(content))
    (folder / "ansible.cfg").write_text("[connection]\npipelining = true\n")
    environment = {
        **os.environ,
        "ANSIBLE_COLLECTIONS_PATH": str(COLLECTIONS),
        "ANSIBLE_CONFIG": str(folder / "ansible.cfg"),
    }
    command = [
        str(Path(sys.executable).parent / "ansible-playbook"),
        "-i",
        "hosts.yml",
        "play.yml",
        "--diff",
        "-vvv",
        *words,
    ]
    done = subprocess.run(
        command, cwd=folder, env=environment, capture_output=True, text=True, timeout=600, check=False
    )
    output = done.stdout + done.stderr
    assert done.returncode == 0, output[-3000:]
    assert PASSWORD not in output
    assert base64.b64encode(PASSWORD.encode()).decode() not in output
    return output


def apply(**more: Any) -> dict[str, Any]:
    return {"quorum.kubeadm.addon_apply": {"nodes": ["cp1"], **more}}


def test_the_plan_is_printed_and_the_addon_is_installed_and_removed(world: World, tmp_path: Path) -> None:
    name = world.name
    request = {"name": name, "cluster": "prod", "confirm": "prod"}
    tasks = [
        {**apply(new_cluster=True, kubeconfig=str(tmp_path / "missing")), "check_mode": True},
        {**apply(), "check_mode": True},
        {**apply(quiet=True), "check_mode": True},
        apply(),
        apply(),
        {"quorum.kubeadm.addon_remove": request, "vars": {"kube_addons": []}},
    ]
    output = play(world, tmp_path, "localhost", tasks)
    assert output.count(f"\n    create  Secret {name}/login\n") == 2
    assert f"\n  {name} 1.0.0: up to date\n" in output
    assert "visible" in output
    assert f"\n  delete  Secret {name}/login\n" in output
    assert world.record() is None


def test_requests_are_relayed_through_the_delegated_host(world: World, tmp_path: Path) -> None:
    """Only a module on that host finds the kubeconfig, because only it has this home directory."""
    task = {**apply(kubeconfig=f"~/{world.kubeconfig.name}"), "environment": {"HOME": str(world.kubeconfig.parent)}}
    play(world, tmp_path, "cp1", [task])
    assert world.get(world.obj("ConfigMap", "login"))["data"]["password"] == PASSWORD
    assert world.record()


def test_the_controllers_kubeconfig_is_preferred_if_it_works(world: World, tmp_path: Path) -> None:
    """Each task has one kubeconfig that works, so it fails if it uses the other."""
    missing = str(tmp_path / "missing")
    direct = apply(kubeconfig=missing, controller_kubeconfig=str(world.kubeconfig))
    relayed = {**apply(controller_kubeconfig=missing), "check_mode": True}
    assert f"\n  {world.name} 1.0.0: up to date\n" in play(world, tmp_path, "cp1", [direct, relayed])


def test_an_addon_that_is_installed_but_not_listed_counts_for_the_others(world: World, tmp_path: Path) -> None:
    world.site(world.addon([], name="unlisted", namespace="storage"))
    play(world, tmp_path, "localhost", [apply()])
    seen = world.get(world.obj("ConfigMap", "cluster"))["data"]["seen"]
    assert seen == f"{world.name} unlisted {world.name} kube-flannel kube-system storage"
