# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that this host's kubelet reaches the API with its current kubeconfig."""

from __future__ import annotations

import time
from datetime import datetime, timezone

from ..common.paths import KUBELET_CONF
from ..errors import KubeadmError
from ..host.host import Host
from ..host.node_name import node_name
from ..kube.client import open_api
from ..kube.node_heartbeat import LEASES, lease_age


def lease_problem(host: Host, since: float) -> str:
    """Empty if the kubelet has renewed its Lease since then. It writes its own clock there, so skew does not matter."""
    name = node_name(host, host.read_text(KUBELET_CONF) or "")
    try:
        api = open_api({"kubeconfig": host.real(KUBELET_CONF), "endpoints": [], "timeout": 0}, dry_run=True)
        lease, now = api.find(f"{LEASES}/{name}"), time.time()
    except KubeadmError as exc:
        return f"its Lease cannot be read with its kubeconfig ({exc.found or exc.what})"
    age = lease_age(lease, datetime.fromtimestamp(now, timezone.utc))
    return "" if age is not None and now - age > since else "it has not renewed its Lease"
