# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Sections of results/details.md for workers, concurrent runs, resets, recoveries, secrets and certificates."""

from __future__ import annotations

from collections.abc import Sequence
from statistics import median

from bench.tables import source_line, table
from tests.faults.reports.report_rows import Run, numbered, steps, verdict

# In seconds.
GOALS = {"added": 25, "removed": 20}


def worker(data: Run) -> list[str]:
    """Removing and re-adding a worker."""
    rows = [
        [
            run["what"],
            run["names"],
            f"{run['seconds']:.1f}",
            f"{run['controller']:.1f}",
            ", ".join(f"{host} {number}" for host, number in sorted(run["calls"].items())),
            verdict(run["problem"], "verified"),
        ]
        for run in data["runs"]
    ]
    more = max(run["names"] for run in data["runs"]) - min(run["names"] for run in data["runs"])
    wide = f"Then the same with {more} more workers in the inventory, only names and addresses. " if more else ""
    return [
        "## A worker leaves and comes back",
        "",
        *source_line(data),
        "2 load balancers, 3 control planes, 2 workers. A Deployment of two replicas with a budget of one has a pod on "
        "the worker, which is drained, removed and cleaned (`remove_node`); a fresh machine takes its name and joins "
        "(`add_nodes`). Both end with `verify`, and are timed from the start of `ansible-playbook` to its end. "
        f"{wide}`controller` is the processor time of Ansible with all its processes.",
        "",
        *table(["a worker", "hosts in the inventory", "s", "controller s", "remote calls by host", "result"], rows),
        *table(["a worker", "hosts in the inventory", "median s", "goal s", "met"], _medians(data["runs"])),
    ]


def _medians(runs: Sequence[Run]) -> list[list[object]]:
    kinds = dict.fromkeys((run["what"], run["names"]) for run in runs)
    rows: list[list[object]] = []
    for what, names in kinds:
        of = [run for run in runs if (run["what"], run["names"]) == (what, names) and not run["problem"]]
        if not of:
            continue
        middle = median(run["seconds"] for run in of)
        met = "yes" if middle <= GOALS[what] else "**no**"
        rows.append([what, names, f"{middle:.1f}", GOALS[what], met])
    return rows


def pairs(data: Run) -> list[str]:
    """Concurrent runs on one cluster."""
    kinds = dict.fromkeys(run["kind"] for run in data["runs"])
    rows = []
    for kind in kinds:
        of = [run for run in data["runs"] if run["kind"] == kind]
        seconds = sorted(run["seconds"] for run in of)
        wrong = [run["problem"] for run in of if run["problem"]]
        result = verdict("; ".join(wrong), "passed")
        rows.append([kind, len(of), f"{seconds[0]:.1f}", f"{median(seconds):.1f}", f"{seconds[-1]:.1f}", result])
    return [
        "## Runs that meet",
        "",
        *source_line(data),
        "1 load balancer, 3 control planes, 1 worker. Every run is `site` and wants to give a label of the worker its "
        "own value. Pairs are started within half a second of each other, on one controller, or on two, which are two "
        "homes of one user here: the label is the winner's, the loser ended by itself, had asked no host, and named "
        "the winner's process; `s` is the loser's time from its start to its end, with the winner at work beside. "
        "`Ansible killed`: SIGKILL to its whole process group when it has the lock; `s` until nobody has it, which "
        "the keeper gives back. `Ansible and its keeper killed`: until the Lease has ended. In both cases the next run "
        "acts. `frozen past the Lease`: both get SIGSTOP, another run acts when the Lease has ended, both get SIGCONT: "
        "the run's next change is refused, and it has changed nothing; `s` until it ended.",
        "",
        *table(["what", "times", "least s", "median s", "most s", "result"], rows),
    ]


