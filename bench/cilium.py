# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lab's Cilium in benchmarks, and the API gaps during a Kubernetes upgrade with it and a migration to it."""

from __future__ import annotations

import json
import os
from dataclasses import replace
from functools import partial
from typing import Any

from bench import health, upgrades
from bench.cluster import BenchCluster
from bench.gaps import Action, Scenario
from bench.goals import Goal
from bench.operations import PLANNED_SECONDS, play
from lab import cilium
from lab.releases import release
from lab.settings import DUAL, IPV6, Settings, topology
from tests.lanes import KUBE_VERSION, KUBE_VERSION_BEFORE

# Every node compiles Cilium's BPF programs, so the cluster is small, and its first pods still take long to start.
TOPOLOGY = "lb=1,cp=3,w=1"
# A migration stops no control plane, but it needs a second worker for the drained pods.
MIGRATION_TOPOLOGY = "lb=1,cp=1,w=2"
PATIENT = {"verify_timeout": 1000}


def variables(settings: Settings, version: str = KUBE_VERSION) -> dict[str, Any]:
    """Build or reuse the lab's Cilium. Returns the variables that make site install it."""
    cilium.make_cilium_bundle(settings.cache, release(version))
    # site looks up the helm binary on PATH.
    os.environ["PATH"] = f"{cilium.helm(settings.cache)}{os.pathsep}{os.environ['PATH']}"
    return cilium.variables(settings.cache, release(version))


def _upgrade(family: str, cluster: BenchCluster) -> Action:
    cluster.settings, cluster.names = replace(cluster.settings, family=family), topology(TOPOLOGY)
    before, after = (variables(cluster.settings, version) | PATIENT for version in (KUBE_VERSION_BEFORE, KUBE_VERSION))
    upgrades.build(cluster, "-e", json.dumps(before))
    health.wait_healthy(cluster)
    return partial(play, cluster, "upgrade", "-e", json.dumps({**after, "kube_version": KUBE_VERSION}))


def _migrate(cluster: BenchCluster) -> Action:
    cluster.settings, cluster.names = replace(cluster.settings, family=""), topology(MIGRATION_TOPOLOGY)
    after = variables(cluster.settings) | PATIENT | {"kube_proxy": True, "kube_cni_cilium_pod_cidr": cilium.POOL}
    cluster.recreate()
    play(cluster, "site", "-e", json.dumps({**after, "kube_cni": "flannel"}))
    health.wait_healthy(cluster)
    # The playbook's own prober is starved like the rest of Ansible, so it must not pause the run.
    return partial(play, cluster, "migrate_cni", "-e", json.dumps({**after, "kube_cni_client_seconds": 60}))


SCENARIOS = tuple(
    Scenario(f"cilium-{name}", Goal(title, PLANNED_SECONDS, "s"), prepare, builds=True)
    for name, title, prepare in (
        (DUAL, "upgrade, with Cilium on dual-stack", partial(_upgrade, DUAL)),
        (IPV6, "upgrade, with Cilium on IPv6", partial(_upgrade, IPV6)),
        ("migration", "migrate_cni, from flannel to Cilium", _migrate),
    )
)
