# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Records every benchmark run in results/details.md, failures included, and writes the summary in RESULTS.md."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial
from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.report_rows import counted
from bench import cilium, faults, gaps, operations, recorded
from bench.document import Section, compose
from bench.failover import failover_section
from bench.goals import CALLS_FIRST, CALLS_SECOND, Goal
from bench.join import join_section
from bench.pod_startup import startup_section
from bench.pods_report import pods_section
from bench.reruns import reruns_section
from bench.rolling import rolling_section
from bench.scale_report import scale_section
from bench.stats import matched, median, ratio
from bench.store import RESULTS, load
from bench.summary import summarize
from bench.tables import NOT_MEASURED, Run, failures, figure_row, source_line, table, upgrade_of

SOURCE_HOSTS = (("cp1", "cp2", "cp3"), ("w1",))
SUMMARY = Path(__file__).resolve().parent / "RESULTS.md"
TARGET = recorded.BENCH


def of_kind(runs: Sequence[Run], kind: str) -> list[Run]:
    """The successful runs of a kind."""
    return [run for run in runs if run["kind"] == kind and not run["failed"]]


def walls(runs: Sequence[Run], kind: str) -> dict[int, float]:
    """Wall times in seconds, keyed by pair number."""
    return {run["pair"]: run["wall"] for run in of_kind(runs, kind)}


def side_by_side(site: Mapping[int, float], bare: Mapping[int, float], second: Mapping[int, float]) -> list[str]:
    """A table with the wall times of each pair."""
    rows: list[list[object]] = []
    for pair in sorted(site.keys() | bare.keys()):
        both = pair in site and pair in bare
        share = f"{site[pair] / bare[pair]:.2f}" if both else None
        rows.append([pair + 1, site.get(pair), bare.get(pair), share, second.get(pair)])
    return table(["pair", "site.yml s", "baseline.sh s", "ratio", "second run s"], rows)


def ratio_row(what: str, ours: Mapping[int, float], bare: Mapping[int, float]) -> list[object]:
    """A ratio to a shell script has no goal, because it mostly shows how Ansible and the machines share the cores."""
    return [what, ratio(matched(ours, bare)) or NOT_MEASURED, None, None]


def site_section(data: Run) -> list[str]:
    """The section about site.yml, compared with baseline.sh, and its second run."""
    runs = data["runs"]
    site, bare, second = walls(runs, "site"), walls(runs, "baseline"), walls(runs, "second")
    seconds = of_kind(runs, "second")
    lines = ["## site.yml and the same commands by hand", "", *source_line(data), *side_by_side(site, bare, second)]
    figures = [
        ratio_row("site.yml / baseline.sh, median of the pairs", site, bare),
        *second_verdicts(seconds, list(site.values())),
    ]
    lines += table(["figure", "measured", "goal", "met"], figures)
    lines += cpu_use(runs, data["machine"]["cores"])
    lines += ["Done after so many seconds in `baseline.sh`, medians:", "", *phases(of_kind(runs, "baseline"))]
    return [*lines, *failures(data)]


def cpu_use(runs: Sequence[Run], cores: int) -> list[str]:
    """The CPU time of each program, and how long it would take if the cores were never idle."""
    rows: list[list[object]] = []
    for name, kind in (("site.yml", "site"), ("baseline.sh", "baseline")):
        cpu = median([run["cpu_seconds"] for run in of_kind(runs, kind) if "cpu_seconds" in run])
        rows += [[name, round(cpu), round(cpu / cores)]] if cpu else []
    return table(["program", "CPU s", "limit of these cores s"], rows) if rows else []


def second_verdicts(seconds: Sequence[Run], first: Sequence[float]) -> list[list[object]]:
    """The rows about the second run: duration, changes and restarts."""
    typical = median(list(first))
    most = max(12.0, 0.05 * typical) if typical else 12.0
    changed = [float(run["totals"]["changed"]) for run in seconds if "totals" in run]
    restarts = [float(len(run["restarted"])) for run in seconds]
    return [
        figure_row(
            Goal("second run, wall, median", round(most, 1), "s", "5 % of the first run or 12 s"),
            median([run["wall"] for run in seconds]),
        ),
        figure_row(Goal("second run, tasks that changed something, most", 0), max(changed, default=None)),
        figure_row(Goal("second run, processes restarted, most", 0), max(restarts, default=None)),
    ]


def phases(runs: Sequence[Run]) -> list[str]:
    """A table with the medians of baseline.sh's phases."""
    names = list(dict.fromkeys(name for run in runs for name in run["phases"]))
    rows = [[name, median([run["phases"][name] for run in runs if name in run["phases"]])] for name in names]
    return table(["phase", "s"], rows)


