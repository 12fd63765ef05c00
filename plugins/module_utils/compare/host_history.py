# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read what has happened on a host: the errors of its components, its package changes and its last boot."""

from __future__ import annotations

import glob
import os
import re
import time
from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import Any

from ..common.log_lines import last_errors, signature
from ..common.times import try_parse_time
from ..host import config_catalog as catalog
from ..host.daemons import UNITS
from ..host.health_probes import read_journal, read_log_end, without_pod_errors
from ..host.host import Host
from ..host.kubeadm_files import COMPONENTS
from ..host.processes import POD_LOGS
from .host_settings import COMMAND_SECONDS

# The namespaces and name prefixes of each component's pods.
PODS = {
    **{name: (f"kube-system_{name}",) for name in (*COMPONENTS, catalog.PROXY, catalog.DNS)},
    catalog.POD_NETWORK: ("kube-flannel_*flannel", "kube-system_cilium", "*-system_calico-node"),
}
# A container in its longest back-off logs every five minutes.
LOG_SECONDS = 600
MAX_PACKAGES = 200
_DPKG_CHANGE = re.compile(r"^(\S+ \S+) (install|upgrade|remove) ([^\s:]+)\S* (\S+) (\S+)$", re.MULTILINE)
_UNIT_RESTART = re.compile(r"^\S+\.service: Scheduled restart job.*$", re.MULTILINE)


def summarize_runs(runs: Sequence[str], *, has_exited: bool) -> dict[str, Any]:
    """runs: the log of each recent run, the oldest first. The newest may not have reached the error yet."""
    endings = [errors for run in runs if (errors := last_errors(run, or_last_line=has_exited))]
    signatures = [signature(errors[-1]) for errors in endings]
    return {
        "errors": last_errors("\n".join(runs), or_last_line=has_exited),
        # A component that hangs may log no error.
        "last": last_errors("\n".join(runs), or_last_line=True),
        "repeats": len(set(signatures)) < len(signatures),
    }


def _recent(log: str, now: float) -> str:
    """The runtime starts each line with its time."""
    lines = ((try_parse_time(line.partition(" ")[0]), line) for line in log.splitlines())
    return "\n".join(line for moment, line in lines if moment and now - moment.timestamp() < LOG_SECONDS)


def _container_logs(host: Host, component: str, now: float) -> Iterator[list[str]]:
    """The recent runs of each container, including init containers. The kubelet keeps the previous run's log."""
    for pod in PODS[component]:
        for folder in sorted(glob.glob(host.real(f"{POD_LOGS}/{pod}-*/*"))):
            ends = sorted(filter(None, map(read_log_end, glob.glob(f"{glob.escape(folder)}/*.log"))))
            if runs := [_recent(text, now) for modified, text in ends if now - modified < LOG_SECONDS]:
                yield runs


def read_errors(host: Host, now: float) -> dict[str, dict[str, Any]]:
    """By component: its last `errors`, and whether it `repeats` one after a restart. This needs no API or kubelet."""
    summaries = {}
    for unit in UNITS:
        runs = _UNIT_RESTART.split(without_pod_errors(read_journal(host, unit)))[-3:]
        summaries[unit] = summarize_runs(runs, has_exited=len(runs) > 1)
    for component in PODS:
        containers = [summarize_runs(runs, has_exited=len(runs) > 1) for runs in _container_logs(host, component, now)]
        if containers:
            summaries[component] = max(containers, key=lambda summary: (summary["repeats"], bool(summary["errors"])))
    return {component: summary for component, summary in summaries.items() if summary["last"]}


def _package_changes(host: Host) -> Iterator[tuple[float, str]]:
    for path in ("/var/log/dpkg.log.1", "/var/log/dpkg.log"):
        _modified, log = read_log_end(host.real(path), 1 << 20) or (0, "")
        for moment, action, name, _old, new in _DPKG_CHANGE.findall(log):
            with suppress(ValueError):
                # dpkg logs the local time.
                epoch = time.mktime(time.strptime(moment, "%Y-%m-%d %H:%M:%S"))
                yield epoch, f"{name} removed" if action == "remove" else f"{name} {new}"
    if not os.path.isdir(host.real("/var/lib/dpkg")):
        listed = host.run(["rpm", "-qa", "--qf", r"%{INSTALLTIME} %{NAME} %{VERSION}-%{RELEASE}\n"], COMMAND_SECONDS)
        yield from ((float(epoch), text) for epoch, text in re.findall(r"^(\d+) (.*)$", listed.out, re.MULTILINE))


def read_events(host: Host, now: float) -> dict[str, Any]:
    """The ages in seconds of the last boot and of the newest package changes."""
    packages = sorted(_package_changes(host), reverse=True)[:MAX_PACKAGES]
    uptime = (host.read_text("/proc/uptime") or "").split()
    return {"boot": float(uptime[0]) if uptime else None, "packages": [[now - epoch, text] for epoch, text in packages]}
