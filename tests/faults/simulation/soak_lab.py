# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Applies the model's actions to a lab, and reads the lab's state without Ansible."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.slots import KUBELET_CONF
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.facts import endpoint_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import polling
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextStep, Wait, read_step
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import STATIC_PODS
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.operations import OPERATIONS
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.kubeconfig import load
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.leftovers import RELOAD_HAPROXY
from lab import faults, inventory, nodes, sshkey
from lab.podman import containers, inside
from lab.shell import parallel, say, wait_for
from tests import failed_runs
from tests.e2e.kubectl_probe import kubectl_probing
from tests.e2e.observer import ADMIN_CONF
from tests.e2e.support import Site, first_errors
from tests.faults.recovery.restore import DRAINED
from tests.faults.simulation.soak_backups import Backups
from tests.faults.simulation.soak_rounds import RunResult
from tests.faults.simulation.soak_tracker import Facts, facts_of
from tests.faults.support.cases import ETCDCTL
from tests.faults.support.killing import Point, kill_at
from tests.lanes import KUBE_VERSION
from tests.model import actions
from tests.model.actions import PREVIEWED, Action, Play
from tests.model.inventory import API_FLAGS, DEFAULTS, UNKNOWN_FLAG, VIP_VARIABLE, Inventory
from tests.model.machine import Files
from tests.model.observation import HostState, Observation, host_state, node_states
from tests.model.recovery import VERIFY
from tests.model.simulation import FAILED, KILLED, PASSED, apply
from tests.model.world import World

RUN_SECONDS = 30 * 60
# After a long outage of its API server, a kubelet can need 130 seconds to report Ready again. It compares its status
# with a cached Node, whose watch and then whose list each back off for up to a minute, and it does so every 10 seconds.
SETTLE_SECONDS, POLL_SECONDS = 150, 5
LOCK_SECONDS = 180
# The cluster has settled by then, but HAProxy may not have noticed yet.
KUBECTL_SECONDS = 30
WAIT_FOR_LOCK = Wait("that run has ended")
RESTORES = ("restore_etcd", "recover_quorum", "restore_cluster")
CONFIRMATION = re.compile(r"-e confirm=(\S+)")
READ_FILES = """python3 - <<'END'
import glob, json
print(json.dumps({{path: open(path).read() for pattern in {patterns} for path in glob.glob(pattern)}}))
END"""
PATHS = sorted({KUBELET_CONF, f"{STATIC_PODS}/*", *(operation.path for operation in OPERATIONS)})


