# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs every rule and panel query against a small cluster of each release, since Kubernetes and etcd rename metrics."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from dataclasses import replace
from functools import partial

from lab import conda
from lab.releases import RELEASES
from tests.e2e.support import Site
from tests.faults.monitoring.alerts import AlertCampaign
from tests.faults.support import numbered_steps
from tests.faults.support.numbered_steps import NumberedStep

# Alertmanager reports its peer count only if it has a peer.
MACHINES = ("lb1", "lb2", "cp1", "w1")
# A single control plane has no peer to copy backups to, and the metric exists only for copies.
DESTINATION = {"name": "nas", "type": "directory", "path": "/srv/nas", "mounted": False}
# Preview releases are excluded, and so are the prebuilt ones, which are only starting points for upgrades.
VERSIONS = tuple(version for version in RELEASES if "-" not in version and version not in conda.KUBERNETES)
SETUP = (
    "2 load balancers that are also the monitors, 1 control plane and 1 worker. Every panel must have data, and every "
    "series of the rules must have samples, except those that only a fault creates."
)


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    campaign = AlertCampaign(Site(replace(site.settings, monitored=True), MACHINES, site.work))
    campaign.site.variables["etcd_backup_destinations"] = [DESTINATION]
    steps = [(f"the queries on {version}", partial(ask, campaign, version)) for version in VERSIONS]
    return numbered_steps.run(campaign.site, {1: steps}, only)


def ask(campaign: AlertCampaign, version: str) -> str:
    return campaign.attempt(lambda: campaign.install(version) or campaign.queries())
