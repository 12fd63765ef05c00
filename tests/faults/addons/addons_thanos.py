# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Thanos on both monitors, and the alerts about Thanos, add-ons and Velero. The lab needs `up --monitors`."""

from __future__ import annotations

import base64
import io
import json
import tarfile
import tempfile
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path
from typing import Any

import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.jobs import PROMETHEUS_PORT
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.thanos import (
    HTTP_PORTS,
    REPLICA_LABEL,
    STORE_PORT,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.velero import API as VELERO
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.velero import SCHEDULE_LABEL
from lab import s3, thanos
from lab.errors import LabError
from lab.shell import output, parallel
from tests.e2e.support import Site
from tests.faults.addons.addons_availability import connect
from tests.faults.monitoring.alert_faults import WITH_ADDONS
from tests.faults.operations.operations_outage import stopped
from tests.faults.support.objects import api_object
from tests.faults.support.steps import Passed, StepAction, eventually
from tests.monitoring.monitor import FIRING, RATE, RULES, SHORTEST_RATE, Monitor, unfilled
from tests.promtool import promtool

MONITORS, PLANES = ("lb1", "lb2"), ("cp1",)
INVENTORY_FILE = "thanos.json"
PROMETHEUS, STORE = "quorum-kubeadm-prometheus.service", "quorum-kubeadm-thanos-store.service"
DATA = "/var/lib/quorum-kubeadm-prometheus"
QUERY_PORT = HTTP_PORTS["query"]
settle = partial(eventually, seconds=360)
# The `for` duration of the alerts under test.
PENDING = "15s"
# When Thanos switches to the other replica, it skips two scrapes. A window of four scrapes is therefore never empty.
SERIES, WINDOW_SECONDS, STEP_SECONDS, OUTAGE_SECONDS = 'up{job="kube-machines",instance="cp1"}', 60, 5, 90
BACKFILLED, SAMPLES = "lab_backfilled", 10
ADDON, SCHEDULE = "argo-rollouts", "failing"
# Alert names, each with the labels that identify what is broken.
Expected = Mapping[str, Mapping[str, str]]


def ask_thanos(monitor: Monitor, path: str, **parameters: str) -> Any:
    return monitor.get(QUERY_PORT, f"/api/v1/{path}", **parameters)["data"]


# Installation


def play(site: Site, *, unchanged: bool = False) -> None:
    run = site.play("monitoring")
    if run.status or (unchanged and run.changed()):
        raise LabError(run.problem() or f"changed: {run.changed()}")


def enable(site: Site) -> None:
    """Add Thanos to the inventory, so that later runs keep it, and install it."""
    path = site.inventory / INVENTORY_FILE
    text = json.dumps({"all": {"vars": thanos.variables(site.settings)}}, indent=1)
    # It has the S3 credentials.
    path.touch(mode=0o600)
    path.write_text(f"{text}\n", encoding="utf-8")
    play(site)


def unhealthy(site: Site) -> str:
    """Each query must reach both sidecars and its store gateway, and exactly one monitor must run the compactor."""
    programs = []
    for monitor in (Monitor(site, name) for name in MONITORS):
        stores = ask_thanos(monitor, "stores")
        reached = {kind: sum(not one["lastError"] for one in found) for kind, found in stores.items()}
        if reached != {"sidecar": 2, "store": 1}:
            return f"the endpoints of the query on {monitor.name}: {stores}"
        programs += [one["metric"]["program"] for one in monitor.query('up{job="kube-thanos"} == 1')]
    expected = ["compact", *sorted(["query", "sidecar", "store"] * 2)]
    return "" if sorted(programs) == expected else f"the components that are up: {programs}"


def wait_healthy(site: Site) -> None:
    try:
        settle(partial(unhealthy, site))
    except LabError as exc:
        log = site.on(MONITORS[0], "journalctl", "--no-pager", "-n", "20", "-u", "quorum-kubeadm-thanos-*")
        raise LabError(f"{exc}\n{log}") from exc


def ensure(site: Site) -> None:
    """Install Thanos if an earlier step has not."""
    if not all(site.on(name, "find", "/etc/systemd/system", "-name", STORE) for name in MONITORS):
        enable(site)
    wait_healthy(site)


def installed(site: Site) -> str:
    enable(site)
    wait_healthy(site)
    play(site, unchanged=True)
    return ""


# Deduplication


def missing_replicas(monitor: Monitor) -> str:
    found = ask_thanos(monitor, "query", query=f"count_over_time({SERIES}[30s])", dedup="false")["result"]
    replicas = sorted(one["metric"][REPLICA_LABEL] for one in found)
    return "" if replicas == list(MONITORS) else f"Thanos has recent samples only from {replicas}"


def empty_steps(monitor: Monitor, port: int, start: int, end: int, **options: str) -> int:
    """Count the steps of a range query that have no sample. A plain selector would look back five minutes."""
    query = f"count_over_time({SERIES}[{WINDOW_SECONDS}s])"
    span = {"start": str(start), "end": str(end), "step": str(STEP_SECONDS)}
    found = monitor.get(port, "/api/v1/query_range", query=query, **span, **options)["data"]["result"]
    if len(found) != 1:
        raise LabError(f"Port {port} returned {len(found)} series instead of one: {[one['metric'] for one in found]}")
    return (end - start) // STEP_SECONDS + 1 - len(found[0]["values"])


def no_gap(site: Site) -> str:
    ensure(site)
    monitor = Monitor(site, MONITORS[0])
    settle(partial(missing_replicas, monitor))
    start = int(time.time())
    with stopped(site, PROMETHEUS, [monitor.name]):
        time.sleep(OUTAGE_SECONDS)
        during = empty_steps(monitor, QUERY_PORT, start, int(time.time()))
    settle(partial(missing_replicas, monitor))
    end = int(time.time())
    own = empty_steps(monitor, PROMETHEUS_PORT, start, end)
    merged = empty_steps(monitor, QUERY_PORT, start, end, partial_response="false")
    if during or merged or not own:
        return f"empty steps: {own} in Prometheus; in Thanos {during} during the outage and {merged} after it"
    steps_total = (end - start) // STEP_SECONDS + 1
    return Passed(f"stopped for {OUTAGE_SECONDS} s; of {steps_total} steps, Prometheus lacks {own} and Thanos none")


# Alerts


def hurried(rule: Mapping[str, Any]) -> Mapping[str, Any]:
    if rule.get("alert") not in WITH_ADDONS:
        return rule
    return {**rule, "expr": RATE.sub(rf"\g<1>{SHORTEST_RATE}s", rule["expr"]), "for": PENDING}


@contextmanager
def hurried_rules(monitor: Monitor) -> Iterator[None]:
    """Shorten the durations of the alerts under test. The file is restored exactly, so the next run changes nothing."""
    on = partial(monitor.nodes.on, monitor.name)
    original = on("cat", RULES)
    groups = yaml.safe_load(original)["groups"]
    try:
        monitor.use_rules({"groups": [{**group, "rules": list(map(hurried, group["rules"]))} for group in groups]})
        yield
    finally:
        on("sh", "-ec", 'printf "%s\\n" "$1" >"$2"', "-", original, RULES)
        on("systemctl", "reload", PROMETHEUS)


def not_firing(monitor: Monitor, expected: Expected) -> str:
    """Each alert must fire with its labels and complete texts, and must have reached Alertmanager."""
    alerts, received = monitor.alerts(), monitor.received()
    firing = [alert["labels"].items() for alert in alerts if alert["state"] == FIRING]
    for name, labels in expected.items():
        if name not in received or not any({"alertname": name, **labels}.items() <= found for found in firing):
            return f"{name} {labels} does not fire"
    return "; ".join(unfilled(alerts, expected))


def still_active(monitor: Monitor, expected: Expected) -> str:
    active = [alert["labels"] for alert in monitor.alerts() if alert["labels"]["alertname"] in expected]
    return f"pending or firing: {active}" if active else ""


# Long-term storage


def backfill(work: Path, start: int) -> tuple[str, str]:
    """Create a block with one sample per second. Returns its ID, and the block as a base64-encoded tar archive."""
    lines = [f"{BACKFILLED} {number} {start + number}\n" for number in range(SAMPLES)]
    archive = io.BytesIO()
    with tempfile.TemporaryDirectory(dir=work) as folder:
        samples, blocks = Path(folder, "samples"), Path(folder, "blocks")
        samples.write_text("".join([*lines, "# EOF\n"]), encoding="ascii")
        output([promtool(), "tsdb", "create-blocks-from", "openmetrics", samples, blocks])
        (block,) = (meta.parent for meta in blocks.glob("*/meta.json"))
        with tarfile.open(fileobj=archive, mode="w:gz") as tar:
            tar.add(block, arcname=".")
    return block.name, base64.b64encode(archive.getvalue()).decode()


@contextmanager
def local_block(monitor: Monitor, name: str, archive: str) -> Iterator[None]:
    """Add a block to Prometheus' data. It appears and disappears atomically, like those that Prometheus writes."""
    run = partial(monitor.nodes.on, monitor.name, "sh", "-ec")
    paths = ("-", f"{DATA}/{name}", f"{DATA}/backfill-{name}")
    run('mkdir "$2"; echo "$3" | base64 -d | tar -xzC "$2"; chown -R kube-monitor: "$2"; mv "$2" "$1"', *paths, archive)
    try:
        yield
    finally:
        run('mv "$1" "$2"; rm -r "$2"', *paths)


@contextmanager
def without_bucket(site: Site, name: str) -> Iterator[None]:
    route = ("unreachable", site.settings.node(s3.NODE).address)
    site.on(name, "ip", "route", "replace", *route)
    try:
        yield
    finally:
        site.on(name, "ip", "route", "delete", *route)


def not_served(monitor: Monitor, start: int) -> str:
    """The store gateway must return exactly the backfilled samples, and Prometheus must no longer have them."""
    query = {"query": f"{BACKFILLED}[{SAMPLES}s]", "time": str(start + SAMPLES - 0.5)}
    if monitor.get(PROMETHEUS_PORT, "/api/v1/query", **query)["data"]["result"]:
        return "Prometheus still has the block"
    only_store = {"storeMatch[]": f'{{__address__="127.0.0.1:{STORE_PORT}"}}'}
    found = [one["values"] for one in ask_thanos(monitor, "query", **query, **only_store)["result"]]
    expected = [[start + number, str(number)] for number in range(SAMPLES)]
    return "" if found == [expected] else f"the store gateway returns {found}"


def stored(site: Site) -> str:
    """Prometheus writes a block only every two hours, so the sidecar gets a backfilled one."""
    ensure(site)
    monitor = Monitor(site, MONITORS[1])
    expected = {"ThanosBroken": {"program": "store"}, "ThanosUploadsFailing": {"program": "sidecar"}}
    # The block must not overlap another one, which would halt the compactor, or cross a two-hour boundary.
    start = (int(time.time()) - 2 * 86400) // SAMPLES * SAMPLES
    name, archive = backfill(site.work, start)

    def not_uploaded() -> str:
        uploaded = site.on(monitor.name, "cat", f"{DATA}/thanos.shipper.json")
        return "" if name in uploaded else f"the sidecar has not uploaded {name}"

    with hurried_rules(monitor):
        # The store gateway reads the bucket when it starts, and then only every five minutes.
        with stopped(site, STORE, [monitor.name]), ExitStack() as outage:
            outage.enter_context(without_bucket(site, monitor.name))
            with local_block(monitor, name, archive):
                settle(partial(not_firing, monitor, expected))
                outage.close()
                settle(not_uploaded)
        if "meta.json" not in (files := s3.entries(site.settings, thanos.BUCKET, name)):
            return f"the bucket has these files of {name}: {files}"
        settle(partial(not_served, monitor, start))
        settle(partial(still_active, monitor, expected))
    return Passed(f"all {SAMPLES} samples of a backfilled block; alerts shortened to `for: {PENDING}`")


# Add-ons and Velero


def unchecked(monitor: Monitor) -> str:
    """The timer of every control plane must have reported on the add-ons."""
    found = monitor.query("time() - quorum_kubeadm_addons_checked_timestamp_seconds < 300")
    hosts = sorted(one["metric"]["instance"] for one in found)
    return "" if hosts == list(PLANES) else f"only these hosts check the add-ons: {hosts}"


def check_now(site: Site) -> None:
    """Save the minute until the timers run."""
    parallel(lambda name: site.on(name, "systemctl", "start", "quorum-kubeadm-addon-metrics.service"), PLANES)


@contextmanager
def without_pods(site: Site, namespace: str) -> Iterator[None]:
    """Delete a namespace's pods, and block their replacements with a quota. The add-on's objects do not change."""
    api, kubectl = connect(site), partial(site.kubectl, "-n", namespace)
    api.apply(api_object("v1", "ResourceQuota", "no-pods", namespace, spec={"hard": {"pods": "0"}}))
    try:
        settle(lambda: "" if kubectl("get", "quota/no-pods", "-o", "jsonpath={.status.hard}") else "no quota status")
        kubectl("delete", "pods", "--all")
        yield
    finally:
        kubectl("delete", "quota/no-pods")


@contextmanager
def failing_schedule(site: Site) -> Iterator[Callable[[], None]]:
    """Create a schedule whose storage location does not exist. Yields a function that makes a successful backup."""
    api, name = connect(site), f"{SCHEDULE}-{int(time.time())}"
    template = {"includedNamespaces": ["default"], "includedResources": ["configmaps"], "ttl": "1h"}

    def not_completed() -> str:
        status = api.get(f"{VELERO}/namespaces/velero/backups/{name}").get("status") or {}
        return "" if status.get("phase") == "Completed" else f"the backup's status: {status}"

    def back_up() -> None:
        # `velero backup create --from-schedule` sets this label.
        backup = api_object("velero.io/v1", "Backup", name, "velero", spec=template)
        backup["metadata"]["labels"] = {SCHEDULE_LABEL: SCHEDULE}
        api.apply(backup)
        settle(not_completed)

    spec = {"schedule": "@every 1m", "template": {**template, "storageLocation": "missing"}}
    api.apply(api_object("velero.io/v1", "Schedule", SCHEDULE, "velero", spec=spec))
    try:
        yield back_up
    finally:
        site.kubectl("-n", "velero", "delete", f"schedules.velero.io/{SCHEDULE}")
        site.kubectl("-n", "velero", "delete", "backups.velero.io", "-l", f"{SCHEDULE_LABEL}={SCHEDULE}")


def addon_alerts(site: Site) -> str:
    monitor = Monitor(site, MONITORS[0])
    addon, backup = {"AddonUnhealthy": {"name": ADDON}}, {"VeleroBackupStale": {"name": SCHEDULE}}
    settle(partial(unchecked, monitor))
    with hurried_rules(monitor):
        settle(partial(still_active, monitor, addon | backup))
        # The add-on fails and recovers while the schedule's deadline approaches.
        with failing_schedule(site) as back_up:
            with without_pods(site, ADDON):
                check_now(site)
                settle(partial(not_firing, monitor, addon))
            settle(partial(not_firing, monitor, backup))
            back_up()
            check_now(site)
            settle(partial(still_active, monitor, backup))
        check_now(site)
        settle(partial(still_active, monitor, addon | backup))
    return Passed(f"alerts shortened to `for: {PENDING}`")


def steps(site: Site) -> list[tuple[str, StepAction]]:
    return [
        (name, partial(action, site))
        for name, action in (
            ("`monitoring` installs Thanos on both monitors; a second run changes nothing", installed),
            ("one Prometheus stops: it has a gap, and Thanos has none", no_gap),
            ("Thanos' alerts fire and resolve; a block reaches S3, and the store gateway serves it", stored),
            ("`AddonUnhealthy` and `VeleroBackupStale` fire and resolve", addon_alerts),
        )
    ]
