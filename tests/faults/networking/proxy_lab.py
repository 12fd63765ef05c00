# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lab that local_proxies.py and local_proxies_move.py share, and what they observe on its nodes."""

from __future__ import annotations

import json
import re
import shutil
from collections.abc import Callable, Sequence
from pathlib import Path

import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.node import is_finished, is_ready
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.workloads import CONTROL_PLANE_LABEL
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer import local_proxy
from lab import inventory, nodes
from lab import version as lab_version
from lab.podman import containers, inside
from lab.shell import parallel
from tests.e2e.observer import ADMIN_CONF, connect
from tests.e2e.support import Run, Site
from tests.faults.support.logged_campaign import LoggedCampaign
from tests.faults.support.objects import Object
from tests.faults.support.steps import eventually, problem_of, require

MINUTES = 30
PROXY = f"{local_proxy.ADDRESS}:{local_proxy.PORT}"
# A control plane's kubelet uses its own API server.
WORKER_CLIENTS, PLANE_CLIENTS = {"kubelet", "kube-proxy", "flanneld"}, {"kube-proxy", "flanneld"}
CHANGED = re.compile(r"^(\S+) +: ok=\d+ +changed=([1-9]\d*)", re.MULTILINE)
SERVERS = "echo 'show servers state kube_api' | socat - UNIX-CONNECT:/run/haproxy/admin.sock"
SERVER_IS_UP = "2"


