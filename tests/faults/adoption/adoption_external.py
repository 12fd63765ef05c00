# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Adopt an imitation of kubespray's layout whose etcd runs on dedicated machines. With --keep, each step can run alone:

python3 -m tests.faults adoption --keep --points 401-404
"""

from __future__ import annotations

from collections.abc import Collection, Iterator
from functools import partial

from tests.e2e.support import Site
from tests.faults.adoption import adoption, adoption_kubespray
from tests.faults.adoption.adoption_cluster import PLANE, WORKER
from tests.faults.adoption.adoption_ha import INSTALLED
from tests.faults.adoption.adoption_ha_cluster import PORT
from tests.faults.support import numbered_steps
from tests.faults.support.numbered_steps import NumberedStep, Steps

MACHINES = (PLANE, WORKER, "etcd1", "etcd2", "etcd3")
SETUP = "1 control plane, 1 worker, and 3 machines with etcd as a host service."


def steps(site: Site) -> Steps:
    checked = partial(adoption_kubespray.keeping_settings, site)
    probed = partial(adoption.under_prober, site, f"{site.settings.node(PLANE).address}:{PORT}")
    return [
        ("kubeadm builds a cluster with kubespray's layout", partial(adoption_kubespray.build, site)),
        ("the workloads start", partial(adoption_kubespray.prepare, site)),
        ("`adopt` is killed while it converts etcd", partial(probed, checked(adoption_kubespray.killed))),
        ("`adopt` resumes, and no container restarts", partial(probed, checked(adoption.adopt))),
        ("`adopt` and `site` change nothing", checked(adoption.changes_nothing)),
        ("the rollback restores every file, and no container restarts", partial(probed, checked(adoption.roll_back))),
    ]


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    """`only` selects steps by number (empty means all)."""
    site.minutes, site.admin, site.version = adoption.MINUTES, PLANE, INSTALLED
    return numbered_steps.run(site, {1: steps(site)}, only)
