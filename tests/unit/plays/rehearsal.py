# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbooks with doubles for the modules: which module is called on which host, in which order, with what.

Ansible itself runs, with the real plays, roles, variables, filters and steps. Every module, and every step with
SIDE_EFFECTS, records its call and returns the test's answer. Nothing is changed anywhere: the hosts are directories.
"""

from __future__ import annotations

import functools
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import yaml

from tests.unit.plays import forked_playbook
from tests.unit.plugins.module_utils.self_signed import self_signed
from tests.unit.preflight_world import PLANES, VIP, WORKERS, World

ROOT = Path(__file__).parents[3]
COLLECTION = "ansible_collections/quorum/kubeadm"
SECONDS = 1800
# The plans call these in check mode, to find out whether a later stage would be refused.
DRY_RUNS = ("addon_apply", "encryption_rewrite", "kube_apply", "pod_network_apply", "static_pods")
GROUPS = {"control_plane": "kube_control_plane", "worker": "kube_node", "lb": "kube_lb", "etcd": "etcd"}
# What Ansible says about the collection's own plays. The collection's deprecations name the collection instead.
ANSIBLE_WARNINGS = re.compile(
    r"Could not match supplied host pattern\S* \S+ \S+|Found variable using reserved name \S+"
    r"|discovered Python interpreter|will be removed from ansible-core|Encountered \d+ template error"
    r"|found a duplicate dict key|Found duplicate mapping key \S+|loop variable \S+ is already in use"
    r"|\S+ is empty and had no tasks"
)
# Output that is not meant for people: a debug task that prints a mapping, a placeholder, and the prompt of `pause`.
RAW_OUTPUT = re.compile(r'"msg": (?:\[ )?\{ "\w+"|<host>|Pausing for \d+ seconds')
# It stands in for the module on the controller, where a call costs a fraction of one on a host.
DOUBLE = """
import json, os, pathlib

from ansible.plugins.action import ActionBase
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.role_inputs import derived_facts
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.variable_options import Variables
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import desired_settings


class ActionModule(ActionBase):
    supports_check_mode = True

    def run(self, tmp=None, task_vars=None):
        home = pathlib.Path(os.environ["REHEARSAL_HOME"])
        name = self._task.action.rpartition(".")[2]
        host = self._task.delegate_to or task_vars["inventory_hostname"]
        asked = dict(self._task.args)
        asked |= Variables(task_vars, self._templar.template).options(asked.pop("variables", {}))
        with open(home / "calls.jsonl", "a") as stream:
            stream.write(json.dumps([name, host, plain(asked), self._task.check_mode]) + "\\n")
        # A file for each host: with a thousand of them, none reads what the others answer.
        files = [home / "answers" / name / f"{key}.json" for key in (host, "*")]
        answer = next((json.loads(file.read_text()) for file in files if file.exists()), {})
        # A list is used up, one answer for each call.
        if isinstance(answer, list):
            count = home / f"count_{name}_{host}"
            number = int(count.read_text()) if count.exists() else 0
            count.write_text(str(number + 1))
            answer = answer[min(number, len(answer) - 1)]
        # As the real action does.
        if name == "node_info" and "node" in answer:
            answer["node"] |= derived_facts(answer["node"])
        if name == "upgrade_record" and asked["event"] == "failed":
            answer = {"failed": True, "msg": f"The run stopped at {asked['node']}"}
        if name == "api_route":
            answer = {"reached": True, **answer}
        if asked.get("desired") and "node" in answer:
            answer["node"]["desired"] = desired_settings.read(asked["desired"], task_vars, self._templar.template)
        return {"changed": False, **answer}