def small_section(data: Run) -> list[str]:
    """The section about 3 control planes and 1 worker."""
    runs = data["runs"]
    site, bare, second = walls(runs, "site"), walls(runs, "baseline"), walls(runs, "second")
    lines = [
        "## 3 control planes, 1 worker, 2 load balancers",
        "",
        *source_line(data),
        *side_by_side(site, bare, second),
    ]
    figures = [
        figure_row(Goal("site.yml from fresh machines, median", 75, "s"), median(list(site.values()))),
        figure_row(Goal("second run, median", 12, "s"), median(list(second.values()))),
    ]
    lines += table(["figure", "measured", "goal", "met"], figures)
    return [*lines, *failures(data)]


def budget_section(data: Run) -> list[str]:
    """The section about remote calls and skipped tasks, from the callback's reports."""
    rows = []
    for kind, goals in (("site", CALLS_FIRST), ("second", CALLS_SECOND)):
        counted = [run for run in of_kind(data["runs"], kind) if "calls" in run]
        for group, goal in goals.items():
            rows.append(figure_row(goal, max((run["calls"].get(group, 0) for run in counted), default=None)))
        share = median([100 * run["skip_share"] for run in counted])
        rows.append(figure_row(Goal(f"{kind} run, skipped host-tasks", 10, "%"), share))
    return ["## Remote calls and skips", "", *table(["figure", "measured", "goal", "met"], rows)]


def upgrades_section(data: Run) -> list[str]:
    """The section about upgrade.yml, compared with upgrade.sh."""
    runs = data["runs"]
    ours, bare = walls(runs, "upgrade"), walls(runs, "script")
    rows: list[list[object]] = []
    names = list(dict.fromkeys(name for run in runs for name in run["nodes"]))
    for pair in sorted(ours.keys() | bare.keys()):
        both = pair in ours and pair in bare
        share = f"{ours[pair] / bare[pair]:.2f}" if both else None
        rows.append([pair + 1, ours.get(pair), bare.get(pair), share])
    each = []
    for name in names:
        of = {kind: median([run["nodes"][name] for run in of_kind(runs, kind) if name in run["nodes"]])
              for kind in ("upgrade", "script")}  # fmt: skip
        each.append([name, of["upgrade"], of["script"]])
    return [
        "## An upgrade and the same by hand",
        "",
        *source_line(data),
        f"{upgrade_of(data)}, 2 load balancers, 3 control planes, 2 workers. `upgrade.yml` inspects and validates "
        "the cluster, takes and test-restores a snapshot, keeps every control plane stable for 15 s, "
        "and verifies the result. "
        "`upgrade.sh` imports the images and drains, upgrades and restarts, on a cluster with kubeadm's own settings.",
        "",
        *table(["pair", "upgrade.yml s", "upgrade.sh s", "ratio"], rows),
        *table(["figure", "measured", "goal", "met"],
               [ratio_row("upgrade.yml / upgrade.sh, median", ours, bare)]),
        *table(["node", "upgrade.yml s", "upgrade.sh s"], each),
        *failures(data),
    ]  # fmt: skip


def sources_section(data: Run) -> list[str]:
    """The section that compares the software sources by their median run."""
    rows: list[list[object]] = []
    for source in dict.fromkeys(run["kind"] for run in data["runs"]):
        runs = of_kind(data["runs"], source)
        fetched = [[median([run["fetched"][name] for run in runs]) or 0 for name in kind] for kind in SOURCE_HOSTS]
        spent = [median([run["imports"][name] for run in runs]) for name in ("all hosts", "clock", "alone")]
        walls = [median([run[name] for run in runs]) for name in ("first", "second")]
        shown = ["-" if value is None else f"{value:.0f}" for value in (*walls, *spent)]
        each = [", ".join(f"{mib:.0f}" for mib in kind) for kind in fetched]
        rows.append([source, len(runs), *shown[:2], *each, *shown[2:]])
    head = ["source", "times", "first s", "second s", "MiB fetched by cp1, cp2, cp3", "by w1"]
    return [
        "## The three sources of software",
        "",
        *source_line(data),
        "1 load balancer, 3 control planes, 1 worker, on fresh machines that can reach only the lab, as in "
        "[Faults](../../tests/faults/RESULTS.md); medians. A bundle is measured on the host, uncompressed, "
        "and the host that shares it (cp1) has all of it. The last columns are the tasks that import or pull images: "
        "added up over the hosts, on the clock, and the part of that in which nothing else was done on any host. Every "
        "run checks that the worker has no image of a control plane.",
        "",
        *table([*head, "images: all hosts s", "clock s", "alone s"], rows),
        *failures(data),
    ]


