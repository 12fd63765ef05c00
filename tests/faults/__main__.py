# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`make faults`: runs the fault campaigns and writes every result, failures included, to RESULTS.md in this folder."""

from __future__ import annotations

import argparse
import os
import shlex
import signal
import subprocess
import sys
import tempfile
from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import asdict, replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

from bench.store import load
from lab import nodes
from lab import settings as lab_settings
from lab.debian import SUITES
from lab.delivered import KIND
from lab.errors import LabError
from lab.podman import containers
from lab.shell import say
from tests.e2e.support import Site
from tests.faults.addons import addons, metrics_server, untested_addons
from tests.faults.adoption import (
    adoption,
    adoption_cluster,
    adoption_external,
    adoption_ha,
    adoption_ha_cluster,
    adoption_keepalived,
    adoption_kubespray,
)
from tests.faults.diagnosis import awkward, deliberate, diagnosis, incidents
from tests.faults.etcd import etcd_truth, external_etcd, snapshot_flips
from tests.faults.first_use import cloud, first_use, quick_start_campaign
from tests.faults.install import colocated, conformance, ordinary, ordinary_cases, reset
from tests.faults.install.sources import SourceCampaign
from tests.faults.monitoring import alerts, drills, queries
from tests.faults.networking import endpoint, local_proxies, local_proxies_move, networks
from tests.faults.nodes import losses, move, partition, worker, zones
from tests.faults.operations import operations
from tests.faults.recovery import recover_other, recovery_paths, restore
from tests.faults.recovery.quorum_lost import QuorumLossCampaign
from tests.faults.release.selection import JOBS
from tests.faults.reports import report
from tests.faults.reports.provenance import Repository
from tests.faults.reports.storing import record
from tests.faults.runs import anywhere, pairs
from tests.faults.runs.interrupted import POINTS, try_point
from tests.faults.security import own_ca, renewal, reset_keys, rotate_ca, rotate_key, secret_search
from tests.faults.simulation import model, planted, soak
from tests.faults.supplied import supplied, supplied_cluster
from tests.faults.support.cases import FaultCase
from tests.faults.systems import systems
from tests.faults.upgrade import debian_13, lifecycle, previews, released, upgrades
from tests.faults.vms import own_kernel, power_cuts, vm
from tests.faults.vms.vm_cluster import VmCluster

if TYPE_CHECKING:
    from _typeshed import DataclassInstance

LAB = "qfaults"
MACHINES = ("lb1", "cp1", "cp2", "cp3", "w1")
Campaign = Callable[[lab_settings.Settings, Path, argparse.Namespace], Iterator[dict[str, Any]]]


def kept(settings: lab_settings.Settings, args: argparse.Namespace) -> bool:
    """Whether the campaign reuses the lab from an earlier run."""
    return args.keep and bool(containers(settings))


def interrupted(settings: lab_settings.Settings, work: Path, args: argparse.Namespace) -> Iterator[dict[str, Any]]:
    """Kill `site` at many points."""
    site = Site(settings, MACHINES, work)
    for number in args.point or range(1, len(POINTS) + 1):
        yield asdict(try_point(site, POINTS[number - 1]))


def together(settings: lab_settings.Settings, work: Path, _args: argparse.Namespace) -> Iterator[dict[str, Any]]:
    """Run the load balancers on the control planes."""
    for step in colocated.steps(Site(settings, colocated.MACHINES, work)):
        yield asdict(step)


def external(settings: lab_settings.Settings, work: Path, _args: argparse.Namespace) -> Iterator[dict[str, Any]]:
    """Run etcd on dedicated machines."""
    for step in external_etcd.ExternalEtcdCampaign(Site(settings, external_etcd.MACHINES, work)).steps():
        yield asdict(step)


def through_sources(suite: str) -> Campaign:
    """Install through every source of software on one Debian release."""

    def campaign(settings: lab_settings.Settings, work: Path, _args: argparse.Namespace) -> Iterator[dict[str, Any]]:
        sources = SourceCampaign(Site(settings, MACHINES, work))
        bundle = sources.make_bundle()
        for source in ("bundle", "public", "mirror"):
            yield asdict(sources.install_through(suite, source, bundle))

    return campaign