"""

# For Ansible's own module: a service of the machine that runs the tests is none of theirs.
SYSTEMCTL = """#!/bin/sh
case "$*" in
*show*) printf 'LoadState=loaded\\nActiveState=active\\n' ;;
*) printf '["systemctl", "", {"state": "%s"}, false]\\n' "$*" >>@calls@ ;;
esac
"""


def write_collection(folder: Path, checkout: Path = ROOT) -> None:
    """Write a copy of the collection in which doubles replace the modules."""
    target = folder / COLLECTION
    for part in ("roles", "playbooks", "meta"):
        shutil.copytree(checkout / part, target / part)
    plugins = target / "plugins"
    for part in ("module_utils", "filter", "lookup", "plugin_utils", "doc_fragments"):
        shutil.copytree(checkout / "plugins" / part, plugins / part, ignore=shutil.ignore_patterns("__pycache__"))
    (plugins / "action").mkdir()
    (plugins / "modules").mkdir()
    shutil.copy(checkout / "plugins" / "action" / "step.py", plugins / "action")
    for name in {path.stem for path in (checkout / "plugins" / "modules").glob("*.py")} - {"step"}:
        (plugins / "action" / f"{name}.py").write_text(DOUBLE)
        (plugins / "modules" / f"{name}.py").touch()
    for step in (plugins / "plugin_utils" / "steps").rglob("*.py"):
        if "SIDE_EFFECTS = True" in step.read_text():
            step.write_text(f"{DOUBLE}\n\nStep = ActionModule\n")


@functools.cache
def shared_collection() -> tempfile.TemporaryDirectory[str]:
    """The directory with the copy that the rehearsals of this process share. It is removed when the process exits."""
    directory = tempfile.TemporaryDirectory(prefix="rehearsals-")
    write_collection(Path(directory.name))
    return directory


@dataclass(frozen=True)
class Call:
    """A module that was called."""

    module: str
    host: str
    arguments: Mapping[str, Any]
    check: bool = False


@dataclass
class Rehearsal:
    """The files of one test's runs. answers: module to host ("*" is any) to its answer, or several.

    forked: from a process that has imported Ansible, which is quicker; not for who measures the run.
    variables: of the inventory; None for one that it does not set.
    inventory_file: a file instead of the world's inventory; "" for a run without any.
    """

    folder: Path
    world: World
    answers: dict[str, dict[str, Any]] = field(default_factory=dict)
    variables: dict[str, Any] = field(default_factory=dict)
    forks: int = 10
    forked: bool = True
    inventory_file: str | None = None
    output: str = ""

    def __post_init__(self) -> None:
        program = self.folder / "bin" / "systemctl"
        program.parent.mkdir(parents=True)
        program.write_text(SYSTEMCTL.replace("@calls@", str(self.folder / "calls.jsonl")))
        program.chmod(0o755)

    def own_collection(self) -> Path:
        """Give this rehearsal a copy of the collection that it may change, and return its path. Its runs are slower."""
        if not (self.folder / COLLECTION).exists():
            write_collection(self.folder)
        return self.folder / COLLECTION

    def inventory(self) -> dict[str, Any]:
        """The world's hosts, each with a directory of its own."""
        here = {
            "ansible_connection": "local",
            "ansible_python_interpreter": sys.executable,
            "ansible_pipelining": False,
        }

        def variables(name: str) -> dict[str, Any]:
            return {**here, "ansible_remote_tmp": str(self.folder / f"host_{name}")}

        children: dict[str, Any] = {}
        for name, host in self.world.hosts.items():
            for group in host["groups"]:
                own = {**variables(name), "kube_node_ip": host["ansible_host"], "ansible_host": host["ansible_host"]}
                children.setdefault(GROUPS[group], {"hosts": {}})["hosts"][name] = own
        every = {
            "kube_vip": self.world.cluster["kube_vip"] or None,
            "kube_local_proxy": self.world.cluster.get("kube_local_proxy"),
            "kube_local_proxy_port": self.world.cluster.get("kube_local_proxy_port"),
            "kube_version": self.world.cluster["kube_version"],
            "kube_source": "bundle",
            "kube_control_plane_encryption_at_rest": False,
            "kube_kubeconfig": str(self.folder / "kubeconfig"),
            **self.variables,
        }
        every = {name: value for name, value in every.items() if value is not None}
        return {"all": {"vars": every, "hosts": {"localhost": variables("localhost")}, "children": children}}

    def play(self, playbook: str, *words: str) -> int:
        """Run it and return the exit code. A run that succeeds must have no warning from Ansible itself."""
        status = self._run(playbook, *words)
        warnings = ANSIBLE_WARNINGS.findall(" ".join(self.output.split()))
        assert status or not warnings, f"Ansible warns: {warnings}"
        raw = RAW_OUTPUT.findall(" ".join(self.output.split()))
        assert not raw, f"Print a sentence instead of {raw}"
        return status

    def _run(self, playbook: str, *words: str) -> int:
        (self.folder / "hosts.yml").write_text(yaml.safe_dump(self.inventory()))
        shutil.rmtree(self.folder / "answers", ignore_errors=True)
        for module, answers in self.answers.items():
            (self.folder / "answers" / module).mkdir(parents=True)
            for host, answer in answers.items():
                (self.folder / "answers" / module / f"{host}.json").write_text(json.dumps(answer))
        (self.folder / "calls.jsonl").write_text("")
        (self.folder / "ansible.cfg").write_text("[defaults]\ninternal_poll_interval = 0.02\n")
        shared = not (self.folder / COLLECTION).exists()
        collections = Path(shared_collection().name) if shared else self.folder
        environment = {
            **os.environ,
            "PATH": f"{self.folder / 'bin'}:{os.environ['PATH']}",
            "ANSIBLE_COLLECTIONS_PATH": str(collections),
            "ANSIBLE_CONFIG": str(self.folder / "ansible.cfg"),
            "ANSIBLE_FORKS": str(self.forks),
            "ANSIBLE_NOCOLOR": "1",
            "ANSIBLE_GATHERING": "explicit",
            "PYTHONPATH": "",
            "REHEARSAL_HOME": str(self.folder),
        }
        path = collections / COLLECTION / "playbooks" / f"{playbook}.yml"
        source = str(self.folder / "hosts.yml") if self.inventory_file is None else self.inventory_file
        words = (*(("-i", source) if source else ()), str(path), *words)
        if self.forked:
            status, self.output = forked_playbook.run(words, environment, SECONDS, preload=shared)
            return status
        command = [str(Path(sys.executable).parent / "ansible-playbook"), *words]
        done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=SECONDS, check=False)
        self.output = done.stdout + done.stderr
        return done.returncode

    def settle(self, *members: str, sick: str = "") -> None:
        """Answers of a cluster of the world's nodes; sick: one whose kubelet, etcd and API server are silent."""
        hosts = self.world.hosts
        known = [name for name in hosts if name in self.world.nodes]
        nodes = [name for name in known if self.world.kubernetes(name)["kubelet_conf"] or name == sick]
        planes = [name for name in nodes if "control_plane" in hosts[name]["groups"]]
        told = [
            {
                "name": name,
                "role": "control_plane" if name in planes else "worker",
                "ready": name != sick,
                "unschedulable": False,
            }
            for name in nodes
        ]
        live = [f"https://{hosts[name]['ansible_host']}:6443" for name in planes if name != sick]
        answer = {"version": self.world.cluster["kube_version"], "error": ""}
        versions = dict.fromkeys([f"https://{VIP}:6443", *live] if self.world.cluster["kube_vip"] else live, answer)
        ages = {name: 300.0 if name == sick else 3.0 for name in nodes}
        cluster = {"nodes": told, "leases": ages, "silent_nodes": [sick] if sick else [], "api_versions": versions}
        etcd = {"members": [self.world.member(name) for name in members], "voters": len(members)}
        self.answers |= {
            "node_info": {name: {"node": {"receipts": {}, **node}} for name, node in self.world.nodes.items()},
            "cluster_info": {"*": {"cluster": cluster}},
            "control_plane_info": {name: {"control_plane": {"name": name, "api": name != sick}} for name in planes},
            "kube_drain": {"*": {"blocked": []}},
            "node_reset": {"*": {"leftovers": []}},
            "reconcile_step": {"*": {"node": {"is_started": True, "networks": {}}, "steps": [], "notes": []}},
            "host_config": {"*": {"stale_units": [], "steps": []}},
            "lb_backend": {"*": {"answered": True, "servers": {name: {"up": True} for name in planes}}},
            "bootstrap_token": {"*": {"token": "abcdef.0123456789abcdef", "token_id": "abcdef"}},
            "certificate_key": {"*": {"key": "1" * 64, "expires": "2026-01-31T12:15:00Z"}},
            "addon_verify": {"*": {"rows": [], "notes": [], "seconds": {}}},
            "cluster_verify": {"*": {"rows": [], "notes": [], "seconds": {}}},
            "etcd_info": {"*": {"etcd": {**etcd, "healthy_voters": len(members), "tolerance": 1, "findings": []}}},
        }

    @property
    def calls(self) -> list[Call]:
        """What was called, in its order."""
        return [Call(*json.loads(line)) for line in (self.folder / "calls.jsonl").read_text().splitlines()]

    def of(self, module: str, host: str = "") -> list[Call]:
        """The calls of one module."""
        return [call for call in self.calls if call.module == module and host in ("", call.host)]

    def order(self) -> list[str]:
        """What changes something, as "module host", in its order; the same call again and again once."""
        looks = {"addon_verify", "api_route", "cluster_verify", "etcd_gate", "port_probe", "run_lock"}
        words = [
            f"{call.module} {call.arguments.get('node') or call.host}"
            for call in self.calls
            if not call.module.endswith("_info")
            and call.module not in looks
            and not (call.check and call.module in DRY_RUNS)
            and call.arguments.get("state") not in ("queried", "checked")
        ]
        return [word for number, word in enumerate(words) if number == 0 or words[number - 1] != word]


