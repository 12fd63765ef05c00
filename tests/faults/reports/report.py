# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Records every case of every campaign in results/details.md, and writes the summary in RESULTS.md."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from statistics import median

from bench.document import Section, compose, sections_of
from bench.recorded import FAULTS, parse
from bench.store import load
from bench.tables import source_line, table, upgrade_of
from lab.debian import SUITES
from tests.faults.addons import addons, untested_addons
from tests.faults.adoption import adoption, adoption_external, adoption_ha, adoption_keepalived, adoption_kubespray
from tests.faults.diagnosis import awkward, deliberate, diagnosis, incidents
from tests.faults.first_use import cloud, first_use, quick_start_campaign
from tests.faults.networking import endpoint, local_proxies, local_proxies_move
from tests.faults.nodes import move
from tests.faults.operations import operations
from tests.faults.reports import (
    attempts,
    history,
    report_alerts,
    report_conformance,
    report_networks,
    report_runs,
    summary,
)
from tests.faults.reports.provenance import Repository
from tests.faults.reports.report_rows import Run, numbered, steps, verdict
from tests.faults.runs.anywhere import PLANS
from tests.faults.runs.final_state import unsettled
from tests.faults.security import own_ca, rotate_ca
from tests.faults.simulation import model, planted, soak
from tests.faults.supplied import supplied
from tests.faults.systems import systems
from tests.faults.upgrade import debian_13
from tests.faults.vms import own_kernel, power_cuts, vm

SUMMARY = Path(__file__).resolve().parent.parent / "RESULTS.md"
TARGET = FAULTS
# The raw results are committed, so that any clone can add a part or resume the release set.
RESULTS = TARGET.parent


def interrupted(data: Run) -> list[str]:
    """`site` killed at many points."""
    rows = [
        [run["point"], f"{run['killed_after']:.0f} s", f"{run['again']:.0f} s", verdict(run["problem"], "verified")]
        for run in data["runs"]
    ]
    good = sum(not run["problem"] for run in data["runs"])
    return [
        "## `site` killed and run again",
        "",
        *source_line(data),
        "1 load balancer, 3 control planes, 1 worker, blank at the beginning of each row. `site` is killed with "
        "SIGKILL, with all of its processes on the controller; what it had started on a host goes on there. Then "
        "`site` runs again at once.",
        "",
        *table(["killed", "after", "second run", "result"], rows),
        f"{good} of {len(rows)} ended with a verified cluster.",
        "",
    ]


def colocated(data: Run) -> list[str]:
    """Load balancers on control planes."""
    return [
        "## Load balancers on the control planes",
        "",
        *source_line(data),
        "3 control planes with HAProxy and keepalived on port 8443, 1 worker, no other load balancer.",
        "",
        *steps(data),
    ]


def external(data: Run) -> list[str]:
    """etcd on dedicated machines."""
    return [
        "## External etcd",
        "",
        *source_line(data),
        "2 load balancers, 3 control planes, 1 worker, 5 machines for etcd, of which the first 3 are in the inventory "
        "at the beginning. Each run ends with `verify`; what etcd and the API servers say themselves is compared. "
        "The times hold for a machine with other work beside.",
        "",
        *steps(data),
    ]


def sources(data: Run) -> list[str]:
    """Every software source on one Debian release."""
    rows = [
        [
            run["source"],
            f"{run['first']:.0f}",
            f"{run['second']:.0f}",
            *(f"{run['fetched'][name]:.0f}" if name in run["fetched"] else "-" for name in ("cp2", "w1")),
            verdict(run["problem"], "verified, then unchanged; nothing left the lab"),
        ]
        for run in data["runs"]
    ]
    return [
        f"## Where the software comes from: {data['runs'][0]['suite']}",
        "",
        *source_line(data),
        "1 load balancer, 3 control planes, 1 worker, blank at the beginning of each row, with no way out of the lab. "
        "The publishers' names lead to a stand-in with signed packages, archives and images made from the lab's own "
        "builds; the mirror has a login and a CA of its own. The bundle is made from the publishers by "
        "`playbooks/bundle.yml`, signed, and shared from host to host.",
        "",
        *table(["source", "first s", "second s", "MiB fetched by a control plane", "by a worker", "result"], rows),
    ]


