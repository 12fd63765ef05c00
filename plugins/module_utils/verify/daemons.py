# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that the daemons of a host work: the runtime, the kubelet, kube-proxy, the control plane and etcd. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from ..common.light_repair import RESTART, RESTART_AGENT, RESUME, WRITE_MANIFEST, LightRepair
from ..common.next_steps import OR, Manual, NextStep, SetVariable
from ..common.report_rows import Row
from .causes import hint, suspect
from .host_health import HostHealth
from .known_errors import LogSource, repair_for
from .repairs import (
    STATELESS,
    kill_container,
    repair_node,
    restart_agent,
    restart_static_pod,
    restart_unit,
    rewrite_manifest,
)

CONTROL_PLANE_COMPONENTS = ("kube-apiserver", "kube-controller-manager", "kube-scheduler")
# The limit of the alert EtcdSlowDisk, rounded up to a bucket of etcd's histogram.
SLOW_FSYNC_SECONDS = 0.128
SLOW_FSYNC_SHARE = 0.01
# A member that has just started has only the syncs of its catching up.
ENOUGH_FSYNCS = 1000
# A rolling operation moves the leadership once for each member.
USUAL_LEADER_CHANGES = 6
LEADER_CHANGES_PER_HOUR = 3
FASTER_DISK = NextStep(
    Manual("Give etcd a dedicated SSD, or move other disk load off this machine"),
    OR,
    ". To tolerate the delays, ",
    SetVariable("etcd_profile", "high_latency"),
)


def check_daemons(host: HostHealth) -> Iterator[Row]:
    """Most rows are suspects: a host is read only once, and a daemon may just be restarting."""
    name = host.name
    for process, pid in host.suspended.items():
        found, step = f"{process} is suspended by a signal", repair_node(name, f"kill -CONT {pid}")
        yield Row("daemons", name, "fail", found, step, repair=LightRepair(RESUME, process))
    errors = {daemon: error for daemon, error in host.errors.items() if daemon not in host.suspended}
    for unit in ("containerd", "kubelet"):
        if unit in errors:
            row = suspect(unit, name, errors[unit], restart_unit(unit, name), host.logs.get(unit, ()))
            yield replace(row, repair=LightRepair(RESTART, unit))
    if error := errors.get("kube-proxy"):
        yield _proxy_row(name, error)
    if error := host.errors.get("api"):
        step = NextStep(Manual(f"Check the routes, the firewall and name resolution on {name}", name))
        yield suspect("api access", name, f"from this host, the API {error}", step)


def _proxy_row(name: str, error: str) -> Row:
    # Its health endpoint can be configured to listen elsewhere.
    if "refused" in error:
        return hint("kube-proxy", name, error, NextStep("Restart it: ", restart_agent("kube-proxy", name)))
    row = suspect("kube-proxy", name, error, repair_node(name, kill_container("kube-proxy")))
    if error.startswith("responds"):
        found = f"runs, but does not apply changes of Services: it {error}"
        row = replace(row, status="fail", suspect=False, found=found)
    return replace(row, repair=LightRepair(RESTART_AGENT, "kube-proxy"))


def check_static_pods(host: HostHealth, control_planes: Sequence[str], etcd_members: Sequence[str]) -> Iterator[Row]:
    if host.name not in control_planes or not host.is_node:
        return
    for component in (*(["etcd"] if host.name in etcd_members else []), *CONTROL_PLANE_COMPONENTS):
        if row := _static_pod_row(host, component, etcd_members):
            is_rewritten = component in STATELESS and row.next_step == rewrite_manifest(component, host.name)
            yield replace(row, repair=LightRepair(WRITE_MANIFEST, component) if is_rewritten else None)


def _static_pod_row(host: HostHealth, component: str, etcd_members: Sequence[str]) -> Row | None:
    check, kubernetes = "etcd process" if component == "etcd" else component, host.facts.kubernetes
    if component in host.errors:
        log = host.logs.get(component, ())
        known = repair_for(log, LogSource(component, host.name, etcd_members))
        step = known or restart_static_pod(component, host.name)
        return suspect(check, host.name, host.errors[component], step, log)
    if component in (*kubernetes.manifests, *kubernetes.stopped_pods.components):
        return None
    # The check of the manifests reports a file that only has the wrong name.
    if any(copy.pod == f"kube-system/{component}" for copy in kubernetes.second_manifests):
        return None
    found = f"/etc/kubernetes/manifests/{component}.yaml is missing"
    return Row(check, host.name, "fail", found, rewrite_manifest(component, host.name))


def check_etcd_speed(host: HostHealth) -> Iterator[Row]:
    """Only warnings, because these figures describe the past."""
    metrics, hours = host.etcd, host.etcd.uptime / 3600
    total = max(metrics.fsyncs.values(), default=0)
    slow = total - metrics.fsyncs.get(SLOW_FSYNC_SECONDS, total)
    if total >= ENOUGH_FSYNCS and slow > total * SLOW_FSYNC_SHARE:
        found = f"{100 * slow / total:.0f} % of its disk syncs took over {SLOW_FSYNC_SECONDS * 1000:.0f} ms"
        yield Row("etcd speed", host.name, "warn", f"{found} in the {hours:.1f} hours since its start", FASTER_DISK)
    if metrics.leader_changes > USUAL_LEADER_CHANGES + LEADER_CHANGES_PER_HOUR * hours:
        found = f"it has seen {metrics.leader_changes} leader changes in the {hours:.1f} hours since its start"
        step = "Check the members' disks and CPU load, and the network between them"
        yield Row("etcd speed", host.name, "warn", found, step)