def broken_sources(settings: lab_settings.Settings, work: Path, _args: argparse.Namespace) -> Iterator[dict[str, Any]]:
    """Check that unusable sources are reported before any service is touched."""
    for name, problem in SourceCampaign(Site(settings, MACHINES, work)).broken():
        yield {"broken": name, "problem": problem}


def etcd_rows(_settings: lab_settings.Settings, work: Path, _args: argparse.Namespace) -> Iterator[dict[str, Any]]:
    """Test the safety gates on real etcd clusters."""
    for row in etcd_truth.rows(work, etcd_truth.CLUSTERS):
        yield asdict(row)


def damaged_snapshots(
    _settings: lab_settings.Settings, work: Path, _args: argparse.Namespace
) -> Iterator[dict[str, Any]]:
    """Test damaged snapshots."""
    for row in snapshot_flips.rows(work):
        yield asdict(row)


def modeled(_settings: lab_settings.Settings, _work: Path, args: argparse.Namespace) -> Iterator[dict[str, Any]]:
    """Search the model for dead ends."""
    yield from map(asdict, model.rows(args.seed))


def soaked(topology: str) -> Campaign:
    """Replay the model's operations and faults on one cluster."""

    def campaign(settings: lab_settings.Settings, work: Path, args: argparse.Namespace) -> Iterator[dict[str, Any]]:
        rows = soak.rows(settings, work, args.seed, args.points or (), topology=topology, reuse=kept(settings, args))
        yield from map(asdict, rows)

    return campaign


def upgraded(part: Callable[[upgrades.UpgradeCampaign], Iterator[FaultCase]], *, compared: bool = True) -> Campaign:
    """Upgrade while the prober runs. With `compared`, the final state must match an earlier, undisturbed upgrade."""

    def campaign(settings: lab_settings.Settings, work: Path, _args: argparse.Namespace) -> Iterator[dict[str, Any]]:
        site = Site(replace(settings, cpus=settings.cpus or upgrades.CPUS), upgrades.MACHINES, work)
        known = load("upgrade", report.RESULTS) or {"runs": [{}]}
        end = known["runs"][-1].get("end") or {}
        if compared and not end:
            raise LabError("there is no undisturbed upgrade to compare with: run python3 -m tests.faults upgrade first")
        for case in part(upgrades.UpgradeCampaign(site, end)):
            yield asdict(case)

    return campaign


def lost(part: Callable[[losses.LossCampaign], Iterator[losses.LossCase]]) -> Campaign:
    """Lose machines while the prober runs."""

    def campaign(settings: lab_settings.Settings, work: Path, args: argparse.Namespace) -> Iterator[dict[str, Any]]:
        site = Site(replace(settings, cpus=settings.cpus or losses.CPUS), losses.MACHINES, work)
        for case in part(losses.LossCampaign(site, args.points or (), reuse=args.reuse)):
            yield asdict(case)

    return campaign


def killed_anywhere(name: str) -> Campaign:
    """Kill a playbook at random points. Single points are compared with the undisturbed runs in the stored results."""

    def campaign(settings: lab_settings.Settings, work: Path, args: argparse.Namespace) -> Iterator[dict[str, Any]]:
        plan, stored = anywhere.PLANS[name], (load(name, report.RESULTS) or {}).get("runs", [])
        kills = anywhere.KillCampaign(Site(settings, plan.machines, work), plan, args.seed)
        if kept(settings, args):
            kills.adopt()
        only = args.points or args.point or ()
        kills.known = anywhere.undisturbed(stored, settings.subnet) if only else {}
        yield from map(asdict, kills.undisturbed())
        for result in kills.points(only):
            yield asdict(result)

    return campaign


def conformant(settings: lab_settings.Settings, work: Path, args: argparse.Namespace) -> Iterator[dict[str, Any]]:
    """Run the Kubernetes conformance suite."""
    site = Site(replace(settings, cpus=settings.cpus or conformance.CPUS), conformance.STACKED, work)
    yield from map(asdict, conformance.ConformanceCampaign(site, args.points or (), args.focus, keep=args.keep).runs())


def in_parts(
    machines: Sequence[str],
    cpus: float,
    rows: Callable[[Site, Collection[int]], Iterator[DataclassInstance]],
    kind: str = "",
) -> Campaign:
    """A campaign that runs on one lab with the given machines.

    cpus: the CPU limit per machine, unless LAB_CPUS is set.
    rows: called with the numbers of the rows to run; an empty collection means all.
    kind: see lab.settings.Settings.machines.
    """

    def campaign(settings: lab_settings.Settings, work: Path, args: argparse.Namespace) -> Iterator[dict[str, Any]]:
        own = replace(settings, cpus=settings.cpus or cpus, machines=kind)
        for row in rows(Site(own, machines, work), args.points or ()):
            yield asdict(row)

    return campaign