class ProxyLab(LoggedCampaign):
    """The containers and the inventory hold all state, so that a new process can resume at any step."""

    def __init__(self, site: Site, campaign: str) -> None:
        super().__init__(site, campaign)
        site.minutes = MINUTES
        # Other campaigns in this lab must not find this inventory.
        site.cluster.work /= campaign
        self.machines = list(site.cluster.names)
        site.version = lab_version.recorded(site.inventory) or site.version
        self.refresh()

    def refresh(self) -> None:
        """Read the lab's machines, and choose a control plane for kubectl."""
        site, existing = self.site, containers(self.site.settings)
        site.cluster.names = sorted(name for name, one in existing.items() if one.node.group)
        for name in (name for name in self.planes if existing[name].running):
            if inside(site.settings, name, f"ls {ADMIN_CONF}", check=False):
                site.admin = name

    @property
    def planes(self) -> list[str]:
        return self.site.cluster.groups.get("control_plane", [])

    @property
    def workers(self) -> list[str]:
        return self.site.cluster.groups.get("worker", [])

    def use_version(self, version: str) -> None:
        self.site.version = version
        lab_version.record(self.site.inventory, version)

    def install(
        self, version: str, prepare: Callable[[Sequence[str]], object], check: Callable[[], object] = str
    ) -> str:
        """Run `site` on fresh machines, or on those of a failed attempt. Returns a remark for the step's note.

        check: the rest of the step. If it fails, the next attempt also keeps the machines.
        """
        site, unfinished = self.site, self.site.cluster.work / "unfinished"
        identity = self._identity()
        resumes = bool(identity) and unfinished.exists() and unfinished.read_text("utf-8") == identity
        if not resumes:
            shutil.rmtree(site.inventory, ignore_errors=True)
            site.cluster.names = list(self.machines)
            site.cluster.recreate()
            self.use_version(version)
            prepare(self.machines)
            unfinished.write_text(self._identity(), encoding="utf-8")
        self.verified("site")
        self.refresh()
        check()
        unfinished.unlink()
        return "; `site` continued a failed attempt" if resumes else ""

    def _identity(self) -> str:
        return " ".join(one.identifier for one in containers(self.site.settings).values())

    def remove(self, name: str) -> None:
        nodes.remove(self.site.settings, [name])
        inventory.write(self.site.settings, self.site.inventory)
        self.refresh()

    def run(self, playbook: str, *options: str, arguments: Sequence[str] = ()) -> Run:
        """Run a playbook that must succeed."""
        run, _cause = self.play(playbook, *options, arguments=arguments)
        require(not run.status, f"{playbook}: {run.problem()}")
        return run

    def verified(self, playbook: str, *options: str, arguments: Sequence[str] = ()) -> Run:
        """Run a playbook whose closing verify must pass."""
        run = self.run(playbook, *options, arguments=arguments)
        require(not problem_of(run), f"{playbook}: {problem_of(run)}")
        return run

    def status(self) -> Object:
        path = self.site.work / "status.json"
        self.run("status", f"output_file={path}")
        return dict(json.loads(path.read_text(encoding="utf-8"))["status"])

    def on_each(self, names: Sequence[str], script: str) -> dict[str, str]:
        return dict(zip(names, parallel(lambda name: inside(self.site.settings, name, script), names), strict=True))

    def unready(self) -> str:
        """The nodes and pods that are not Ready, or ""."""
        found = [
            one for one in self.site.get("nodes,pods", "-A")["items"] if not one["metadata"].get("deletionTimestamp")
        ]
        names = [one["metadata"]["name"] for one in found if not is_ready(one) and not is_finished(one)]
        return f"not Ready: {', '.join(names)}" if names else ""

    def clients_problem(self, endpoint: str) -> str:
        """The components that have no open connection to this endpoint, or ""."""
        wanted = dict.fromkeys(self.planes, PLANE_CLIENTS) | dict.fromkeys(self.workers, WORKER_CLIENTS)
        sockets = self.on_each(list(wanted), f"ss -Htnp state established dst {endpoint}")
        missing = [f"{name} on {node}" for node in wanted for name in sorted(wanted[node] - programs(sockets[node]))]
        return f"not connected to {endpoint}: {', '.join(missing)}" if missing else ""

    def backends_problem(self, names: Sequence[str] = ()) -> str:
        """The nodes whose running HAProxy does not have exactly the control planes in service, or ""."""
        wanted = dict.fromkeys(self.addresses().values(), True)
        answers = self.on_each(names or [*self.planes, *self.workers], SERVERS)
        wrong = [f"{name} has {found}" for name, text in answers.items() if (found := backends(text)) != wanted]
        return f"the backends should be {sorted(wanted)}, but {', '.join(wrong)}" if wrong else ""

    def addresses(self) -> dict[str, str]:
        """The current address of each control plane."""
        return {
            node["metadata"]["name"]: row["address"]
            for node in self.site.get("nodes", "-l", CONTROL_PLANE_LABEL)["items"]
            for row in node["status"]["addresses"]
            if row["type"] == "InternalIP"
        }

    def check_contexts(self, kubeconfig: Path) -> None:
        """A kubeconfig must have a working context for each control plane, and no other server."""
        servers, wanted = context_servers(kubeconfig), {f"https://{one}:6443" for one in self.addresses().values()}
        require(set(servers.values()) == wanted, f"{kubeconfig.name} has {servers} instead of {sorted(wanted)}")
        for context in servers:
            read_through(kubeconfig, context)

    def check_proxies(self) -> None:
        """Every proxy and the controller's kubeconfig must follow the control planes."""
        eventually(self.backends_problem, 20)
        self.check_contexts(self.site.cluster.kubeconfig)


def changed_hosts(run: Run) -> list[str]:
    return [host for host, _count in CHANGED.findall(run.text)]


def programs(sockets: str) -> set[str]:
    """The programs in the output of `ss -p`."""
    return set(re.findall(r'\("([^"]+)",pid=', sockets))


def backends(answer: str) -> dict[str, bool]:
    """Whether each address is in service, from HAProxy's `show servers state`."""
    rows = [line.split() for line in answer.splitlines() if line.split()[1:2] == ["kube_api"]]
    return {row[4]: row[5] == SERVER_IS_UP for row in rows}


def context_servers(kubeconfig: Path) -> dict[str, str]:
    """The server of each context, starting with the current one."""
    content = yaml.safe_load(kubeconfig.read_text(encoding="utf-8"))
    servers = {one["name"]: one["cluster"]["server"] for one in content["clusters"]}
    contexts = sorted(content["contexts"], key=lambda one: one["name"] != content["current-context"])
    return {one["name"]: servers[one["context"]["cluster"]] for one in contexts}


def read_through(kubeconfig: Path, context: str) -> None:
    """Read an object from the controller, with the official client."""
    content = yaml.safe_load(kubeconfig.read_text(encoding="utf-8")) | {"current-context": context}
    with connect(yaml.safe_dump(content)) as api:
        api.core.read_namespace("default")
