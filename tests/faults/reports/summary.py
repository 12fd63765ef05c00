# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds RESULTS.md, which has one row for each campaign."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence

from bench.recorded import Section, has_failed
from bench.summary import summarize
from bench.tables import table
from lab.debian import SUITES
from tests.faults.release.selection import JOBS, LEFT_OUT
from tests.faults.reports.attempts import ABORTED, UNFINISHED, Attempt
from tests.faults.reports.history import REWRITTEN_LINES, History, is_current

INTRO = """\
# Fault campaign results

Each row is the latest run of `python3 -m tests.faults NAME` in the container lab. For upgrades, the version is the
target. The command writes this page, and keeps the per-case data in `results/`. See also the
[measurements](../../docs/measurements.md) and the [test coverage](../../docs/test-status.md).

A failed case has broken an assertion or exceeded a limit for API availability. In an inconclusive case, the playbook
finished before the campaign could kill it.

The rows are compared with the product at `{compared_with}`; `python3 -m tests.faults --report` updates that. A result
counts only if its tree was clean, and at most {limit} lines of the product have been added or removed since. Older runs
did not record their commit. Their rows say "before" the commit that added the result, and never count.
"""
SUBJECTS = {
    "interrupted": "`site` killed in each phase and rerun",
    "colocated": "Load balancers on the control planes",
    "external-etcd": "External etcd: install, reconfigure, scale, replace",
    "external-upgrade": "Upgrade with an external etcd",
    **{f"sources-{suite}": f"Public, mirror and bundle sources on Debian {suite}" for suite in SUITES},
    "sources-broken": "Broken mirrors, checksums and repository keys",
    "etcd-truth": "Quorum checks against real etcd clusters with failed members",
    "snapshot-flips": "Detection of corrupt snapshots",
    "model": "Random sequences of operations and faults, on a simulated cluster",
    "planted-bugs": "The model finds the bugs that are planted in the collection",
    "soak": "Random sequences on one real cluster, compared with the simulated one",
    "soak-proxies": "The same on a cluster with local proxies and no VIP",
    "restore": "`restore_etcd` and `restore_cluster` under write load",
    "retired-key": "Restore of a snapshot from before a key rotation",
    "rollback": "Upgrade rollback with an external etcd",
    "rotate-key": "Encryption key rotation, with interruptions",
    "upgrade": "Minor upgrade under API and workload probes",
    "upgrades-killed": "Upgrade killed in each phase and rerun",
    "upgrades-stopped": "Upgrade stopped by a failed host or a blocking PDB",
    "lifecycle": "Install, back up, renew, restore and replace on one cluster",
    "released": "Operating a 1.36.3 cluster that the previous release built",
    "debian-13": "`maintain` with a task file, and Debian 12 to 13 with `reboot`, each failed and resumed",
    "previews": "Upgrade to a prerelease, then rollback",
    "losses": "Replacing a lost control plane, load balancer and worker",
    "losses-external": "Replacing lost external etcd hosts",
    "resized": "Scaling from 3 control planes to 5 and back",
    "quorum-lost": "`recover_quorum` after two of three control planes are destroyed",
    "anywhere-site": "`site` killed at random points",
    "anywhere-remove": "`remove_node` and `add_nodes` killed at random points",
    "anywhere-replace": "`replace_node` killed at random points",
    "worker": "Removing and adding a worker",
    "pairs": "Concurrent runs and the run lock",
    "partition": "A control plane behind a network partition",
    "reset": "`reset` leaves no cluster state",
    "reset-keys": "`reset` lists the keys that it keeps",
    "recover-other": "`recover_quorum` from a snapshot, and with an external etcd",
    "renewal": "Certificate renewal, including expired certificates",
    "alerts": "Every alert fires on its fault, and none during planned work",
    "queries": "Alert and dashboard queries on each Kubernetes version",
    "drills": "Every drill, and recovery without the controller",
    "metrics-server": "metrics-server and an autoscaler",
    "addons": "The add-on catalog: proofs, pruning, removal, restores and availability",
    "supplied": "Calico and the add-ons that the lab does not build, from supplied images",
    "untested-addons": "The add-ons that the lab has no images for, applied to an API server without nodes",
    "operations": "Reboots, settings that survive upgrades, drift and teams",
    "endpoint": "A new VIP, port and DNS name for a running cluster",
    "local-proxies": "No VIP, in two routed subnets: ingress, API gaps, an upgrade, replacements and other operations",
    "local-proxies-move": "From a VIP to local proxies and back, with outages of both load balancers",
    "first-use": "The README's commands and the manual's numbered steps, run from their text",
    "quick-start": "The README's cluster grows, is upgraded, loses machines and is restored, while kubectl is probed",
    "cloud": "The quick start behind NAT and a filter, and WireGuard on public addresses",
    "systems": "Patches, Debian unstable, the newest ansible-core, nftables mode, release binaries and arm64",
    "own_ca": "A new cluster under a company's intermediate CAs",
    "rotate_ca": "All CAs and the service account key rotated, rolled back, extended, and replaced after a leak",
    "adoption": "Adoption of a cluster that was built by hand",
    "adoption-ha": "Adoption of a hand-built HA cluster with encryption and an audit log",
    "adoption-keepalived": "Adoption of a cluster with its own keepalived, and the takeover of its VIP",
    "adoption-kubespray": "Adoption of a cluster that kubespray has built, or of an imitation",
    "adoption-external": "Adoption with etcd on dedicated machines",
    "move": "`move_node` on workers and control planes, with and without the old address",
    "networks": "flannel and Cilium with IPv4, IPv6 and dual-stack; migration; local proxies, also with external etcd",
    "conformance": "The Kubernetes conformance suite",
    "vm": "A worker in a VM",
    "power-cuts": "Power cuts that lose the page cache, during and just after each operation",
    "own-kernel": "Reboots, graceful shutdown, kernel checks and an upgrade with control planes in VMs",
    "awkward": "No false alarm on an awkward but healthy cluster",
    "diagnosis": "`verify` names the cause of each fault, and its next step repairs it",
    "incidents": "`verify` finds the cause of a fault by comparison, and its commands repair it",
    "deliberate": "No printed command touches a deliberate difference, and exit codes are right",
    "zones": "Loss of a zone",
    "ordinary": "Common host and inventory setups",
    "secrets": "Search for leaked keys and tokens after each playbook",
}
WITHOUT_KUBERNETES = ("etcd-truth", "snapshot-flips", "model", "planted-bugs")
# Each row of these campaigns has its own Kubernetes version.
MIXED_VERSIONS = ("addons", "operations", "supplied", "untested-addons")
PLANNED = re.compile(r"(\d+) of (\d+) planned points")
PENDING = re.compile(r"not (?:run|caused) yet", re.IGNORECASE)