def on_lab(machines: Sequence[str], cpus: float, rows: Callable[[Site], Iterator[DataclassInstance]]) -> Campaign:
    """Like in_parts, for a campaign that always runs all of its rows."""
    return in_parts(machines, cpus, lambda site, _only: rows(site))


def concurrent(settings: lab_settings.Settings, work: Path, args: argparse.Namespace) -> Iterator[dict[str, Any]]:
    """Let runs compete for the run lock."""
    site = Site(replace(settings, cpus=settings.cpus or pairs.CPUS), pairs.MACHINES, work)
    yield from map(asdict, pairs.ConcurrentRuns(site).meetings(reuse=args.reuse))


def renewed(settings: lab_settings.Settings, work: Path, args: argparse.Namespace) -> Iterator[dict[str, Any]]:
    """Renew certificates."""
    site = Site(replace(settings, cpus=settings.cpus or renewal.CPUS), renewal.MACHINES, work)
    yield from map(asdict, renewal.RenewalCampaign(site, args.points or ()).rows())


def alerted(settings: lab_settings.Settings, work: Path, args: argparse.Namespace) -> Iterator[dict[str, Any]]:
    """Monitor the cluster from the load balancers and trigger the alerts."""
    own = replace(settings, cpus=settings.cpus or alerts.CPUS, monitored=True)
    built = kept(settings, args)
    campaign = alerts.AlertCampaign(Site(own, alerts.MACHINES, work), args.points or (), built=built)
    yield from map(asdict, campaign.rows())


def drilled(settings: lab_settings.Settings, work: Path, args: argparse.Namespace) -> Iterator[dict[str, Any]]:
    """Run the drills. A cluster kept by the `alerts` campaign can be reused."""
    site = Site(replace(settings, cpus=settings.cpus or drills.CPUS), drills.MACHINES, work)
    built = kept(settings, args)
    yield from map(asdict, drills.DrillCampaign(site, args.points or (), built=built).rows())


def virtual(settings: lab_settings.Settings, work: Path, args: argparse.Namespace) -> Iterator[dict[str, Any]]:
    """Join a VM as a worker. A lab from `make lab` can be reused."""
    site = vm.MadeLab(settings, vm.MACHINES, work)
    yield from map(asdict, vm.VmCampaign(site, args.points or (), reuse=kept(settings, args)).steps())


def on_own_kernels(settings: lab_settings.Settings, work: Path, args: argparse.Namespace) -> Iterator[dict[str, Any]]:
    """Reboot, shut down and reset VMs. A cluster kept by the `power-cuts` campaign can be reused."""
    yield from map(asdict, own_kernel.OwnKernel(VmCluster(settings, work, own_kernel.NAME)).rows(args.points or ()))


def power_cut(settings: lab_settings.Settings, work: Path, args: argparse.Namespace) -> Iterator[dict[str, Any]]:
    """Cut the power of VMs during and just after each operation."""
    campaign = power_cuts.PowerCuts(VmCluster(settings, work, power_cuts.NAME), args.seed)
    yield from map(asdict, campaign.rows(args.points or ()))


def with_addons(settings: lab_settings.Settings, work: Path, args: argparse.Namespace) -> Iterator[dict[str, Any]]:
    """Run the add-on catalog. A lab from `make lab` can be reused, and needs `up --monitors` for the Thanos steps."""
    site = addons.AddonLab(replace(settings, monitored=True), addons.MACHINES, work)
    yield from map(asdict, addons.AddonCampaign(site, args.points or (), reuse=kept(settings, args)).steps())


def with_supplied(settings: lab_settings.Settings, work: Path, args: argparse.Namespace) -> Iterator[dict[str, Any]]:
    """Run Calico and the add-ons whose images the user supplies."""
    site = addons.AddonLab(settings, supplied_cluster.MACHINES, work)
    yield from map(asdict, supplied.rows(site, args.points or (), reuse=kept(settings, args)))