def broken(data: Run) -> list[str]:
    """Unusable software sources."""
    rows = [[run["broken"], verdict(run["problem"], "told, no service touched")] for run in data["runs"]]
    return ["## Sources that are broken", "", *source_line(data), *table(["source", "result"], rows)]


def truth(data: Run) -> list[str]:
    """The gates' truth table on real etcd clusters."""
    rows = [
        [
            run["action"],
            run["voters"],
            run["lost"],
            run["ways"],
            "yes" if run["wanted"] else "no",
            f"{run['seconds']:.0f}",
            run["acknowledged"],
            f"{run['gap']:.1f}",
            verdict(run["problem"], run["done"] if run["wanted"] else f"{run['done']}: {run['said']}"),
        ]
        for run in data["runs"]
    ]
    good = sum(not run["problem"] for run in data["runs"])
    clusters = len({(run["cluster"]) for run in data["runs"]})
    return [
        "## etcd's gates on real clusters",
        "",
        *source_line(data),
        f"{clusters} clusters on the loopback interface, of which so many voters are killed (SIGKILL), frozen "
        "(SIGSTOP), cut off from their peers (nftables) or out of disk. A client writes 60 new keys a second to whom "
        "it reaches. Each step is asked of its gate; what is allowed is done, what is refused is also asked of the "
        "module that would do it. `gap` is the longest time without an acknowledged write; without a quorum there is "
        "none. In the end all members are mended, hold the same data by their hashes, and hold every write that was "
        f"acknowledged: {sum(run['checked'] for run in data['runs'])} of them, "
        f"{sum(run['missing'] for run in data['runs'])} lost.",
        "",
        *table(["step", "voters", "unhealthy", "how", "allowed", "s", "writes", "gap s", "result"], rows),
        f"{good} of {len(rows)} rows are as the table says.",
        "",
    ]


def flips(data: Run) -> list[str]:
    """Damaged snapshots."""
    rows = [[run["kind"], run["tried"], run["refused"], verdict(run["problem"], "passed")] for run in data["runs"]]
    size = data["runs"][0]["size"]
    return [
        "## Snapshots that are damaged",
        "",
        *source_line(data),
        f"A snapshot of {size:,} bytes of a real etcd, damaged in ways that a seed decides. Each file is judged by "
        "`etcd_snapshot` with `state: verified` and by `etcd_restore` with `state: examined`, which `recover_quorum` "
        "asks before it stops anything. Refused are those that both refuse; the file itself has to pass, before and "
        "after.",
        "",
        *table(["what was done to it", "files", "refused", "result"], rows),
    ]


def restore(data: Run) -> list[str]:
    """Restoring etcd from a snapshot."""
    rows = []
    for run in numbered(data):
        first = f"{run['first']:.0f}" if run["first"] else ""
        writes = [run["before"], run["given_up"]] if run["before"] else ["", ""]
        rows.append([run["name"], f"{run['seconds']:.0f}", first, *writes, verdict(run["problem"], "passed")])
    names = ("restore_etcd.yml", "the bare commands")
    timed = [run for run in data["runs"] if run["first"]]
    # Rows without a profile are from another machine and another release.
    timed = [run for run in timed if run.get("phases")] or timed
    ours, bare = ([run["first"] for run in timed if run["name"].startswith(name)] for name in names)
    ratio = ""
    if ours and bare:
        ratio = (
            f"To the first write the playbook took {median(ours):.0f} s, {median(ours) / median(bare):.2f} times as "
            f"long as the bare commands with {median(bare):.0f} s. Medians of {len(ours)} and {len(bare)}."
        )
    return [
        "## etcd goes back to a snapshot",
        "",
        *source_line(data),
        "1 load balancer, 3 control planes, 2 workers, 100 MB in etcd. The prober writes ten times a second through "
        "the VIP on new connections and on a kept one. A snapshot is taken in the middle, writes go on, then etcd is "
        "restored on all members. `first write` is counted from the beginning of the command. Every write that was "
        "acknowledged before the snapshot has to be there, of those after it none that lacks one before it; all "
        "members have one hash, and the workload's pods are the same.",
        "",
        *table(["step", "s", "first write s", "acknowledged before", "given up", "result"], rows),
        *([ratio, ""] if ratio else []),
        *(line for name in names for line in _restore_phases(name, timed)),
    ]


