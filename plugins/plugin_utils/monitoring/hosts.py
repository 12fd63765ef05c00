# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The hosts that the monitors scrape."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import address_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring import jobs
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain


def monitored_hosts(
    cluster: Mapping[str, Any], hostvars: Mapping[str, Any], monitors: Sequence[str]
) -> dict[str, dict[str, Any]]:
    """Address and roles of every host of the cluster, and of the monitors."""
    names = dict.fromkeys([*cluster["roles"], *cluster["workers"], *monitors])
    addresses = {str(name): address_of(name, hostvars[name]) for name in names}
    return jobs.monitored_hosts(plain(cluster), addresses, plain(monitors))
