"""playbooks/tasks/service/. The collection selects the steps, and its task files give their order."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import cache, partial
from pathlib import Path
from typing import Any

import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.control_plane_check import ControlPlane
from tests.model import kubeconfig, modules
from tests.model.drivers import keepalived, service
from tests.model.modules import Result
from tests.model.run import Run, TaskFailedError, fail

TASKS = Path(__file__).resolve().parents[3] / "playbooks/tasks/service"
FAILURES = (TaskFailedError, KubeadmError)
Hook = Callable[[], None]


def _task_variables(tasks: Sequence[Mapping[str, Any]]) -> Iterator[Mapping[str, Any]]:
    for task in tasks:
        yield task.get("vars", {})
        yield from _task_variables(task.get("block", ()))


@cache
def _orders(file: str) -> list[list[str]]:
    """Each list of steps in this task file."""
    tasks = yaml.load((TASKS / file).read_text(), yaml.CSafeLoader)
    return [value for task in _task_variables(tasks) for name, value in task.items() if name.endswith("_order")]


def _ignoring_errors(task: Callable[[], Result | None]) -> Result:
    try:
        return task() or {}
    except FAILURES as error:
        return {"failed": True, "msg": str(error)}


class Maintenance:
    """One machine's turn. Each step is the method with the name of its task file."""

    def __init__(
        self, run: Run, name: str, stops: Sequence[str], *, balancers: Sequence[str] | None = None, **hooks: Hook | None
    ) -> None:
        """hooks: the operation's before_drain, after_drain and on_abort."""
        self.run, self.name, self.has_rebooted = run, name, False
        self.hooks = {stage: hook for stage, hook in hooks.items() if hook}
        arguments = {"stops": list(stops), "balancers": balancers, "hooks": dict.fromkeys(self.hooks, "file")}
        self.plan = run.step("maintenance_plan", host=name, **arguments)
        # The results that abort.yml reads.
        self.results: dict[str, Result] = {"drain": {}, "backend": {}, "vip": {}, "change": {}}

    def _take(self, order: Sequence[str]) -> None:
        for step in order:
            if step in (*self.plan["steps"], *self.plan["checks"]):
                getattr(self, step)()

    def leave(self) -> None:
        (order,) = _orders("leave_steps.yml")
        self.run.wait()
        with self.rescued():
            self._take(order)

    def give_back(self) -> None:
        until_healthy, rest = _orders("return_steps.yml")
        with self.rescued():
            self._take(until_healthy)
        self._take(rest)

    @contextmanager
    def registered(self, register: str = "change") -> Iterator[Result]:
        """Keeps a task's result for abort.yml. If a change fails, the machine counts as half changed."""
        result = self.results[register] = {"changed": True}
        try:
            yield result
        except FAILURES:
            result["failed"] = True
            raise

    # The rescue.

    @contextmanager
    def rescued(self) -> Iterator[None]:
        try:
            yield
        except FAILURES:
            self.abort()
            raise

    def abort(self) -> None:
        run, name, taken = self.run, self.name, dict(self.results)
        changes = [taken.pop("change")]
        plan = run.step("abort_plan", host=name, changes=changes, rebooting=self.has_rebooted, **taken)["plan"]
        is_in_service = run.step("abort_report", host=name, plan=plan, **self._undo(plan))["is_in_service"]
        if is_in_service and not plan["is_half_changed"] and "on_abort" in self.hooks:
            self.hooks["on_abort"]()

    def _undo(self, plan: Mapping[str, Any]) -> dict[str, Result]:
        run, name, results = self.run, self.name, {}
        if plan["starts_keepalived"]:
            url = run.layout.vip_url if plan["is_half_changed"] else None
            start = partial(keepalived.step, run, name, "start_keepalived", vip_url=url)
            results["keepalived"] = _ignoring_errors(start)
        if plan["enables_api_server"]:
            self.undo_drain()
        if plan["uncordons"]:
            results["health"] = _ignoring_errors(partial(service.wait_until_healthy, run, name))
        if plan["uncordons"] and not results["health"]:
            results["uncordon"] = _ignoring_errors(self.uncordon)
        return results

    # The safety checks.

    def safety_checks(self) -> None:
        self._take(*_orders("safety_checks.yml"))

    first_checks = safety_checks

    def _other_control_planes(self) -> list[ControlPlane]:
        return [service.control_plane_info(other) for other in self.run.reachable(self.plan["other_control_planes"])]

    def check_control_plane(self) -> None:
        run, name = self.run, self.name
        run.machine(run.layout.safety_check_hosts[name])
        states = run.balancer_states().items()
        served = [(state.get("backends_up", 0), host) for host, state in states if host in self.plan["restore_on"]]
        backends_up, balancer = min(served, default=(len(run.layout.control_planes), ""))
        control_planes = (ControlPlane(name), *self._other_control_planes())
        service.etcd_gate(
            run,
            "take_down",
            name,
            control_planes=control_planes,
            backends_up=backends_up,
            balancer=balancer,
            moves_leader=True,
        )

    def check_last_api_server(self) -> None:
        self.run.step("last_api_server_check", host=self.name, others=list(map(vars, self._other_control_planes())))

    def _peers(self) -> list[Result]:
        machines = (self.run.world.machines[peer] for peer in self.plan["vip_peers"])
        return [modules.machine_info(machine, "load_balancer").get("machine", {}) for machine in machines]

    def check_vip(self) -> None:
        keepalived.step(self.run, self.name, "check_peers", peers=self._peers())

    # Leaving.

    def undo_drain(self) -> None:
        service.undo_drain(self.run, [self.name])

    def await_proxies(self) -> None:
        """The model's proxies notice a change at once."""

    def before_drain(self) -> None:
        self.hooks["before_drain"]()

    def drain(self) -> None:
        world, name = self.run.world, self.name
        with self.registered("drain") as result:
            world.call("kube_drain drained", name)
            node = world.store.nodes.get(name)
            world.update_node(name, "cordon", is_cordoned=True)
            if not world.ready_apis:
                raise fail(f"the API is lost during the drain of {name}")
            result["steps"] = [] if node and node.is_cordoned else [f"cordon {name}"]
        self.run.wait()

    def after_drain(self) -> None:
        self.hooks["after_drain"]()
        self.run.wait()

    def release_kubeconfig(self) -> None:
        kubeconfig.update_contexts(self.run, [self.name])

    def drain_api_server(self) -> None:
        for balancer in self.plan["drain_on"]:
            with self.registered("backend"):
                self.run.world.call(f"lb_backend drained {self.name}", balancer)
                service.set_backend(self.run.machine(balancer), self.name, is_drained=True)

    def release_etcd(self) -> None:
        service.move_leader(self.run, self.name)
        service.etcd_gate(self.run, "restart", self.name)

    def release_vip(self) -> None:
        run = self.run
        if self.plan["vip_peers"]:
            with self.registered("vip"):
                keepalived.step(run, self.name, "release_vip", peers=self._peers(), vip_url=run.layout.vip_url)

    def drained_tasks(self) -> None:
        """The user's tasks do the most that they may: they stop and start every service."""
        with self.registered():
            machine = self.run.machine(self.name)
            machine.call("roll_drained_tasks")
            machine.power_off()
            machine.changed("the drained tasks stop everything")
            machine.power_on()
            machine.changed("finish the drained tasks")
        self.run.wait()
        self._take(*_orders("drained_tasks.yml"))

    # Returning.

    def start_keepalived(self) -> None:
        if not self.has_rebooted:
            keepalived.step(self.run, self.name, "start_keepalived", vip_url=None)

    def await_machine(self) -> None:
        with self.registered():
            service.wait_until_healthy(self.run, self.name)

    def await_kubelet(self) -> None:
        with self.registered():
            machine = self.run.machine(self.name)
            if machine.kubelet_version != machine.version:
                machine.restart_kubelet()
            service.wait_until_healthy(self.run, self.name)

    def await_etcd(self) -> None:
        with self.registered():
            if self.name not in self.run.world.serving_members:
                raise fail(f"the etcd member on {self.name} does not become healthy", self.name)

    def enable_api_server(self) -> None:
        for balancer in self.plan["restore_on"]:
            self.run.world.call(f"lb_backend ready {self.name}", balancer)
            service.set_backend(self.run.machine(balancer), self.name, is_drained=False)

    def uncordon(self) -> None:
        service.uncordon(self.run, self.name)


def check(run: Run, name: str, stops: Sequence[str]) -> None:
    """check.yml."""
    Maintenance(run, name, stops).safety_checks()