def _restore_phases(name: str, runs: list[Run]) -> list[str]:
    profiles = [run["phases"] for run in runs if run["name"].startswith(name) and run.get("phases")]
    if not profiles:
        return []
    phases = (f"{phase} {median(profile.get(phase, 0) for profile in profiles):.0f} s" for phase in profiles[0])
    return [f"Median phases of {name}, until the first write: {', '.join(phases)}.", ""]


def rotated(data: Run) -> list[str]:
    """Rotating the encryption key for Secrets."""
    rows = [
        [
            run["name"],
            f"{run['seconds']:.0f}",
            *([f"{run['gap']:.2f}", run["acknowledged"]] if run["acknowledged"] else ["", ""]),
            run["stored"],
            verdict(run["problem"], "passed"),
        ]
        for run in data["runs"]
    ]
    return [
        "## The key for Secrets at rest, rotated",
        "",
        *source_line(data),
        "2 load balancers, 3 control planes, 1 worker. In the rotation that is undisturbed the API is read and written "
        "ten times a second through the VIP, each on new connections and on a kept one; `gap` is the longest time in "
        "which one of the four had no success. `in etcd` is how the values of all Secrets begin, read with etcd's own "
        "client after the step. After every kill each API server that runs reads all Secrets.",
        "",
        *table(["step", "s", "API gap s", "writes", "in etcd", "result"], rows),
    ]


def killed(data: Run) -> list[str]:
    """An upgrade that is killed repeatedly while the prober runs."""
    return [
        "## An upgrade that is killed",
        "",
        *source_line(data),
        "As above. SIGKILL goes to Ansible's whole process group; what it had started on a host goes on there. The end "
        "is compared with that of the undisturbed upgrade: versions, manifests, HAProxy's backends, cordons, add-ons.",
        "",
        *cases(data),
    ]


def stopped(data: Run) -> list[str]:
    """An upgrade that stops automatically and is killed in its second half, while the prober runs."""
    return [
        "## An upgrade that stops by itself, and is killed in its later half",
        "",
        *source_line(data),
        "As above. One upgrade: each row goes on from where the one before it ended.",
        "",
        *cases(data),
    ]


def cases(data: Run) -> list[str]:
    """What clients observed in each case."""
    rows = []
    for run in data["runs"]:
        seen = [f"{run['gap']:.2f}", f"{run['share']:.3%}", run["acknowledged"], f"{run['failed']} of {run['asked']}"]
        watched = seen if run["asked"] else ["", "", "", ""]
        rows.append([run["case"], f"{run['seconds']:.0f}", *watched, verdict(run["problem"], "passed")])
    return table(["case", "s", "API gap s", "failed", "writes", "workload failed", "result"], rows)


def alone(data: Run) -> list[str]:
    """One upgrade while the prober runs, compared with the same cluster when idle."""
    return [
        "## An upgrade",
        "",
        *source_line(data),
        f"2 load balancers, 3 control planes, 2 workers, from {upgrade_of(data)}. The API is "
        "read and written ten times a second through the VIP, each on new connections and on a kept one, and so is a "
        "Deployment of 2 replicas with a budget. `gap` is the longest time in which one of the four had no success. "
        "Seven machines share two processors, of which each may take one where LAB_CPUS does not say otherwise. "
        "Ansible works on two machines at a time, and verify starts one probe pod after another. The first row is what "
        "this machine makes of the figures when nothing happens to the cluster.",
        "",
        *cases(data),
    ]


def lost(data: Run) -> list[str]:
    """Machines lost while the prober runs, with the client impact of the loss and of the repair."""
    rows = []
    for run in numbered(data):
        row = [run["case"], f"{run['seconds']:.0f}", f"{run['loss']:.2f}" if run["loss"] else "-", f"{run['gap']:.2f}"]
        row += [
            run["acknowledged"],
            f"{run['failed']} of {run['asked']}",
            verdict(run["problem"], run["told"] or "passed"),
        ]
        rows.append(row)
    return table(["case", "s", "gap of the loss s", "gap then s", "writes", "workload failed", "result"], rows)


def losses(data: Run) -> list[str]:
    """Losing each kind of machine in a stacked cluster."""
    return [
        "## Machines that are lost",
        "",
        *source_line(data),
        "2 load balancers, 3 control planes, 2 workers, seven machines that share two processors. The API is read and "
        "written ten times a second through the VIP, each on new connections and on a kept one, and so is a Deployment "
        "of 2 replicas. Power is cut; a minute later a fresh machine is there, and one command is given, which ends "
        "with `verify`; `s` is its time. `gap of the loss` is the longest time without a success of one of the four "
        "from the loss to the command, `gap then` from the command to 5 s after its end.",
        "",
        *lost(data),
    ]