class LabCluster:
    def __init__(self, site: Site, backups: Backups) -> None:
        self.site, self.settings, self.backups = site, site.settings, backups
        self.hosts, self.has_killed = Inventory().hosts, False
        # Playbooks run at the cluster's version, as in the model.
        site.version = ""

    def write_inventory(self, listed: Inventory) -> None:
        self.hosts = listed.hosts
        content: Any = inventory.inventory(
            self.settings, map(self.settings.node, listed.hosts), sshkey.ensure(self.settings)
        )
        content["all"]["vars"] |= {
            name: value for name, value in listed.variables.items() if value != DEFAULTS.get(name)
        }
        if not listed.variables[VIP_VARIABLE]:
            del content["all"]["vars"][VIP_VARIABLE]
        if UNKNOWN_FLAG in listed.variables[API_FLAGS]:
            content["all"]["vars"]["kube_control_plane_pods_timeout"] = 60
        (self.site.inventory / "hosts.yml").write_text(yaml.safe_dump(content, sort_keys=False), encoding="utf-8")

    def running(self) -> list[str]:
        return [name for name, container in containers(self.settings).items() if container.running]

    def change(self, action: Action, world: World) -> None:
        say(f"soak: {action}")
        if isinstance(action, actions.PowerOff | actions.Destroy) and action.host in self.running():
            faults.kill(self.settings, [action.host])
        elif isinstance(action, actions.PowerOn) and world.machines[action.host].is_on:
            nodes.power_on(self.settings, [action.host])
        elif isinstance(action, actions.Wipe):
            nodes.recreate(self.settings, [action.host])
        elif isinstance(action, actions.ReloadHaproxy):
            inside(self.settings, action.host, RELOAD_HAPROXY)
        self.write_inventory(world.inventory)

    def _run(self, playbook: str, options: Mapping[str, Any], kill_after: int = 0) -> tuple[RunResult, str]:
        """The result, and the output."""
        failures, report = self.site.work / "failures.json", self.site.work / "verify.json"
        report.unlink(missing_ok=True)
        point = Point("", "changed: ", 0.5, kill_after) if kill_after else Point("", "", RUN_SECONDS, 0)
        variables = json.dumps({**options, "verify_output_file": str(report)})
        environment = failed_runs.recording(failures)
        run = kill_at(self.site, f"playbooks/{playbook}.yml", point, "-e", variables, **environment)
        if run.reached and kill_after:
            return RunResult(KILLED), run.text
        rows = json.loads(report.read_text(encoding="utf-8"))["verify"]["rows"] if report.exists() else []
        steps = [step for _host, step in failed_runs.next_steps(failures)] if run.status else []
        steps += [read_step(row) for row in rows if row["status"] == "warn"]
        return RunResult(FAILED if run.status else PASSED, steps, first_errors(run.text)), run.text

    def _run_unlocked(self, playbook: str, options: Mapping[str, Any], kill_after: int = 0) -> tuple[RunResult, str]:
        """The model has no run lock, so this waits until that of a killed run has expired."""
        for _attempt in polling.attempts(LOCK_SECONDS, POLL_SECONDS):
            result, text = self._run(playbook, options, kill_after)
            if not any(WAIT_FOR_LOCK in step.actions for step in result.next_steps):
                break
        return result, text

    def play(self, play: Play, world: World, kill_after: int) -> RunResult:
        say(f"soak: {play}{f', to be killed after {kill_after} changes' if kill_after else ''} ...")
        options = {**play.options, **self.backups.options_of(play, self.running())}
        if play == VERIFY and apply(world, play).status != PASSED:
            options["verify_timeout"] = 10
        if options.get("confirm") == PREVIEWED:
            del options["confirm"]
            result, text = self._run_unlocked(play.playbook, options)
            if found := CONFIRMATION.search(text):
                result, text = self._run_unlocked(play.playbook, {**options, "confirm": found[1]}, kill_after)
        else:
            result, text = self._run_unlocked(play.playbook, options, kill_after)
        self.has_killed = result.status == KILLED
        self.backups.collect(self.running(), is_manual=play.playbook == "backup_etcd" and result.status == PASSED)
        say(f"soak: {play.playbook} {result.status} {result.message}")
        return replace(result, next_steps=[_in_model_terms(step) for step in result.next_steps])

    def _host(self, name: str) -> HostState:
        text = inside(self.settings, name, READ_FILES.format(patterns=PATHS), check=False)
        if not text:
            return HostState(name)
        drained = inside(self.settings, name, DRAINED, check=False).split() if name.startswith("lb") else []
        return host_state(name, Files(json.loads(text).items()), drained)

    def _answers(self, hosts: list[HostState], pod: str, command: str) -> Iterator[tuple[str, Any]]:
        """The output of a command on each host that has this static pod, where it succeeds."""
        for host in hosts:
            if pod in dict(host.static_pods):
                script = f'out=$({command.format(address=self.settings.node(host.name).address)}) && printf %s "$out"'
                if text := inside(self.settings, host.name, script, check=False):
                    yield host.name, json.loads(text)

    def _read(self) -> Observation:
        hosts = list(parallel(self._host, self.hosts))
        # Listing the members is a linearizable read, so only those with quorum answer.
        lists = dict(self._answers(hosts, "etcd", f"{ETCDCTL} --dial-timeout=2s member list -w json"))
        names = {f"https://{self.settings.node(name).address}:2380": name for name in self.site.cluster.names}
        listed = next((answer["members"] for answer in lists.values()), ())
        voters = {names[member["peerURLs"][0]]: not member.get("isLearner") for member in listed}
        members = tuple(sorted((name, votes, name in lists) for name, votes in voters.items()))
        kubectl = f"kubectl --kubeconfig {ADMIN_CONF} --server https://{{address}}:6443 --request-timeout 5s"
        query = f"{kubectl} get nodes,configmaps -n kube-system -o json"
        serving = [host for host in hosts if host.name in lists]
        _name, found = next(self._answers(serving, "kube-apiserver", query), ("", {"items": []}))
        stored = next((item for item in found["items"] if item["metadata"]["name"] == "kubeadm-config"), None)
        version = yaml.safe_load(stored["data"]["ClusterConfiguration"])["kubernetesVersion"] if stored else ""
        node_objects = (item for item in found["items"] if item["kind"] == "Node")
        return Observation(tuple(hosts), members, node_states(node_objects), version)

    def leader(self) -> str:
        hosts = list(parallel(self._host, self.hosts))
        for name, (row,) in self._answers(hosts, "etcd", f"{ETCDCTL} --dial-timeout=2s endpoint status -w json"):
            if row["Status"].get("leader") == row["Status"]["header"]["member_id"]:
                return name
        return ""

    def kubeconfig_host(self) -> str:
        address = endpoint_of(load(str(self.site.cluster.kubeconfig)).server)[0]
        return next((name for name in self.site.cluster.names if self.settings.node(name).address == address), "")

    def kubectl_error(self) -> str:
        kubectl = self.settings.cache / "bundles" / KUBE_VERSION / "bin" / "kubectl"
        with kubectl_probing(kubectl, self.site.cluster.kubeconfig, rate=1.0) as probe:
            works = any(probe.successes for _attempt in polling.attempts(KUBECTL_SECONDS, 0.5))
        return "" if works else "; ".join(probe.errors) or "no answer"

    def _is_busy(self) -> bool:
        """A module of a killed run continues on its host."""
        script = "pgrep -f '^/usr/bin/python3$'"
        return any(parallel(lambda name: inside(self.settings, name, script, check=False), self.running()))

    def observe(self, is_expected: Callable[[Facts], bool]) -> Facts:
        if self.has_killed:
            wait_for("the modules of the killed run", lambda: not self._is_busy(), RUN_SECONDS, pause=POLL_SECONDS)
        for _attempt in polling.attempts(SETTLE_SECONDS, POLL_SECONDS):
            facts = facts_of(self._read())
            if is_expected(facts):
                break
        return facts


def _in_model_terms(step: NextStep) -> NextStep:
    """The model knows backups by name, and has its own confirmation texts."""
    entries = step.action_entries
    for action in (action for way in entries.get("next_actions", ()) for action in way):
        options = action.get("options", {})
        options.pop("pki_archive", None)
        if "snapshot" in options:
            options["snapshot"] = Path(options["snapshot"]).stem
        if "confirm" in options and action.get("name", RESTORES[0]) in RESTORES and options["confirm"] != "kubernetes":
            options["confirm"] = PREVIEWED
    return read_step({"next_step": str(step), **entries})