def drills(data: Run) -> list[str]:
    """Failure drills."""
    own = [run for run in numbered(data) if not run["what"]]
    rows: list[list[object]] = []
    for name in dict.fromkeys(run["drill"] for run in own):
        of = [run for run in own if run["drill"] == name]
        gaps, ends = ([run[key] for run in of] for key in ("gap", "gap_at_end"))
        wrong = "; ".join(f"{run['number']}: {run['problem']}" for run in of if run["problem"])
        waits = [f"{median(gaps):.1f} / {max(gaps):.1f}", f"{median(ends):.1f} / {max(ends):.1f}"]
        rows.append([name, len(of), waits[0], of[0]["expected"], waits[1], of[0]["expected_at_end"],
                     verdict(wrong, "as expected")])  # fmt: skip
    alone = [[run["drill"], run["what"], run["host"], f"{run['seconds']:.0f}", verdict(run["problem"], run["verdict"])]
             for run in numbered(data) if run["what"]]  # fmt: skip
    return [
        "## Drills",
        "",
        *source_line(data),
        "2 load balancers, 3 control planes, 2 workers that share two processors. The playbook `drill`, as users run "
        "it, with its own prober. Waits of clients in seconds, median and longest. After each drill versions, "
        "manifests, HAProxy's backends, cordons and add-ons are those of before. Drills whose controller is killed "
        "measure with `drill_rate=3`.",
        "",
        *table(["drill", "times", "wait", "expected", "wait at its end", "expected then", "result"], rows),
        *(table(["drill", "then", "machine", "s until all is well", "result"], alone) if alone else []),
    ]


def metrics_server(data: Run) -> list[str]:
    """metrics-server, from its installation to its removal."""
    return [
        "## metrics-server",
        "",
        *source_line(data),
        "1 load balancer, 1 control plane, 2 workers. `kube_addons: [metrics-server]`, with kubelets' "
        "certificates by the cluster's CA. The image is built from its sources; the manifest "
        "has the checksum of the published one.",
        "",
        *steps(data),
    ]


def zones(data: Run) -> list[str]:
    """Losing a zone."""
    return [
        "## A zone is lost",
        "",
        *source_line(data),
        "1 load balancer, 3 control planes, 3 workers; one control plane and one worker in each of three zones. The "
        "examples are those of `docs/examples`, as they are.",
        "",
        *steps(data),
    ]


def external_upgrade(data: Run) -> list[str]:
    """An upgrade with external etcd."""
    return [
        "## An upgrade with an external etcd",
        "",
        *source_line(data),
        "1 load balancer, 2 control planes, 1 worker, 3 machines for etcd. The version of etcd is that of the running "
        "processes. The times hold for a machine with other work beside.",
        "",
        *steps(data),
    ]


def lifecycle(data: Run) -> list[str]:
    """Every operation once."""
    return [
        "## The life of a cluster",
        "",
        *source_line(data),
        "1 load balancer, 3 control planes, 1 worker. The times hold for a machine with other work beside.",
        "",
        *steps(data),
    ]


def released(data: Run) -> list[str]:
    """A cluster built by the last release, without kube_version."""
    return [
        "## A cluster built by the last release",
        "",
        *source_line(data),
        "1 load balancer, 3 control planes, 1 worker. The inventory has no `kube_version`, and the cluster is older "
        "than the default. After each run, every kubelet and API server must still have the original version. "
        "Restarts are found by comparing the process IDs and start times of all services.",
        "",
        *steps(data),
    ]


def previews(data: Run) -> list[str]:
    """Upgrading to a preview and rolling back."""
    return [
        "## To a preview of Kubernetes, and back",
        "",
        *source_line(data),
        "1 load balancer, 3 control planes, 1 worker. Kubernetes cannot be downgraded. So the way back is a backup "
        "from before the upgrade, on machines that were made blank: its objects are there, later ones are not.",
        "",
        *steps(data),
    ]


def partition(data: Run) -> list[str]:
    """One isolated control plane."""
    return [
        "## A control plane is cut off",
        "",
        *source_line(data),
        "1 load balancer, 3 control planes, 1 worker. cp1 reaches no other machine of the cluster, and none reaches "
        "it; Ansible reaches all of them. After every refusal etcd's members, with their IDs, and the Nodes are the "
        "same ones as before.",
        "",
        *steps(data),
    ]


def reset(data: Run) -> list[str]:
    """Resetting machines."""
    return [
        "## Machines become blank",
        "",
        *source_line(data),
        "1 load balancer, 3 control planes, 2 workers. After each `reset` the interfaces, rules, mounts, processes, "
        "files and addresses that a cluster leaves are looked for by other means than the playbook's own report.",
        "",
        *steps(data),
    ]


