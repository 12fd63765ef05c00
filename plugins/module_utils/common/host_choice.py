# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the host that runs a step for the whole cluster. Pure.

A plan that has a ClusterSnapshot uses its `healthy_control_plane` and `healthy_etcd_host`, which are built on this.
"""

from __future__ import annotations

from collections.abc import Container, Iterable


def best_host(candidates: Iterable[str], *preferred: Container[str]) -> str:
    """The best candidate, or "" if there is none. Leave out the hosts that cannot do the job at all.

    preferred: groups of hosts, such as those that respond and those that have quorum. The first group matters most,
    and each later one only breaks ties. Among equals, the first candidate wins.
    """
    return min(candidates, key=lambda name: [name not in group for group in preferred], default="")
