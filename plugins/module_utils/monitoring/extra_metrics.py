# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses kube_monitor_extra_metrics, and finds the metrics that a query needs but the monitors drop."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from fnmatch import fnmatchcase
from typing import Any

from ..common.input_types import as_list
from ..errors import InputError
from .jobs import API, JOBS

VARIABLE = "kube_monitor_extra_metrics"
FILTERED_JOBS = tuple(job.name for job in JOBS if job.metrics)
NAME = re.compile(r"[A-Za-z_*][\w:*]*", re.ASCII)
# The job that scrapes the metrics with each prefix. The first match counts.
JOB_BY_PREFIX = {
    "apiserver_": API,
    "etcd_request": API,
    "etcd_": "kube-etcd",
    "haproxy_": "kube-haproxy",
    "kubelet_": "kube-kubelet",
    "node_collector_": "kube-controller-manager",
    "scheduler_": "kube-scheduler",
}
# Strings, comments, label matchers and label lists.
NOT_METRICS = re.compile(r"""#.*|"[^"]*"|'[^']*'|\{[^}]*\}|\b(?:by|without|on|ignoring|group_\w+)\s*\([^)]*\)""")


def parse_extra_metrics(value: Mapping[str, Any]) -> dict[str, list[str]]:
    """Return the metric names by job."""
    metrics: dict[str, list[Any]] = {}
    for job, names in value.items():
        if job not in FILTERED_JOBS:
            step = f"Use {', '.join(FILTERED_JOBS)}"
            raise InputError(f"No job named {str(job)[:40]} drops metrics", where=VARIABLE, next_step=step)
        metrics[job] = [names] if isinstance(names, Mapping) else as_list(names)
        for name in metrics[job]:
            if not (isinstance(name, str) and NAME.fullmatch(name)):
                step = "List names without labels. The only wildcard is *, as in etcd_disk_*"
                raise InputError(f"In {job}, {str(name)[:60]!r} is not a metric name", where=VARIABLE, next_step=step)
    return metrics


def dropped_metrics(expression: str, extra_metrics: Mapping[str, Sequence[str]]) -> dict[str, str]:
    """Return the job of each dropped metric in a PromQL expression. Only well-known prefixes are recognized."""
    kept = {job.name: (*job.metrics, *extra_metrics.get(job.name, ())) for job in JOBS}
    dropped = {}
    for name in re.findall(r"[\w:]+", NOT_METRICS.sub(" ", expression)):
        job = next((job for prefix, job in JOB_BY_PREFIX.items() if name.startswith(prefix)), "")
        if job and not any(fnmatchcase(name, pattern) for pattern in kept[job]):
            dropped[name] = job
    return dropped