def _verdict(section: Section, has_finished: bool) -> list[str]:
    """Whether the recorded cases passed. It says so if cases failed, were inconclusive or did not run."""
    # The matrix of pod networks repeats its failures in a table with the column "found".
    bad = [
        row.get("result") or row["found"] for row in section.rows if has_failed(row) and {"result", "found"} & {*row}
    ]
    inconclusive = sum("the point was not reached" in text for text in bad)
    failed = len(bad) - inconclusive
    notes = [f"**Failed** in {failed} {'case' if failed == 1 else 'cases'}"] if failed else []
    notes += ["Passed"] if has_finished and not failed else []
    if inconclusive:
        notes.append(f"{inconclusive} inconclusive")
    planned = PLANNED.search(section.text)
    if planned and planned[1] != planned[2]:
        notes.append(f"only {planned[1]} of {planned[2]} planned kill points tested")
    if PENDING.search(section.text):
        notes.append("some cases not run")
    return notes


def result(section: Section | None, history: History, attempts: Sequence[Attempt]) -> str:
    """A campaign's verdict. Only a run that has finished on the current code gets a plain "Passed"."""
    outcomes = {attempt.outcome for attempt in attempts}
    notes = ["**Failed** to finish"] if ABORTED in outcomes else ["Interrupted"] if UNFINISHED in outcomes else []
    if not section:
        return notes[0] if notes else "Not run"
    current = [is_current(history.changed_lines.get(commit)) for commit in section.commits]
    verdict = _verdict(section, has_finished=not notes)
    if not any(current):
        earlier = f". Earlier: {'; '.join(verdict).replace('Passed', 'passed')}" if verdict else ""
        return (notes[0] if notes else "Not run on this code") + earlier
    return "; ".join([*notes, *verdict, *([] if all(current) else ["some cases ran only on older code"])])


def commits(section: Section, history: History) -> str:
    """The commits of a campaign's parts, each with the number of lines that have changed since."""
    if not any(section.commits):
        published = history.published_in.get(section.run)
        return f"before `{published}`" if published else "not recorded"
    cells = []
    for commit in filter(None, section.commits):
        lines = history.changed_lines.get(commit)
        cells.append(f"`{commit}` (lines changed since: {lines})" if lines else f"`{commit}`")
    return ", ".join(cells) + ("" if all(section.commits) else " and older")


def release_set() -> list[str]:
    left_out = [[", ".join(f"`{name}`" for name in names.split()), why] for why, names in LEFT_OUT.items()]
    return [
        "## The release set",
        "",
        "[`python3 -m tests.faults.release`](README.md#the-release-set) runs "
        + ", ".join(f"`{job.title}`" for job in JOBS)
        + ". The other rows of a campaign with `--points` would take too long.",
        "",
        *table(["Left out", "Why"], left_out),
    ]


def render(details: str, history: History, attempts: Mapping[str, Sequence[Attempt]]) -> str:
    """The page for these recorded results."""
    rows = summarize(
        INTRO.format(compared_with=history.compared_with, limit=REWRITTEN_LINES),
        SUBJECTS,
        details,
        {
            "Commit": lambda _name, section: commits(section, history) if section else None,
            "Result": lambda name, section: result(section, history, attempts.get(name, ())),
        },
        (*WITHOUT_KUBERNETES, *MIXED_VERSIONS),
    )
    return "\n".join([rows, *release_set()])
