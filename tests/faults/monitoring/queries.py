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
from tests.faults.monitoring.alerts import AlertCampaign, AlertRow

# Alertmanager reports its peer count only if it has a peer.
MACHINES = ("lb1", "lb2", "cp1", "w1")
CPUS = 0.0
# A single control plane has no peer to copy backups to, and the metric exists only for copies.
DESTINATION = {"name": "nas", "type": "directory", "path": "/srv/nas", "mounted": False}
# Preview releases are excluded, and so are the prebuilt ones, which are only starting points for upgrades.
VERSIONS = tuple(version for version in RELEASES if "-" not in version and version not in conda.KUBERNETES)


def rows(site: Site, only: Collection[int] = ()) -> Iterator[AlertRow]:
    campaign = AlertCampaign(Site(replace(site.settings, monitored=True), MACHINES, site.work))
    campaign.site.variables["etcd_backup_destinations"] = [DESTINATION]
    for number, version in enumerate(VERSIONS, 1):
        if not only or number in only:
            yield campaign.timed(version, partial(ask, campaign, version), number)


def ask(campaign: AlertCampaign, version: str) -> AlertRow:
    problem = campaign.install(version)
    return AlertRow("", problem=problem) if problem else campaign.queries()
