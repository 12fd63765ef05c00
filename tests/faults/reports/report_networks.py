# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The section of results/details.md about pod networks."""

from __future__ import annotations

from collections.abc import Sequence

from bench.tables import source_line, table
from tests.faults.networking.network_cluster import RATE, SETTLE_SECONDS
from tests.faults.networking.networks import CHANGES, COURSES, LIVES, PROXIED
from tests.faults.reports.report_rows import Run, numbered, verdict


def networks(data: Run) -> list[str]:
    """Each pod network with each IP family, then network changes, a recovery, and local proxies."""
    runs = numbered(data)
    lives = [run for run in runs if run["number"] <= len(LIVES)]
    changes = [run for run in runs if 0 < run["number"] - len(LIVES) <= len(CHANGES)]
    recovery = [run for run in runs if len(LIVES) + len(CHANGES) < run["number"] <= len(COURSES) - len(PROXIED)]
    proxied = [run for run in runs if run["number"] > len(COURSES) - len(PROXIED)]
    # Use the latest measurement, since the kernel may have changed between runs.
    lacks = data["runs"][-1]["lacks"]
    return [
        "## Pod networks",
        "",
        *source_line(data),
        "1 load balancer, 3 control planes, 1 worker and the one that is added. Seconds, with the checks after each "
        "step, and the minute that a lost control plane is away; `gap` is the longest time without an answer of the "
        f"API under the prober, which asks {RATE:g} times in a second. After every step each node asks a workload by "
        "all addresses of its Service and of its pods. `reset` leaves no interface, rule, mount, process or file. "
        "What comes after a failure was not run, unless only clients have suffered. With Cilium, "
        f"`verify_timeout` is {SETTLE_SECONDS}: all nodes compile its programs on the same processors.",
        "",
        *_lives(lives),
        *_changes(changes),
        *_recovery(recovery),
        *_proxied(proxied),
        f"The kernel of this lab lacks {', '.join(lacks)}, so none of this was run."
        if lacks
        else "The kernel of this lab has everything that Cilium can use.",
        "Cilium's Envoy is not built in the lab, so `kube_cni_cilium_l7` was not run, either.",
        "",
    ]


def _figure(run: Run) -> str:
    gap = "" if run["gap"] is None else f", gap {run['gap']:.1f} s"
    return "**failed**" if run["problem"] else f"{run['seconds']:.0f}{gap}"


def _lives(runs: Sequence[Run]) -> list[str]:
    """One row per cluster, with failures in a separate table."""
    if not runs:
        return []
    names = list(dict.fromkeys(run["name"] for run in runs))
    found = {(run["cluster"], run["name"]): _figure(run) for run in runs}
    rows = [[cluster, *(found.get((cluster, name)) for name in names)] for cluster in dict.fromkeys(
        run["cluster"] for run in runs
    )]  # fmt: skip
    failed = [[run["cluster"], run["name"], verdict(run["problem"], "")] for run in runs if run["problem"]]
    return [*table(["", *names], rows), *(table(["failed", "step", "found"], failed) if failed else [])]


def _with_gaps(intro: str, runs: Sequence[Run]) -> list[str]:
    rows = [
        [run["cluster"], run["name"], f"{run['seconds']:.0f}", None if run["gap"] is None else f"{run['gap']:.1f}",
         verdict(run["problem"], "passed")]
        for run in runs
    ]  # fmt: skip
    return [intro, "", *table(["", "step", "s", "gap s", "result"], rows)] if runs else []


def _changes(runs: Sequence[Run]) -> list[str]:
    intro = (
        "Changes of the pod network itself, with 1 load balancer, 1 control plane and 2 workers. The control plane "
        "gets most of the processors when they are all busy, and the playbooks run with `kube_cni_client_rate=2`:"
    )
    return _with_gaps(intro, runs)


def _proxied(runs: Sequence[Run]) -> list[str]:
    intro = (
        "Local proxies without a VIP, with 1 worker and 3 control planes, or 2 and 3 etcd hosts. There is no workload, "
        "and the prober uses the worker's proxy:"
    )
    return _with_gaps(intro, runs)


def _recovery(runs: Sequence[Run]) -> list[str]:
    rows = [[run["cluster"], run["name"], f"{run['seconds']:.0f}", verdict(run["problem"], "passed")] for run in runs]
    intro = (
        "Backups, restores and rotations without kube-proxy, with 1 load balancer, 3 control planes and 1 worker. "
        "Only the drill has a prober:"
    )
    return [intro, "", *table(["", "step", "s", "result"], rows)] if runs else []