def operated(settings: lab_settings.Settings, work: Path, args: argparse.Namespace) -> Iterator[dict[str, Any]]:
    """Change settings, reboot, upgrade and replace nodes."""
    site = Site(replace(settings, cpus=settings.cpus or upgrades.CPUS), operations.MACHINES, work)
    yield from map(asdict, operations.rows(site, args.points or (), reuse=kept(settings, args)))


def diagnosed(settings: lab_settings.Settings, work: Path, args: argparse.Namespace) -> Iterator[dict[str, Any]]:
    """Inject faults, and follow the next steps that verify prints."""
    site = Site(replace(settings, cpus=settings.cpus or upgrades.CPUS), diagnosis.MACHINES, work)
    yield from map(asdict, diagnosis.rows(site, args.points or (), reuse=kept(settings, args)))


def scored(settings: lab_settings.Settings, work: Path, args: argparse.Namespace) -> Iterator[dict[str, Any]]:
    """Inject faults for which verify has no rule, and score its diagnosis."""
    site = Site(settings, incidents.MACHINES, work)
    yield from map(asdict, incidents.rows(site, args.points or (), reuse=kept(settings, args)))


def differing(settings: lab_settings.Settings, work: Path, args: argparse.Namespace) -> Iterator[dict[str, Any]]:
    """Inject faults into a cluster whose machines differ on purpose."""
    site = Site(settings, deliberate.MACHINES, work)
    yield from map(asdict, deliberate.rows(site, args.points or (), reuse=kept(settings, args)))


def cas_rotated(settings: lab_settings.Settings, work: Path, args: argparse.Namespace) -> Iterator[dict[str, Any]]:
    """Rotate the CAs and the service account key, roll that back, extend the CAs, and shut out a leaked admin.conf."""
    site = Site(replace(settings, cpus=settings.cpus or upgrades.CPUS), rotate_ca.MACHINES, work)
    yield from map(asdict, rotate_ca.rows(site, args.points or ()))


def endpoint_changed(settings: lab_settings.Settings, work: Path, args: argparse.Namespace) -> Iterator[dict[str, Any]]:
    """Move a cluster to another VIP, port and name."""
    site = Site(replace(settings, cpus=settings.cpus or upgrades.CPUS), endpoint.MACHINES, work)
    yield from map(asdict, endpoint.rows(site, args.points or ()))


def under_own_ca(settings: lab_settings.Settings, work: Path, args: argparse.Namespace) -> Iterator[dict[str, Any]]:
    """Create a cluster under a company's intermediate CAs."""
    site = Site(replace(settings, cpus=settings.cpus or upgrades.CPUS), own_ca.MACHINES, work)
    yield from map(asdict, own_ca.rows(site, args.points or ()))


def adopted(settings: lab_settings.Settings, work: Path, args: argparse.Namespace) -> Iterator[dict[str, Any]]:
    """Adopt a cluster that kubeadm has built."""
    yield from map(asdict, adoption.rows(Site(settings, adoption_cluster.MACHINES, work), args.points or ()))


def validated_addons(settings: lab_settings.Settings, work: Path, args: argparse.Namespace) -> Iterator[dict[str, Any]]:
    """Validate the add-ons that the lab has no images for against an API server."""
    yield from map(asdict, untested_addons.rows(settings.cache, work, args.points or args.point or ()))


