"""One run of a playbook: its options and registered results, and the tasks that most playbooks share."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import cache
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.inventory import ROTATION_CONFIG_MAP
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import ClusterLayout, make_layout
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import (
    THEN_RERUN,
    Manual,
    NextStep,
    steps_of_failure,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.operations import CA_ROTATION
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.unfinished import config_map_refusal
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import DEFAULT_VERSION
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions import registers
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.step_action import step_class
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.common.cluster_version import find_version
from tests.model import modules
from tests.model.inventory import ADDRESSES, PROXIES, VERSION, VIP_VARIABLE, desired_settings
from tests.model.machine import Machine
from tests.model.modules import Result
from tests.model.world import World

_step_class = cache(step_class)
_DISPLAY = SimpleNamespace(
    columns=120, display=lambda *_, **__: None, warning=lambda _text: None, error=lambda _text: None
)
_LOADER = SimpleNamespace(load_from_file=cache(lambda path: yaml.load(Path(path).read_text(), yaml.CSafeLoader)))
_CONNECTION = SimpleNamespace(_shell=SimpleNamespace(tmpdir="unused"))


class TaskFailedError(Exception):
    """A task has ended the run. A refusal is the failure of a check, as opposed to that of a change."""

    def __init__(self, message: str, steps: Iterable[NextStep], *, is_refusal: bool) -> None:
        super().__init__(message)
        self.steps, self.is_refusal = tuple(steps), is_refusal


def fail(message: str, host: str = "") -> TaskFailedError:
    """A failure that only a person can explain, such as a timeout or an unreachable host."""
    return TaskFailedError(message, [NextStep(Manual("Fix the cause", host), ", ", THEN_RERUN)], is_refusal=False)


def task_failure(result: Mapping[str, Any], *, is_refusal: bool) -> TaskFailedError:
    details = [f"{item['host']}: {item['found']}" for item in result.get("findings") or () if item["level"] == "fatal"]
    steps = [step for _host, step in steps_of_failure(result)]
    return TaskFailedError("; ".join(details) or str(result.get("msg")), steps, is_refusal=is_refusal)


def _loop_result(results: Mapping[str, Result]) -> Result:
    return {"results": [{"ansible_loop_var": "item", "item": name, **result} for name, result in results.items()]}


class Run:
    def __init__(self, world: World, playbook: str, options: Mapping[str, Any]) -> None:
        self.world, self.playbook, self.options = world, playbook, options
        self.variables = {**world.inventory.variables, **options}
        self.groups = world.inventory.groups
        self.hostvars: dict[str, Result] = {name: {"ansible_host": ADDRESSES[name]} for name in world.inventory.hosts}
        self.play_hosts = list(world.inventory.hosts)
        self.registered: Result = {registers.PLAYBOOK_OPTIONS: {"playbook": playbook}}
        self.layout = self.derive_layout()
        # The groups that the plans have formed, each host's inputs, and the groups that plays have run on.
        self.scheduled: dict[str, list[str]] = {}
        self.inputs: dict[str, Result] = {}
        self.plays: list[str] = []
        # The next steps that the run prints without failing.
        self.printed: list[NextStep] = []
        self.is_before_the_plan = False
        # Whether something has failed during this run, and whether the run has yet to get a chance to notice.
        self.has_outage = False
        self.is_surprised = False
        self.variables.setdefault(VERSION, self._running_version())
        for variables in self.hostvars.values():
            variables.update(self.variables)

    def derive_layout(self, leaving: Sequence[str] = ()) -> ClusterLayout:
        given = {
            "vip": self.variables[VIP_VARIABLE],
            "local_proxy": self.variables[PROXIES],
            "leaving": ",".join(leaving),
        }
        self.layout = make_layout(self.groups, self.hostvars.__getitem__, given)
        self.registered[registers.LAYOUT] = {**self.layout.as_dict(), "layout": self.layout.as_dict()}
        return self.layout

    def control_plane_facts(self) -> dict[str, Result]:
        return {name: modules.node_info(self.world.machines[name]) for name in self.layout.control_planes}

    def _running_version(self) -> str:
        facts = self.control_plane_facts()
        found = find_version({"snapshot": "", "control_planes": facts, "etcd_machines": {}, "kubeconfig": ""})
        return str(found.version) if found else DEFAULT_VERSION

    @property
    def version(self) -> str:
        return str(self.variables[VERSION])

    def option(self, name: str, default: Any = "") -> Any:
        return self.options.get(name, default)

    def machine(self, name: str) -> Machine:
        """The machine that a task runs on."""
        if not self.world.machines[name].is_on:
            raise fail(f"{name} is unreachable", name)
        return self.world.machines[name]

    def reachable(self, names: Iterable[str]) -> list[Machine]:
        return [self.world.machines[name] for name in names if self.world.machines[name].is_on]

    def documents(self, name: str) -> list[Result]:
        """The kubeadm configuration that the inventory gives this control plane."""
        return list(desired_settings(name, self.variables)["documents"])

    def register(self, name: str, results: Mapping[str, Result]) -> None:
        for host, result in results.items():
            self.hostvars[host][name] = result

    def register_once(self, name: str, result: Result) -> Result:
        self.registered[name] = result
        self.register(name, dict.fromkeys(self.hostvars, result))
        return result

    def step(self, name: str, /, host: Any = "", **arguments: Any) -> Result:
        """Run one of the collection's steps, as quorum.kubeadm.step does."""
        step: Any = object.__new__(_step_class(name))
        step._task = SimpleNamespace(action=name, args=arguments, check_mode=False, async_val=0)
        step._connection, step._display, step._supports_check_mode = _CONNECTION, _DISPLAY, True
        step._loader = _LOADER
        step.option = lambda option, _task_vars: self.options.get(option)
        task_vars = {
            **self.hostvars.get(host, {}),
            **self.variables,
            **self.registered,
            "hostvars": self.hostvars,
            "groups": self.groups,
            "inventory_hostname": host,
            "ansible_play_hosts_all": self.play_hosts,
            "ansible_play_batch": self.play_hosts,
        }
        result: Result = step.run(None, task_vars)
        if result.get("failed"):
            raise task_failure(result, is_refusal=True)
        return result

    def schedule(self, members: Iterable[Mapping[str, Any]]) -> None:
        for member in members:
            self.inputs[member["name"]] = member.get("inputs", {})
            for group in member["groups"]:
                hosts = self.scheduled.setdefault(group, [])
                hosts += [] if member["name"] in hosts else [member["name"]]

    def hosts(self, group: str) -> list[str]:
        """The hosts of the next play. test_drivers.py compares the order of these calls with the playbook."""
        self.plays.append(group)
        self.wait()
        return self.scheduled.get(group, [])

    def play(self, group: str) -> list[Machine]:
        return [self.machine(name) for name in self.hosts(group)]

    def wait(self) -> None:
        """Marks a point that real runs reach after minutes, such as the end of a drain or the next machine's turn.

        No check can rule out that a machine fails a moment after it. But if one has failed before this point, the run
        is to blame for going on to take the API down.
        """
        self.is_surprised = False

    @contextmanager
    def before_the_plan(self) -> Iterator[None]:
        """For steps that may precede a refusal: undoing what an interrupted run has left, or shutting out a thief."""
        self.is_before_the_plan = True
        try:
            yield
        finally:
            self.is_before_the_plan = False

    def take_lock(self) -> None:
        store = self.world.store if self.world.ready_apis else None
        is_permitted = self.playbook == "add_nodes" and {*self.option("nodes").split(",")} <= {
            *self.layout.load_balancers
        }
        if (
            store
            and not is_permitted
            and ROTATION_CONFIG_MAP in store.objects
            and not CA_ROTATION.allows(self.playbook)
        ):
            raise config_map_refusal(self.playbook, CA_ROTATION, store.objects[ROTATION_CONFIG_MAP])

    def read_hosts(self, names: Iterable[str], *, probes: bool = False, replaced: str = "") -> dict[str, Result]:
        """Start a play on these hosts with node_info. Returns the facts of those that respond."""
        self.play_hosts, results = list(names), {}
        for name in self.play_hosts:
            desired = desired_settings(name, self.variables) if name in self.groups["kube_control_plane"] else None
            results[name] = modules.node_info(
                self.world.machines[name], self.layout.api_urls if probes else (), desired, replaced
            )
        self.register(registers.PREFLIGHT_FACTS, results)
        return {name: result["node"] for name, result in results.items() if "node" in result}

    def check_unfinished(self, *, leaving: Sequence[str] = (), targets: Sequence[str] = ()) -> Result:
        return self.step("unfinished_check", leaving=list(leaving), targets=list(targets))

    def check_proxies(self, stopping: Sequence[str], *, has_facts: bool = True, **more: Any) -> None:
        """tasks/cluster/check_proxies.yml. `more` has the other options of the step proxy_check."""
        if not (self.layout.local_proxies and stopping):
            return
        self.register_once(registers.INSPECTED_API, self.cluster_info())
        reads = self.step("proxy_scope", has_facts=has_facts, exempt=more.get("exempt", []))["reads"]
        for host in self.play_hosts:
            nodes = {name: modules.node_info(self.world.machines[name]) for name in reads.get(host, ())}
            self.register(registers.INSPECTED_PROXIES, {host: _loop_result(nodes)})
        self.step("proxy_check", stopping=list(stopping), has_facts=has_facts, **more)

    def cluster_info(self) -> Result:
        return modules.cluster_info(self.world, self.layout.api_urls)

    def etcd_info(self) -> Result:
        return modules.etcd_info(self.world, self.layout.etcd_hosts)

    def balancer_states(self) -> dict[str, Result]:
        return {name: modules.lb_backend(self.world.machines[name]) for name in self.layout.load_balancers}

    def inspect(self, names: Iterable[str], *, leaving: Sequence[str] = (), balancers: bool = True) -> None:
        """tasks/inspect.yml."""
        self.read_hosts(names)
        if interrupted := self.check_unfinished(leaving=leaving)["interrupted_restarts"]:
            with self.before_the_plan():
                for machine in self.reachable(interrupted):
                    machine.recover_pods()
            self.read_hosts(self.play_hosts)
        self.register_once(registers.INSPECTED_API, self.cluster_info())
        self.register_once(registers.INSPECTED_ETCD, self.etcd_info())
        self.register_once(registers.INSPECTED_BALANCERS, _loop_result(self.balancer_states() if balancers else {}))