def retired_key(data: Run) -> list[str]:
    """Restores of a snapshot from before a key rotation."""
    intro = (
        "1 load balancer, 2 control planes. A Secret from before the rotation has to be readable after each restore."
    )
    return ["## A snapshot that is older than a key rotation", "", *source_line(data), intro, "", *steps(data)]


def rollback(data: Run) -> list[str]:
    """The documented rollback of an upgrade."""
    intro = "1 load balancer, 1 control plane, 3 etcd machines, 1 worker."
    return ["## Rollback of an upgrade with an external etcd", "", *source_line(data), intro, "", *steps(data)]


def recover_other(data: Run) -> list[str]:
    """The other ways to recover from losing etcd quorum."""
    return [
        "## The quorum is lost: snapshots, and an external etcd",
        "",
        *source_line(data),
        "1 load balancer, 3 control planes, 1 worker; then 1 load balancer, 2 control planes, 3 machines for etcd, 1 "
        "worker. Two of three members are destroyed. `s` of a recovery includes the look before it and what the test "
        "itself writes and compares: exactly the objects from before the snapshot, or all of them where a survivor is "
        "built on, are there, and the containers on the worker are the same.",
        "",
        *steps(data),
    ]


def reset_keys(data: Run) -> list[str]:
    """Keys and credentials that remain after a reset."""
    return [
        "## Reset lists the keys that it leaves",
        "",
        *source_line(data),
        "1 load balancer, 2 control planes, 1 etcd machine, 1 worker and 1 dedicated monitor, with backups. After "
        "`remove_node` and `reset`, all files except binaries and images are searched for keys, passwords and etcd "
        "data. Each hit must be in the playbook's report.",
        "",
        *steps(data),
    ]


def secrets(data: Run) -> list[str]:
    """Where secrets end up after each kind of run."""
    return [
        "## Secrets are where they belong",
        "",
        *source_line(data),
        "1 load balancer, 3 control planes, 1 worker. Every run has `-vvvv --diff`, a log, and a fact cache of files. "
        "After each, private keys, the keys for Secrets at rest and bootstrap tokens are read from all machines, and "
        "these and all earlier ones looked for by their values: in every file of every machine but images, in the "
        "journal, in the command lines and environments of all processes, in what the run printed, logged and cached, "
        "and in the controller's temporary files. They may be in the files that are made for them, which only root "
        "can read, and nowhere else.",
        "",
        *steps(data),
    ]


def renewal(data: Run) -> list[str]:
    """Certificate renewal."""
    rows = [
        [
            run["name"],
            f"{run['seconds']:.0f}",
            f"{run['gap']:.2f}" if run["acknowledged"] else "",
            f"{run['acknowledged']}" if run["acknowledged"] else "",
            verdict(run["problem"], run["told"].replace("|", "/") or "passed"),
        ]
        for run in numbered(data)
    ]
    return [
        "## Certificates renewed",
        "",
        *source_line(data),
        "2 load balancers, 3 control planes, 2 workers, one cluster for all rows. The first row is watched as an "
        "upgrade is: the API at ten hertz, a ledger of writes, a workload. Certificates expire for real: kubeadm "
        "makes them with a life of minutes, everything is started with them, and it is waited until no API server "
        "can be used; two kubelets have an expired certificate as well and do not start. After each renewal, what "
        "every port serves is compared with the file, from outside, and nothing may be left of the old files. The "
        "seconds hold for a machine with other work beside, and those of the last row have the waiting for the end "
        "of the certificates in them.",
        "",
        *table(["case", "s", "longest gap, s", "writes acknowledged", "result"], rows),
    ]


def ordinary(data: Run) -> list[str]:
    """Typical user setups and actions."""
    rows = [
        [run["name"], run["outcome"], run["message"], f"{run['seconds']:.0f}", verdict(run["problem"], "passed")]
        for run in numbered(data)
    ]
    return [
        "## What ordinary users have and do",
        "",
        *source_line(data),
        "3 machines that are control planes, workers and load balancers at once, as people get them "
        "(`python3 -m lab up --machines delivered`). The cases are in "
        "`tests/faults/install/ordinary_cases.py`. A run that is "
        "refused has changed nothing; the message is the line that the user reads.",
        "",
        *table(["case", "outcome", "message", "s", "result"], rows),
    ]