CAMPAIGNS: dict[str, Campaign] = {
    "interrupted": interrupted,
    "colocated": together,
    "external-etcd": external,
    "external-upgrade": on_lab(
        external_etcd.UPGRADED, upgrades.CPUS, lambda site: external_etcd.ExternalEtcdCampaign(site).upgrades()
    ),
    **{f"sources-{suite}": through_sources(suite) for suite in SUITES},
    "sources-broken": broken_sources,
    "etcd-truth": etcd_rows,
    "snapshot-flips": damaged_snapshots,
    "model": modeled,
    "planted-bugs": lambda _settings, work, _args: map(asdict, planted.rows(work)),
    "soak": soaked("vip"),
    "soak-proxies": soaked("proxies"),
    "restore": in_parts(restore.MACHINES, restore.CPUS, lambda site, only: restore.RestoreCampaign(site, only).steps()),
    "retired-key": on_lab(
        recovery_paths.ROTATED, recovery_paths.CPUS, lambda site: recovery_paths.RetiredKeyCampaign(site).steps()
    ),
    "rollback": on_lab(
        recovery_paths.ROLLED_BACK, recovery_paths.CPUS, lambda site: recovery_paths.RollbackCampaign(site).steps()
    ),
    "rotate-key": on_lab(rotate_key.MACHINES, upgrades.CPUS, lambda site: rotate_key.RotationCampaign(site).steps()),
    "upgrade": upgraded(upgrades.UpgradeCampaign.alone, compared=False),
    "upgrades-killed": upgraded(upgrades.UpgradeCampaign.killed),
    "upgrades-stopped": upgraded(upgrades.UpgradeCampaign.stopped),
    "lifecycle": on_lab(lifecycle.MACHINES, lifecycle.CPUS, lambda site: lifecycle.LifecycleCampaign(site).steps()),
    "released": on_lab(released.MACHINES, released.CPUS, lambda site: released.ReleasedCampaign(site).steps()),
    "debian-13": in_parts(debian_13.MACHINES, 0.0, debian_13.rows),
    "previews": on_lab(previews.MACHINES, previews.CPUS, lambda site: previews.PreviewCampaign(site).steps()),
    "losses": lost(losses.LossCampaign.stacked),
    "losses-external": lost(losses.LossCampaign.external),
    "resized": lost(losses.LossCampaign.resized),
    "quorum-lost": lost(lambda campaign: QuorumLossCampaign(campaign).cases()),
    **{name: killed_anywhere(name) for name in anywhere.PLANS},
    "worker": on_lab(worker.MACHINES, worker.CPUS, lambda site: worker.WorkerCampaign(site).rounds()),
    "pairs": concurrent,
    "partition": on_lab(partition.MACHINES, partition.CPUS, lambda site: partition.PartitionCampaign(site).steps()),
    "reset": on_lab(reset.MACHINES, reset.CPUS, lambda site: reset.ResetCampaign(site).steps()),
    "reset-keys": on_lab(reset_keys.MACHINES, reset_keys.CPUS, lambda site: reset_keys.ResetKeysCampaign(site).steps()),
    "recover-other": on_lab(
        recover_other.STACKED, recover_other.CPUS, lambda site: recover_other.RecoveryCampaign(site).steps()
    ),
    "renewal": renewed,
    "alerts": alerted,
    "queries": in_parts(queries.MACHINES, queries.CPUS, queries.rows),
    "drills": drilled,
    "metrics-server": on_lab(
        metrics_server.MACHINES, metrics_server.CPUS, lambda site: metrics_server.MetricsServerCampaign(site).steps()
    ),
    "addons": with_addons,
    "supplied": with_supplied,
    "untested-addons": validated_addons,
    "operations": operated,
    "endpoint": endpoint_changed,
    "local-proxies": in_parts(local_proxies.MACHINES, 0.0, local_proxies.rows),
    "local-proxies-move": in_parts(local_proxies_move.MACHINES, 0.0, local_proxies_move.rows),
    "first-use": in_parts(first_use.MACHINES, 0.0, first_use.rows),
    "quick-start": in_parts(quick_start_campaign.MACHINES, 0.0, quick_start_campaign.rows),
    "cloud": in_parts(cloud.MACHINES, 0.0, cloud.rows),
    "systems": in_parts(systems.MACHINES, 0.0, systems.rows),
    "own_ca": under_own_ca,
    "rotate_ca": cas_rotated,
    "adoption": adopted,
    "adoption-ha": in_parts(adoption_ha_cluster.MACHINES, 0.0, adoption_ha.rows),
    "adoption-keepalived": in_parts(adoption_ha_cluster.PLANES, 0.0, adoption_keepalived.rows),
    "adoption-kubespray": in_parts(adoption_kubespray.MACHINES, 0.0, adoption_kubespray.rows),
    "adoption-external": in_parts(adoption_external.MACHINES, 0.0, adoption_external.rows),
    "move": in_parts(move.MACHINES, upgrades.CPUS, move.rows),
    "networks": in_parts(
        networks.MACHINES, networks.CPUS, lambda site, only: networks.NetworkCampaign(site, only).rows()
    ),
    "conformance": conformant,
    "vm": virtual,
    "power-cuts": power_cut,
    "own-kernel": on_own_kernels,
    "diagnosis": diagnosed,
    "incidents": scored,
    "deliberate": differing,
    "awkward": in_parts(awkward.MACHINES, upgrades.CPUS, awkward.rows),
    "zones": on_lab(zones.MACHINES, zones.CPUS, lambda site: zones.ZoneCampaign(site).steps()),
    "ordinary": in_parts(
        ordinary_cases.MACHINES, ordinary.CPUS, lambda site, only: ordinary.OrdinaryCampaign(site, only).rows(), KIND
    ),
    "secrets": on_lab(
        secret_search.MACHINES, secret_search.CPUS, lambda site: secret_search.SecretSearchCampaign(site).steps()
    ),
}