def losses_external(data: Run) -> list[str]:
    """Losing external etcd machines."""
    return [
        "## Machines of an external etcd that are lost",
        "",
        *source_line(data),
        "As above, with 1 load balancer, 3 control planes, 3 machines for etcd, 1 worker.",
        "",
        *lost(data),
    ]


def resized(data: Run) -> list[str]:
    """Adding and removing control planes."""
    return [
        "## More control planes, and fewer",
        "",
        *source_line(data),
        "As above, with 1 load balancer, 3 control planes, which become 5 and 3 again, and 1 worker. Nobody is lost. "
        "The prober asks five times a second: every write goes to all members, and what measures shall not be what "
        "fills two processors.",
        "",
        *lost(data),
    ]


def quorum_lost(data: Run) -> list[str]:
    """Two of three control planes destroyed."""
    return [
        "## The quorum is lost",
        "",
        *source_line(data),
        "As above. Two of three control planes are destroyed at one moment. `s` of the first row is the time of the "
        "recovery, `gap then` the time from its start until everything answered again; `gap of the loss` includes the "
        "look that comes before. The writes that the survivor has received are read from the raw bytes of its log "
        "before anything is done; every acknowledged one of them has to be there in the end, and the containers of "
        "the workers' pods have to be the same.",
        "",
        *lost(data),
    ]


ANYWHERE = {
    "anywhere-site": (
        "`site` killed anywhere",
        "1 load balancer, 3 control planes, 1 worker, blank at the beginning of each point.",
    ),
    "anywhere-remove": (
        "`remove_node` and `add_nodes` killed anywhere",
        "1 load balancer, 3 control planes, 2 workers: one cluster, from which a machine leaves and to which it comes "
        "back again and again.",
    ),
    "anywhere-replace": (
        "`replace_node` killed anywhere",
        "2 load balancers, 3 control planes, 2 workers: one cluster. Before each point a machine is killed for good, "
        "and a blank one has its name.",
    ),
}


def anywhere(data: Run) -> list[str]:
    """Playbooks killed at random points, rerun and compared with undisturbed runs."""
    title, machines = ANYWHERE[data["name"]]
    calm = {run["operation"]: run for run in data["runs"] if run["kind"] == "undisturbed"}.values()
    tried = sorted((run for run in data["runs"] if run["kind"] == "point"), key=lambda run: run["number"])
    points = [run for run in tried if run["reached"]]
    good = sum(not run["problem"] for run in points)
    refused = sum(run["refused"] > 0 for run in points)
    rows = [
        [
            run["number"], run["operation"], run["killed"] if run["reached"] else f"not: it ended in {run['ran']} s",
            run["during"].replace(" | ", ": "), run["seen"], f"{run['again']:.0f}" if run["again"] else None,
            verdict(run["problem"], "as undisturbed"),
        ]
        for run in tried
    ]  # fmt: skip
    undisturbed = [
        [
            run["operation"], f"{run['seconds']:.0f}", len(run["walls"]),
            verdict(run["problem"] or "; ".join(unsettled(run["same"])), "verified"),
        ]
        for run in calm
    ]  # fmt: skip
    return [
        f"## {title}",
        "",
        *source_line(data),
        f"{machines} SIGKILL goes to Ansible's whole process group; what it had started on a host goes on there. "
        "`then` is what serves in the moment after the kill: healthy voters of all, learners, API servers; a state is "
        "unsafe when a second look 5 s later finds it so, too. The same command runs again at once, to its end. That "
        "end is compared with an undisturbed run's: etcd's members, Nodes, Leases, certificates (by which CA, for "
        "whom, under which names), manifests and other configuration by their hashes, files and their modes, HAProxy's "
        "backends, cordons, tokens, claims and markers; certificates and members of machines that the run is not about "
        "are the same ones as before. The seconds are no benchmark: compilers ran beside some of the points.",
        "",
        *table(["undisturbed", "s", "tasks", "result"], undisturbed),
        *table(["point", "run", "killed", "in", "then", "again s", "result"], rows),
        f"{len(points)} of {len(PLANS[data['name']].operations)} planned points (seed "
        f"{tried[0]['seed'] if tried else '-'}): {good} ended like an undisturbed run, "
        f"{sum(bool(run['unsafe']) for run in points)} unsafe states, {sum(run['orphans'] for run in points)} orphan "
        f"members, {refused} in which the killed run's lock was still held when the next one began.",
        "",
    ]


