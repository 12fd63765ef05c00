# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""addon_verify in a playbook, directly and through a relaying host, and web_request on its own."""

from __future__ import annotations

import getpass
import json
import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from unittest.mock import MagicMock

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.action.addon_verify import ActionModule
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.record import AddonRecord, config_map
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.proof_sandbox import manifest
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.web_request import WebRequest
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.verify.certificate import make_certificate
from tests.integration.addon_world import WebServer
from tests.integration.servers import LOOPBACK, free_port
from tests.integration.support import COLLECTIONS, run_module

PASSWORD = "correct-horse-battery"
STATUS = "/api/v1/namespaces/default/configmaps/addon-status"
OBJECT = manifest("v1", "ConfigMap", "unused")
COMMON = {"version": "1.0.0", "namespace": "default", "kubernetes": "1.30.0"}
FILES: list[dict[str, Any]] = [
    {
        **COMMON,
        "name": "sick",
        "untested": True,
        "images": {"example.com/a:1": None, "example.com/b:1": None},
        "settings": {"password": {"type": "string", "secret": True, "description": "A password."}},
        # The manifest does not exist, so a download would fail.
        "steps": [{"name": "Download", "manifest": f"https://{LOOPBACK}:1/a.yaml", "sha256": "0" * 64}],
        "health": [
            {"name": "It is logged in", "path": STATUS, "expect": "data.ok", "show": "data.error", "hint": "Ask"}
        ],
    },
    {
        **COMMON,
        "name": "well",
        "steps": [{"name": "Objects", "objects": [OBJECT]}],
        "proofs": [
            {"type": "objects", "name": "A is true", "expect": [{"name": "A", "path": STATUS, "expect": "data"}]}
        ],
    },
]
CASES: dict[str, dict[str, Any]] = {
    "whole": {},
    "relayed": {"delegate_to": "node"},
    "check": {"check_mode": True},
    "quick": {"args": {"probe_pods": False}},
    "changed": {"args": {"probe_pods": False, "changed_addons": ["well"], "concerned": ["w1"]}},
    "changed_sick": {"args": {"changed_addons": ["sick"], "concerned": ["w1"]}},
}


@pytest.fixture(scope="module")
def played(kubeconfig: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[dict[str, Any], str]]:
    """The result of each case, and Ansible's output at -vvv."""
    folder = tmp_path_factory.mktemp("addon_verify")
    api = open_api({"kubeconfig": str(kubeconfig), "endpoints": [], "timeout": 10}, dry_run=False)
    objects = [config_map(AddonRecord(one["name"], "1.0.0")) for one in FILES]
    objects.append(manifest("v1", "ConfigMap", "addon-status", data={"error": f"{PASSWORD} is wrong"}))
    for one in FILES:
        (folder / f"{one['name']}.yml").write_text(yaml.safe_dump(one))
    addons = [{"name": str(folder / "sick.yml"), "settings": {"password": PASSWORD}}, str(folder / "well.yml")]
    local = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable}
    # The action relays through a host that needs become. This one becomes the user that it already is.
    user = {"ansible_become": True, "ansible_become_user": getpass.getuser()}
    hosts = {"localhost": local, "node": local | user}
    variables = {"kube_addons": addons, "kube_version": "1.36.3"}
    (folder / "hosts.yml").write_text(yaml.safe_dump({"all": {"hosts": hosts, "vars": variables}}))
    arguments = {"kubeconfig": str(kubeconfig), "nodes": ["node"], "image": "agnhost", "wait_seconds": 0}
    tasks = [{"quorum.kubeadm.addon_verify": arguments, "register": name, **more} for name, more in CASES.items()]
    content = "{{ {" + ", ".join(f"'{name}': {name}" for name in CASES) + "} | to_json }}"
    tasks.append({"ansible.builtin.copy": {"content": content, "dest": str(folder / "results.json")}})
    (folder / "play.yml").write_text(yaml.safe_dump([{"hosts": "localhost", "gather_facts": False, "tasks": tasks}]))
    (folder / "ansible.cfg").touch()
    environment = {"ANSIBLE_COLLECTIONS_PATH": str(COLLECTIONS), "ANSIBLE_CONFIG": str(folder / "ansible.cfg")}
    argv = [str(Path(sys.executable).parent / "ansible-playbook"), "-vvv", "-i", "hosts.yml", "play.yml"]
    try:
        for obj in objects:
            api.apply(obj)
        done = subprocess.run(
            argv, cwd=folder, env=os.environ | environment, capture_output=True, text=True, timeout=300, check=False
        )
        assert done.returncode == 0, done.stdout[-3000:] + done.stderr
        yield json.loads((folder / "results.json").read_text()), done.stdout + done.stderr
    finally:
        for obj in objects:
            api.delete(api.resource(obj).path(obj))