def vrrp_section(data: Run) -> list[str]:
    """The section about keepalived's advert interval."""
    rows: list[list[object]] = []
    for run in data["runs"]:
        if not run["failed"]:
            each = ", ".join(f"{gap:.2f}" for gap in run["gaps"])
            rows.append([f"{run['interval']:g}", median(run["gaps"]), max(run["gaps"]), each, run["false_failovers"]])
    lines = ["## keepalived's advert interval", "", *source_line(data)]
    first = next(iter(data["runs"]), None)
    if first:
        lines += [
            "The active load balancer killed: the longest time without a connection at the VIP. Then, with every "
            f"node running, {first['processes']} busy processes for {first['stress_seconds']:g} s: how often the VIP "
            "moved.",
            "",
        ]
    head = ["adverts every s", "gap, median s", "most s", "each", "moved under stress"]
    return [*lines, *table(head, rows), *failures(data)]


# The section for each part of `python3 -m bench`.
SECTIONS: dict[str, Section] = {
    "site": lambda data: [*site_section(data), *budget_section(data)],
    "small": small_section,
    "scale": scale_section,
    "reruns": reruns_section,
    "rolling": rolling_section,
    "pod-startup": startup_section,
    "join": join_section,
    "sources": sources_section,
    "upgrades": upgrades_section,
    "faults": partial(gaps.section, "API gaps after faults", faults.SCENARIOS),
    "operations": partial(gaps.section, "API gaps during playbooks", operations.SCENARIOS),
    "cilium": partial(gaps.section, "API gaps with Cilium", cilium.SCENARIOS),
    "failover": failover_section,
    "vrrp": vrrp_section,
    "pods": pods_section,
}
HEAD = (
    "# Recorded benchmark data",
    "",
    "`python3 -m bench` writes this file. It is the source of [RESULTS.md](../RESULTS.md) and the measurements. "
    "Do not edit it.",
)
INTRO = """\
# Benchmark results

Each row is the latest run of `python3 -m bench NAME`. The command writes this page, and keeps the per-run data in
`results/`. See the [measurements](../docs/measurements.md) for the figures and the [README](README.md) for the method.
"""
SUBJECTS = {
    "site": "Installation and a rerun, compared with a shell script",
    "small": "The same with one worker",
    "scale": "`site` without changes, for up to 1,000 simulated hosts",
    "reruns": "`site` without changes and `status`, compared with the last release and with `--check`",
    "rolling": "The controller's CPU time for an upgrade of 100 simulated workers, compared with the last release",
    "pod-startup": "Pod startup time and its stages",
    "join": "Adding 20 workers in one run",
    "sources": "Installation from upstream, a mirror and a bundle",
    "upgrades": "An upgrade, compared with a shell script",
    "faults": "API availability when machines or processes fail",
    "operations": "API availability during an upgrade and drills, and while the control plane is resized",
    "cilium": "API availability during upgrades with Cilium, and a migration to it",
    "failover": "Time until the pod of a worker that lost power runs elsewhere",
    "vrrp": "VIP failover at different advertisement intervals",
    "pods": "Pod traffic with flannel and with Cilium",
}


def verdict(section: recorded.Section) -> str:
    """How many runs completed, and how many goals were missed."""
    failed, runs = section.search(r"Failed runs: (\w+) of (\d+)")
    notes = [f"{counted(int(runs), 'run')} completed" if failed == "none" else f"**{failed} of {runs} runs failed**"]
    goals = [row for row in section.rows if row.get("met", "-") != "-"]
    missed = sum(map(recorded.has_failed, goals))
    unmeasured = sum(row.get("measured") == NOT_MEASURED for row in section.rows)
    notes += [f"**missed {missed} of {len(goals)} goals**"] if missed else []
    notes += [f"{unmeasured} not measured"] if unmeasured else []
    notes += ["all goals met"] if goals and not missed and not unmeasured else []
    return "; ".join(notes)


def summary(details: str) -> str:
    """RESULTS.md for these recorded results."""
    return summarize(INTRO, SUBJECTS, details, {"Result": lambda _name, found: verdict(found) if found else "Not run"})


def render(found: Mapping[str, Run | None], before: str = "") -> str:
    """The recorded data. Sections without new results are taken from `before`."""
    return compose(HEAD, SECTIONS, found, before, "Not measured yet")


def write(directory: Path = RESULTS, target: Path = TARGET, page: Path = SUMMARY) -> None:
    """Update the recorded data and its summary from the raw results."""
    before = target.read_text(encoding="utf-8") if target.exists() else ""
    details = render({name: load(name, directory) for name in SECTIONS}, before)
    target.write_text(details, encoding="utf-8")
    page.write_text(summary(details), encoding="utf-8")