SECTIONS: dict[str, Section] = {
    "interrupted": interrupted,
    "colocated": colocated,
    "external-etcd": external,
    "external-upgrade": report_runs.external_upgrade,
    **{f"sources-{suite}": sources for suite in SUITES},
    "sources-broken": broken,
    "etcd-truth": truth,
    "snapshot-flips": flips,
    "model": model.section,
    "planted-bugs": planted.section,
    "soak": soak.section,
    "soak-proxies": lambda data: soak.section(data, "a real cluster with local proxies"),
    "restore": restore,
    "retired-key": report_runs.retired_key,
    "rollback": report_runs.rollback,
    "rotate-key": rotated,
    "upgrade": alone,
    "upgrades-killed": killed,
    "upgrades-stopped": stopped,
    "lifecycle": report_runs.lifecycle,
    "released": report_runs.released,
    "debian-13": debian_13.section,
    "previews": report_runs.previews,
    "losses": losses,
    "losses-external": losses_external,
    "resized": resized,
    "quorum-lost": quorum_lost,
    **dict.fromkeys(ANYWHERE, anywhere),
    "worker": report_runs.worker,
    "pairs": report_runs.pairs,
    "partition": report_runs.partition,
    "reset": report_runs.reset,
    "reset-keys": report_runs.reset_keys,
    "recover-other": report_runs.recover_other,
    "renewal": report_runs.renewal,
    "alerts": report_alerts.alerts,
    "queries": report_alerts.queries,
    "drills": report_runs.drills,
    "metrics-server": report_runs.metrics_server,
    "addons": addons.section,
    "supplied": supplied.section,
    "untested-addons": untested_addons.section,
    "operations": operations.section,
    "endpoint": endpoint.section,
    "local-proxies": local_proxies.section,
    "local-proxies-move": local_proxies_move.section,
    "first-use": first_use.section,
    "quick-start": quick_start_campaign.section,
    "cloud": cloud.section,
    "systems": systems.section,
    "own_ca": own_ca.section,
    "rotate_ca": rotate_ca.section,
    "adoption": adoption.section,
    "adoption-ha": adoption_ha.section,
    "adoption-keepalived": adoption_keepalived.section,
    "adoption-kubespray": adoption_kubespray.section,
    "adoption-external": adoption_external.section,
    "move": move.section,
    "networks": report_networks.networks,
    "conformance": report_conformance.conformance,
    "vm": vm.section,
    "power-cuts": power_cuts.section,
    "own-kernel": own_kernel.section,
    "awkward": awkward.section,
    "diagnosis": diagnosis.section,
    "incidents": incidents.section,
    "deliberate": deliberate.section,
    "zones": report_runs.zones,
    "ordinary": report_runs.ordinary,
    "secrets": report_runs.secrets,
}


HEAD = (
    "# Recorded campaign data",
    "",
    "`make faults` writes this file. It is the source of [RESULTS.md](../RESULTS.md), the measurements and the version "
    "table. Do not edit it.",
)


def render(found: Mapping[str, Run | None], before: str = "") -> str:
    """The whole document. `before` is its current text, which supplies the sections that have no new results."""
    return compose(HEAD, SECTIONS, found, before, "Not run yet")


def is_written(name: str, target: Path = TARGET) -> bool:
    """Whether the document has a section for this campaign."""
    return target.exists() and name in sections_of(target.read_text(encoding="utf-8"))


def render_summary(details: str, known: history.History) -> str:
    return summary.render(details, known, {name: attempts.load(RESULTS, name) for name in SECTIONS})


def write() -> None:
    """Update the recorded data and its summary."""
    details = render({name: load(name, RESULTS) for name in SECTIONS}, TARGET.read_text(encoding="utf-8"))
    TARGET.write_text(details, encoding="utf-8")
    SUMMARY.write_text(render_summary(details, history.update(RESULTS, parse(details), Repository())), encoding="utf-8")