@pytest.mark.parametrize(
    ("case", "sick", "proven"),
    [
        ("whole", "fail", True),
        ("relayed", "fail", True),
        ("check", "fail", False),
        ("quick", "fail", False),
        ("changed", "warn", True),
        ("changed_sick", "fail", True),
    ],
)
def test_what_runs_and_what_fails(played: tuple[dict[str, Any], str], case: str, sick: str, proven: bool) -> None:
    result = played[0][case]
    rows = [
        (row["check"], row["subject"], row["status"]) for row in result["rows"] if row["subject"] in ("sick", "well")
    ]
    proofs = [("add-on proofs", "well", "ok")] if proven else []
    assert rows == [("add-ons", "sick", sick), ("add-ons", "well", "ok"), *proofs]
    assert result["changed"] is False
    assert ("add-on proofs: not run in check mode: well" in result["notes"]) == (case == "check")
    assert any("not run for well" in note for note in result["notes"]) == (case == "quick")


def test_a_secret_that_an_object_repeats_is_hidden(played: tuple[dict[str, Any], str]) -> None:
    results, output = played
    row = results["whole"]["rows"][0]
    assert (row["found"], row["next_step"]) == ("expected: It is logged in; found: (secret) is wrong", "Ask")
    assert PASSWORD not in output


def test_unpinned_images_and_untested_addons_are_notes(played: tuple[dict[str, Any], str]) -> None:
    assert played[0]["whole"]["notes"] == [
        "add-ons with images that are not pinned by digest: sick",
        "add-ons that are marked untested: sick",
    ]


def test_web_request_verifies_the_certificate(tmp_path: Path) -> None:
    server, host = WebServer(tmp_path, tls=True), "a.test"
    certificate, key = make_certificate(host)
    server.add_certificate(host, certificate, key)
    server.pages[host] = 200, "hello"
    arguments = {"address": LOOPBACK, "port": server.port, "host": host, "ca": certificate}
    try:
        good = run_module("web_request", arguments)["response"]
        other = run_module("web_request", arguments | {"ca": make_certificate(host)[0]})["response"]
    finally:
        server.stop()
    assert (good["status"], good["body"]) == (200, "hello")
    assert other["connected"]
    assert "another certificate" in other["error"]
    assert not run_module("web_request", arguments | {"port": free_port()})["response"]["connected"]


def test_only_a_node_is_a_fallback_for_the_controller(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def execute(_self: object, module_name: str, module_args: dict[str, Any], **_more: Any) -> dict[str, Any]:
        return run_module(module_name.rpartition(".")[2], module_args)

    monkeypatch.setattr(ActionModule, "_execute_module", execute)
    direct, relayed = (
        ActionModule(MagicMock(delegate_to=host), *(MagicMock() for _ in range(5)))._web_client({})
        for host in ("localhost", "cp1")
    )
    assert direct.fetch_on_node is None
    assert relayed.fetch_on_node
    server = WebServer(tmp_path, tls=False)
    try:
        assert relayed.fetch_on_node(WebRequest(LOOPBACK, server.port, "a.test")).status == 404
    finally:
        server.stop()
