# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Monitor a real cluster from its load balancers.

Every query must return samples, planned work must not fire alerts, and each fault must fire the expected ones.
"""

from __future__ import annotations

import contextlib
import json
import math
import time
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.monitoring.rules import rules
from lab import faults
from lab.errors import LabError
from lab.podman import inside
from lab.settings import CHECKOUT
from lab.shell import parallel, say
from tests.e2e.support import Run, Site
from tests.e2e.upgrading import GENTLY
from tests.faults.monitoring.alert_faults import CLOCK, FAULTS, HOST_LOAD, WATCHDOG, AlertFault
from tests.faults.monitoring.drills import ALLOWED, FEW_REQUESTS, look_at, play_drill
from tests.faults.support import numbered_steps
from tests.faults.support.cases import lose
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.steps import Failed, Passed, StepAction, outcome, problem_of
from tests.lanes import KUBE_VERSION, KUBE_VERSION_BEFORE
from tests.monitoring.browser import pictures
from tests.monitoring.day import DAY_MINUTES, a_day, raw_samples, replay
from tests.monitoring.monitor import Monitor, looks_back, names, seconds, shortened, unfilled
from tests.monitoring.queries import all_selectors, empty_panels, without_samples
from tests.monitoring.recorded import complaint, keep_upgrade
from tests.monitoring.rules import ALERTS

MACHINES = ("lb1", "lb2", "cp1", "cp2", "cp3", "w1", "w2")
CPUS = 1.0
# Enable backups and nightly certificate renewal, which their alerts depend on.
SETTINGS = ("-e", json.dumps({"etcd_backup_enabled": True, "kube_certificates_renewal_timer": True}))
PICTURES = CHECKOUT / ".build" / "dashboard"
# While faults are injected, `for` durations longer than LONGEST are divided by FACTOR.
LONGEST, FACTOR = 300, 20
FASTER = shortened(rules(), LONGEST, FACTOR)
# These alerts keep firing for a while after recovery, so the next fault does not wait for them.
LOOKING_BACK = frozenset(alert.name for alert in ALERTS if looks_back(alert.expression))
# Allowed on top of an alert's `for` duration: time for the fault to show, two scrapes and one evaluation.
LATE_SECONDS = 120.0
SCRIPT_SECONDS = 600.0
# rate() needs several scrapes.
QUERY_SECONDS = 120.0
WELL_SECONDS, POLL_SECONDS = 1200.0, 2.0
IDLE_MINUTES = 20
UPGRADE_ROW = 4
# No fault can create the series of a feature that this cluster does not have. These start the reasons for them.
FEATURE_IS_OFF = ("the cluster has no ", "Thanos is off")
LOST = "cp3"
SETUP = (
    "2 load balancers that are also the monitors, 3 control planes and 2 workers. An alert's time runs from the fault "
    f"until Alertmanager has it. During faults, a `for` of more than {LONGEST // 60} minutes is divided by {FACTOR}, "
    "and rates over several minutes are taken over one. The hosts write their metrics right after each fault."
)
HOST_METRICS = "systemctl start quorum-kubeadm-host-metrics.service"


class AlertCampaign:
    def __init__(self, site: Site) -> None:
        self.site = site
        self.monitor = Monitor(site, "lb1")
        self.known = {WATCHDOG, *HOST_LOAD}
        # Set when the cluster fails to recover, after which no other fault can be measured.
        self.stuck = False

    def rows(self, only: Collection[int], *, reuse: bool = False) -> Iterator[NumberedStep]:
        """The first step builds the cluster, unless one was kept from an earlier run."""
        version = KUBE_VERSION_BEFORE if not only or UPGRADE_ROW in only else KUBE_VERSION
        groups: dict[int, Steps] = {2: [(name, partial(self.attempt, action)) for name, action in self.steps()]}
        if not reuse:
            groups = {1: [("a new cluster", lambda: self.install(version) or self.settle())], **groups}
        elif problem := self.settle():
            # A row would overwrite a real measurement.
            raise LabError(f"The cluster that was kept is not healthy: {problem}.", "Run it without --keep")
        return numbered_steps.run(self.site, groups, {1, *only} if only else ())

    def steps(self) -> Steps:
        return [
            ("every query of rules and panels", self.queries),
            (f"nothing, for {IDLE_MINUTES} minutes", self.idle),
            (f"an upgrade from {KUBE_VERSION_BEFORE} to {KUBE_VERSION}", self.upgrade),
            (f"{LOST} is lost, and replaced by a fresh machine", self.replacement),
            ("nothing keeps the clock right", self.clock),
            *((fault.name, partial(self.fault, fault)) for fault in FAULTS),
            ("the queries that had no samples, after all faults", self.late_queries),
            ("the drill `control_plane`: its alerts are in the report, and are not sent", self.drill),
            ("`verify`, after all faults", self.verify),
        ]

    def attempt(self, action: StepAction) -> str:
        """A failure stops the run only if the cluster does not recover."""
        try:
            result = action()
        except LabError as exc:
            result = str(exc)
        note = result.note if isinstance(result, Passed | Failed) else ""
        return outcome([result], note, is_recoverable=not self.stuck)

    def play(self, playbook: str, *arguments: str) -> Run:
        return self.site.play(playbook, *SETTINGS, *arguments)

    # ------------------------------------------------------------------ healthy cluster

    def install(self, version: str) -> str:
        """Install a cluster on fresh machines and take a backup. Returns the problem, if any."""
        self.site.cluster.recreate()
        self.site.version = version
        problem = problem_of(self.play("site.yml"))
        problem = problem or self.play("backup_etcd").problem()
        if not problem:
            self.run({" ".join(self.site.cluster.names): HOST_METRICS})
        return problem

    def settle(self) -> str:
        """Wait until all targets are up and no alert is firing."""
        if not max((float(one["value"][1]) for one in self.wait_query("node_timex_sync_status")), default=0.0):
            self.known.add(CLOCK)
        self.wait_well()
        # Watchdog may fire before a new Prometheus has discovered Alertmanager. It is resent a minute later.
        self.wait(lambda: WATCHDOG in self.monitor.received(), f"Alertmanager has no {WATCHDOG}", LATE_SECONDS)
        return outcome(self.look("well"))

    def wait_query(self, expression: str) -> list[dict[str, Any]]:
        """Wait until the query returns a result, and return it."""
        found: list[dict[str, Any]] = []

        def asked() -> bool:
            found[:] = self.monitor.query(expression)
            return bool(found)

        self.wait(asked, f"{expression} has no samples", WELL_SECONDS)
        return found

    def wait(self, ready: Callable[[], bool], otherwise: str, most: float) -> float:
        """Wait for the condition and return the seconds it took. Retries if the monitor does not respond."""
        began = time.monotonic()
        while True:
            try:
                if ready():
                    return time.monotonic() - began
            except LabError as exc:
                say(str(exc))
            if time.monotonic() - began > most:
                raise LabError(f"{otherwise} after {most:.0f} s")
            time.sleep(POLL_SECONDS)

    def unwell(self, wanted: Collection[str] = ()) -> list[str]:
        """Targets that are down and alerts that must clear. `wanted` are the alerts of the fault being measured."""
        alerts = self.monitor.alerts()
        found = disturbing(alerts, wanted) if wanted else names(alerts)
        return [*self.monitor.targets_down(), *sorted(found - self.known)]

    def wait_well(self, wanted: Collection[str] = ()) -> float:
        try:
            return self.wait(lambda: not self.unwell(wanted), "not well", WELL_SECONDS)
        except LabError as exc:
            self.stuck = True
            raise LabError(f"{exc}: {'; '.join(self.unwell(wanted))}") from exc

    def look(self, name: str) -> list[str]:
        """Take screenshots of the dashboard and return any problems with them."""
        taken = pictures({f"lab-{name}": self.monitor.dashboard()}, PICTURES)
        return [picture.problem for picture in taken if picture.problem]

    def queries(self) -> str:
        """Check that every series expected on a healthy cluster exists and that every panel has data."""
        missing: dict[str, str] = {}
        lacking: list[str] = []

        def complete() -> bool:
            missing.clear()
            missing.update(without_samples(self.monitor.count))
            lacking[:] = [f"no samples: {selector}" for selector, why in missing.items() if not why]
            lacking.extend(f"a panel without data: {title}" for title in empty_panels(self.monitor.count))
            return not lacking

        with contextlib.suppress(LabError):
            self.wait(complete, "", QUERY_SECONDS)
        return outcome(
            lacking, f"{len(all_selectors()) - len(missing)} of {len(all_selectors())} selectors have samples"
        )

    def late_queries(self) -> str:
        """Series that a healthy cluster lacks must have appeared during one of the faults."""
        missing = without_samples(lambda selector: self.monitor.count(f"last_over_time({selector}[1d])"))
        unseen = [selector for selector, why in missing.items() if not why.startswith(FEATURE_IS_OFF)]
        return f"never seen: {', '.join(unseen)}" if unseen else ""

    def verify(self) -> str:
        """Run verify, then wait for every alert to resolve, including those that no fault waited for."""
        problem = problem_of(self.play("verify"))
        if not problem:
            self.wait_well()
        return problem

    def quiet(self, began: float) -> str:
        """Return a problem if any alert has fired since `began`."""
        fired = self.monitor.fired(time.monotonic() - began) - self.known
        return f"fired: {', '.join(sorted(fired))}" if fired else ""

    def idle(self) -> str:
        """An idle cluster must fire no alerts, not even when its samples are repeated to fill a whole day."""
        self.monitor.use_rules(rules())
        began = time.monotonic()
        time.sleep(60 * IDLE_MINUTES)
        begin = time.time() - 60 * IDLE_MINUTES
        recorded = self.monitor.query(raw_samples(IDLE_MINUTES))
        found = complaint(rules(), a_day(recorded, begin, IDLE_MINUTES, self.known))
        day = f"in {DAY_MINUTES // 60} hours of it: {found}" if found else ""
        return outcome([self.quiet(began), day])

    def upgrade(self) -> str:
        began = time.monotonic()
        self.site.version = KUBE_VERSION
        problem = problem_of(self.play("upgrade", *GENTLY))
        if not problem:
            minutes = math.ceil((time.monotonic() - began) / 60)
            begin = time.time() - 60 * minutes
            keep_upgrade(replay(self.monitor.query(raw_samples(minutes)), begin, minutes, self.known))
        return outcome([problem, self.quiet(began)])

    def replacement(self) -> str:
        """Replace a machine, as the lost-machines campaign does."""
        began = time.monotonic()
        self.site.version = KUBE_VERSION
        self.monitor.use_rules(rules())
        before = self.monitor.silences()
        lose(self.site, LOST)
        problem = problem_of(self.play("replace_node", *GENTLY, "-e", f"nodes={LOST}"))
        self.wait_well()
        return outcome([problem, self.quiet(began), self.silenced(before)])

    def silenced(self, before: Collection[str]) -> str:
        """Return a problem unless the new silences cover only the affected machine and have all expired."""
        new = {found for key, found in self.monitor.silences().items() if key not in before}
        return "" if new == {(LOST, "expired")} else f"silences: {sorted(new)}"

    def drill(self) -> str:
        """Run a drill with the shortened rules, as no drill lasts long enough otherwise. Gaps are not checked here."""
        self.monitor.use_rules(FASTER)
        before = self.monitor.silences()
        options = ("-e", "drill=control_plane", "-e", f"nodes={LOST}", "-e", "drill_seconds=90")
        run, report = play_drill(self.site, "watched", *SETTINGS, *options, *FEW_REQUESTS, *ALLOWED)
        if not report:
            return run.problem() or "there is no report"
        told = {(one["alert"], one["about"]) for one in report["alerts"]}
        problem = "" if ("ControllerDown", LOST) in told else f"{report['verdict']}, with the alerts {sorted(told)}"
        return outcome([problem, self.silenced(before), *look_at("watched")])

    # ------------------------------------------------------------------ faults

    def clock(self) -> str:
        """All machines share the host's clock, so this fault cannot be injected. It is either synchronized or not."""
        if CLOCK not in self.known:
            return Passed("not tested: the host's clock is synchronized, and all machines share it")
        first = "min(min_over_time(timestamp({})[1d:15s]))".format
        fires = f'ALERTS{{alertname="{CLOCK}",alertstate="firing"}}'
        self.wait_query(fires)
        times = [
            float(self.monitor.query(first(series))[0]["value"][1]) for series in ("node_timex_sync_status", fires)
        ]
        return Passed(f"{CLOCK} after {times[1] - times[0]:.0f} s")

    def run(self, scripts: Mapping[str, str]) -> None:
        """Run the scripts on their machines. The machines of one entry run in parallel."""
        for machines, script in scripts.items():
            parallel(partial(self.shell, f"set -e\n{script}"), machines.split())

    def shell(self, script: str, name: str) -> str:
        return inside(self.site.settings, name, script, timeout=SCRIPT_SECONDS)

    def tell(self, fault: AlertFault) -> None:
        """Make the hosts write their metrics now."""
        if fault.told_by:
            self.run({fault.told_by: HOST_METRICS})

    def fault(self, fault: AlertFault) -> str:
        """Inject the fault, time how long each alert takes to reach Alertmanager, then repair it and await recovery."""
        self.monitor.use_rules(FASTER)
        self.wait_well(fault.alerts)
        earlier = names(self.monitor.alerts())
        fired: dict[str, float] = {}
        problems: list[str] = []
        try:
            self.run(fault.before)
            began = time.monotonic()
            self.run(fault.cause)
            if fault.power:
                faults.kill(self.site.settings, fault.power)
            self.tell(fault)
            fired, problems = self.watch(fault, began)
        finally:
            # Undo the fault even if the run was interrupted.
            self.run(fault.fix)
            if fault.power:
                faults.start(self.site.settings, fault.power)
            self.tell(fault)
        ended = self.wait_well(fault.alerts)
        also = self.monitor.fired(time.monotonic() - began) - self.known - earlier - set(fault.alerts)
        problems += [f"{name} fired without a cause" for name in fault.never if name in also]
        notes = [f"{name} ({waits(name)}) after {took:.0f} s" for name, took in fired.items()]
        notes += [f"healthy after {ended:.0f} s", *([f"also fired: {', '.join(sorted(also))}"] if also else [])]
        return outcome(problems, "; ".join(notes))

    def watch(self, fault: AlertFault, began: float) -> tuple[dict[str, float], list[str]]:
        """The seconds until each alert fired, and any problems: late alerts, and alert texts that name no host."""
        fired: dict[str, float] = {}
        limits = {name: lasting + LATE_SECONDS for name, lasting in waiting_times().items() if name in fault.alerts}

        def all_fired() -> bool:
            for name in self.monitor.received() & set(limits) - set(fired):
                fired[name] = round(time.monotonic() - began, 1)
            return set(fired) == set(limits)

        try:
            # Wait past the limit, so that late alerts are measured too.
            self.wait(all_fired, "", max(limits.values()) + 2 * LATE_SECONDS)
        except LabError:
            say(f"alerts: {', '.join(set(limits) - set(fired))} did not fire")
        problems = [f"{name} did not fire" for name in limits if name not in fired]
        problems += [f"{name} is late" for name, took in fired.items() if took > limits[name]]
        problems += unfilled(self.monitor.alerts(), fault.alerts)
        return fired, [*problems, *(self.look("failing") if fault.power else [])]


def disturbing(alerts: Sequence[Mapping[str, Any]], wanted: Collection[str]) -> set[str]:
    """Alerts that must resolve before a fault with the `wanted` alerts can start or be considered over.

    The fault's own alerts must not even be pending. Other alerts may keep firing if they have a look-back window.
    """
    firing = names(alerts)
    return (firing - LOOKING_BACK) | ((firing | names(alerts, "pending")) & set(wanted))


def waiting_times() -> dict[str, int]:
    """Each alert's `for` duration in seconds while faults are injected."""
    every = [rule for group in FASTER["groups"] for rule in group["rules"]]
    return {rule["alert"]: seconds(rule.get("for", "")) for rule in every if "alert" in rule}


def waits(name: str) -> str:
    """The alert's `for` duration, and the one that is used here."""
    lasting, here = next(alert.lasting for alert in ALERTS if alert.name == name), waiting_times()[name]
    return lasting if seconds(lasting) == here else f"{lasting}, here {here} s"


def rows(site: Site, only: Collection[int], *, reuse: bool) -> Iterator[NumberedStep]:
    return AlertCampaign(Site(replace(site.settings, monitored=True), MACHINES, site.work)).rows(only, reuse=reuse)