def serving(folder: Path, *, local_proxies: bool = False, vip: bool = True) -> Rehearsal:
    """A cluster that `verify` has nothing against. The first control plane leads etcd. Only proxies need no VIP."""
    world, active = World(), {"active": "active"}
    text = self_signed(folder / "ca.pem").read_text()
    for name in (*PLANES, *WORKERS):
        world.node_of(name, ca_pem=text[text.index("-----BEGIN CERT") :])
        world.nodes[name]["units"] = {"containerd": active, "kubelet": active}
    for name in ("lb1", "lb2"):
        world.nodes[name]["units"] = {"haproxy": active, "keepalived": active}
        world.nodes[name]["listening"] = [{"port": 6443, "address": "0.0.0.0", "process": "haproxy"}]
    world.nodes["lb1"]["addresses"].append({"interface": "eth0", "address": VIP, "prefix": 32, "family": 4})
    members = [world.member(name, leader=name == PLANES[0]) for name in PLANES]
    world.etcd_runs(*PLANES, members=members)
    world.answers(VIP, *(world.hosts[name]["ansible_host"] for name in PLANES))
    if local_proxies:
        world.with_local_proxies(vip=vip)
    made = Rehearsal(folder / "rehearsal", world)
    made.settle(*PLANES)
    made.answers["etcd_info"]["*"]["etcd"]["members"] = members
    servers = {name: {"up": True, "admin": "ready"} for name in PLANES}
    made.answers["lb_backend"] = {"*": {"answered": True, "servers": servers, "backends_up": 3}}
    return made


def watched(folder: Path, *monitors: str) -> Rehearsal:
    """A cluster that these hosts watch."""
    plays = serving(folder)
    plays.answers["monitor_certificate"] = {"*": {"ca": "CA", "request": "REQUEST", "certificate": "CERTIFICATE"}}
    inventory = plays.inventory()
    inventory["all"]["children"]["kube_monitor"] = {"hosts": {name: {} for name in monitors}}
    source = folder / "inventory.yml"
    source.write_text(yaml.safe_dump(inventory))
    plays.inventory_file = str(source)
    return plays