def span(text: str) -> list[int]:
    """Parse numbers and ranges, such as 3-7,9."""
    numbers: set[int] = set()
    for part in text.split(","):
        first, _dash, last = part.partition("-")
        if int(first) > int(last or first):
            raise ValueError(part)
        numbers.update(range(int(first), int(last or first) + 1))
    return sorted(numbers)


def in_turn(found: Iterator[dict[str, Any]], command: Sequence[str]) -> Iterator[dict[str, Any]]:
    """Run the command before each result of the campaign."""
    while True:
        if command:
            subprocess.run(command, check=True)
        try:
            yield next(found)
        except StopIteration:
            return


def printed(name: str, rows: Iterator[dict[str, Any]]) -> Iterator[dict[str, Any]]:
    for row in rows:
        say(f"{name}: {row}")
        yield row


def run(settings: lab_settings.Settings, names: Sequence[str], args: argparse.Namespace) -> bool:
    """Run the campaigns and store each result immediately, unless the run is partial. Returns whether all passed."""
    passed = []
    for name in names:
        with tempfile.TemporaryDirectory() as work:
            rows = printed(name, in_turn(CAMPAIGNS[name](settings, Path(work), args), shlex.split(args.before_each)))
            if args.point or args.focus:
                passed += [not row["problem"] for row in rows]
            else:
                passed.append(record(name, rows, args.points or (), args.seed, Repository()))
    return all(passed)


def campaign_lab() -> lab_settings.Settings:
    return lab_settings.load({**os.environ, "LAB_NAME": os.environ.get("FAULTS_LAB_NAME", LAB)})


def main() -> int:
    parser = argparse.ArgumentParser(prog="python3 -m tests.faults", description=__doc__)
    parser.add_argument("campaigns", nargs="*", metavar="CAMPAIGN", help=f"one of {', '.join(CAMPAIGNS)}; default: all")
    parser.add_argument(
        "--point",
        type=int,
        action="append",
        help="interrupted, anywhere-*: run only this point and do not store its result",
    )
    parser.add_argument(
        "--points",
        type=span,
        metavar="FIRST-LAST,...",
        help="run only these rows, where rows have numbers; the results of the others stay",
    )
    parser.add_argument(
        "--seed",
        type=int,
        default=anywhere.SEED,
        help="anywhere-*, model, power-cuts, soak*: the random seed (default: %(default)s)",
    )
    parser.add_argument(
        "--keep",
        action="store_true",
        help="keep the lab; most campaigns that have numbered rows reuse a kept one",
    )
    parser.add_argument(
        "--focus",
        default="",
        metavar="REGEX",
        help="conformance: run only the tests whose names match, and do not store the results",
    )
    parser.add_argument(
        "--before-each", default="", metavar="COMMAND", help="run this command before each point and wait for its end"
    )
    sharing = {job.campaign: job.shares for job in JOBS if job.shares}
    parser.add_argument(
        "--reuse",
        action="store_true",
        help="continue on the cluster that another campaign has kept: "
        + ", ".join(f"{name} after {other}" for name, other in sharing.items()),
    )
    parser.add_argument("--report", action="store_true", help="only rewrite the pages from the stored results")
    args = parser.parse_args()
    if args.report:
        report.write()
        return 0
    names = args.campaigns or list(CAMPAIGNS)
    unknown = sorted(set(names) - set(CAMPAIGNS))
    if unknown:
        parser.error(f"no such campaign: {', '.join(unknown)}")
    if args.reuse and (len(names) > 1 or names[0] not in sharing):
        parser.error(f"--reuse needs one of these campaigns: {', '.join(sharing)}")
    settings = campaign_lab()
    # A terminated campaign still removes its lab.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        good = run(settings, names, args)
    finally:
        if not args.keep and not {*names} <= {"model", "planted-bugs"}:
            nodes.down(settings)
    return int(not good)


if __name__ == "__main__":
    sys.exit(main())
