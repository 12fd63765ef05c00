"""Apply an action to a world. The given world never changes, so outcomes are cached and worlds are shared."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, replace
from importlib import import_module
from unittest.mock import patch

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextStep, Rerun
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, KubeadmError, RefusedError
from tests.model import actions, invariants, kubeconfig
from tests.model.actions import API_OF, PREVIEWED, Action, Play
from tests.model.drivers.playbooks import DRIVERS
from tests.model.drivers.verify import CLOSING
from tests.model.inventory import ADDRESSES, ENCRYPTION, OLD_VERSION, PROXIES, VIP_VARIABLE, Inventory
from tests.model.machine import Machine
from tests.model.run import Run, TaskFailedError, fail, task_failure
from tests.model.world import World
from tests.unit.doubles.clock import datetime_at
from tests.unit.doubles.killed import Killed

PASSED, REFUSED, FAILED, KILLED = "passed", "refused", "failed", "killed"
# These read the system's clock, and get the model's instead.
CLOCK_READERS = [
    import_module(f"ansible_collections.quorum.kubeadm.plugins.{name}")
    for name in (
        "action.ca_rotation_host",
        "plugin_utils.operation.inspection",
        "plugin_utils.steps.security.ca_rotation_keys",
        "plugin_utils.steps.security.ca_rotation_plan",
    )
]
CACHE_SIZE = 10_000


@dataclass(frozen=True)
class Outcome:
    world: World
    status: str = PASSED
    message: str = ""
    # The next steps that the run has printed, the most important one first.
    next_steps: tuple[NextStep, ...] = ()
    # The changes that it has made, and the groups of its plays. Both are in order.
    steps: tuple[str, ...] = ()
    plays: tuple[str, ...] = ()
    calls: tuple[tuple[str, str], ...] = ()
    has_caused_outage: bool = False

    @property
    def has_finished(self) -> bool:
        """A run that fails only in its closing verify has done its work."""
        return self.status == PASSED or self.message.startswith(CLOSING)


@contextmanager
def _clock_of(world: World) -> Iterator[None]:
    model_time = datetime_at(lambda: world.now.timestamp())  # noqa: PLW0108 - the world gets a new time at each step
    with ExitStack() as stack:
        for module in CLOCK_READERS:
            stack.enter_context(patch.object(module, "datetime", model_time))
        yield


def _drive(run: Run) -> tuple[str, str]:
    """The status and the message."""
    try:
        DRIVERS[run.playbook](run)
    except Killed:
        return KILLED, ""
    except KubeadmError as error:
        failure = task_failure(error.result(), is_refusal=isinstance(error, RefusedError | InputError))
    except TaskFailedError as error:
        failure = error
    else:
        return PASSED, ""
    run.printed[:0] = failure.steps
    return REFUSED if failure.is_refusal else FAILED, str(failure)


class _Steps:
    """Names the steps of a run, checks each, and injects the faults that the Play asks for."""

    def __init__(self, play: Play, run: Run, watch: invariants.RunWatch) -> None:
        self.play, self.run, self.watch = play, run, watch
        self.names: list[str] = []
        self.counts: Counter[str] = Counter()
        # The machine that has failed, as it was at that moment.
        self.failed: Machine | None = None

    def on_change(self, name: str) -> None:
        self._reject_change_of_failed_machine()
        self.counts[name] += 1
        step = name if self.counts[name] == 1 else f"{name} ({self.counts[name]})"
        self.names.append(step)
        self.watch.after_step(step)
        if step == self.play.stop_at:
            raise Killed
        if step in self.play.outage[1:]:
            self._inject(self.play.outage[0])

    def _inject(self, victim: str) -> None:
        world = self.run.world
        if victim.startswith(API_OF):
            for name in victim.removeprefix(API_OF).split(","):
                world.machines[name].api_crashes = True
        else:
            world.machines[victim].power_off()
            self.failed = world.machines[victim].copy(world)
        world.settle()
        self.run.has_outage = self.run.is_surprised = True
        self.watch.accept(world)

    def _reject_change_of_failed_machine(self) -> None:
        """Host code learns here that its machine is off, so neither it nor a driver has to ask before each change."""
        if self.failed is None:
            return
        world, name = self.run.world, self.failed.name
        if world.machines[name].fingerprint() != self.failed.fingerprint():
            vars(world.machines[name]).update(vars(self.failed.copy(world)))
            world.settle()
            raise fail(f"{name} is unreachable", name)


def _play(before: World, play: Play) -> Outcome:
    world = before.copy()
    run = Run(world, play.playbook, play.options)
    kubeconfig.fail_over(run)
    watch = invariants.RunWatch(before, run)
    steps = _Steps(play, run, watch)
    world.on_change = steps.on_change
    with _clock_of(world):
        status, message = _drive(run)
    # A change that fails by itself keeps its machine out of service on purpose, whatever fails afterwards.
    fails_anyway = bool(play.outage) and status == FAILED and not apply(before, play.undisturbed()).has_finished
    if status in (REFUSED, FAILED) and not fails_anyway:
        watch.after_failure()
    if status != KILLED:
        watch.check_kubeconfig()
    watch.after_run(is_refused=status == REFUSED, has_passed=status == PASSED, message=message)
    # A check that stops a run halfway leaves it to be resumed, like any other failure.
    status = FAILED if status == REFUSED and run.has_outage else status
    printed, names, plays = tuple(run.printed), tuple(steps.names), tuple(run.plays)
    return Outcome(world.copy(), status, message, printed, names, plays, tuple(world.calls), watch.has_caused_outage)


def _confirmed(world: World, play: Play) -> Outcome:
    preview = apply(world, play.with_options(confirm=""))
    reruns = (action for step in preview.next_steps for action in step.actions if isinstance(action, Rerun))
    confirmation = next((rerun.options["confirm"] for rerun in reruns if "confirm" in rerun.options), None)
    return apply(preview.world, play.with_options(confirm=confirmation)) if confirmation else preview


def _create(create: actions.Create) -> Outcome:
    world = World()
    for action in (
        actions.Set(ENCRYPTION, create.encrypted),
        actions.Set(PROXIES, create.local_proxies),
        *(() if create.vip else (actions.Set(VIP_VARIABLE, ""), actions.Unlist("lb1"), actions.Unlist("lb2"))),
        Play("site", kube_version=OLD_VERSION),
        Play("backup_etcd"),
    ):
        outcome = apply(world, action)
        assert outcome.status == PASSED, outcome.message
        world = outcome.world
    world = world.copy()
    world.leader = create.leader
    return Outcome(world)


def _edit_inventory(world: World, action: Action) -> None:
    hosts, variables = set(world.inventory.hosts), dict(world.inventory.variables)
    if isinstance(action, actions.Set):
        variables[action.variable] = action.value
    elif isinstance(action, actions.Enlist):
        hosts.add(action.host)
        world.machines.setdefault(action.host, Machine(world, action.host))
    elif isinstance(action, actions.Unlist):
        hosts.discard(action.host)
    listed = tuple(host for host in ADDRESSES if host in hosts)
    world.inventory = Inventory(listed, {name: value for name, value in variables.items() if value is not None})


def _power_on(before: World, world: World, name: str) -> None:
    machine = world.machines[name]
    if not (machine.is_on or machine.is_lost):
        machine.power_on()
        world.settle()
        machine.recover_pods()
        invariants.check_fences(invariants.stopped_fenced_members(before), world, "the boot service")


def _repair(world: World, action: actions.RepairApi | actions.ReloadHaproxy | actions.Uncordon) -> None:
    machine = world.machines[action.host]
    if isinstance(action, actions.RepairApi):
        machine.api_crashes = False
    elif isinstance(action, actions.ReloadHaproxy):
        machine.balancer = machine.balancer and replace(machine.balancer, drained=frozenset())
    elif world.ready_apis:
        world.update_node(action.host, "uncordon", is_cordoned=False)


def _happen(before: World, action: Action) -> Outcome:
    world = before.copy()
    if isinstance(action, (actions.PowerOff, actions.Destroy)):
        world.machines[action.host].power_off()
        world.machines[action.host].is_lost |= isinstance(action, actions.Destroy)
    elif isinstance(action, actions.PowerOn):
        _power_on(before, world, action.host)
    elif isinstance(action, actions.Wipe):
        world.machines[action.host] = Machine(world, action.host)
    elif isinstance(action, (actions.RepairApi, actions.ReloadHaproxy, actions.Uncordon)):
        _repair(world, action)
    elif isinstance(action, actions.Elect):
        world.leader = action.host
    elif isinstance(action, actions.Age):
        world.pass_time(action.days)
    else:
        _edit_inventory(world, action)
    world.settle()
    return Outcome(world)


_outcomes: dict[tuple[int, str, str], Outcome] = {}


def apply(world: World, action: Action) -> Outcome:
    """Raises ViolationError if the action breaks an invariant."""
    key = world.fingerprint(), world.kubeconfig, repr(action)
    if key not in _outcomes:
        if len(_outcomes) > CACHE_SIZE:
            _outcomes.clear()
        if isinstance(action, Play):
            outcome = (_confirmed if action.options.get("confirm") == PREVIEWED else _play)(world, action)
        else:
            outcome = _create(action) if isinstance(action, actions.Create) else _happen(world, action)
        _outcomes[key] = outcome
    return _outcomes[key]
