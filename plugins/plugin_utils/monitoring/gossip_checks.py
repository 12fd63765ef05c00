# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that the monitors' Alertmanagers can still reach each other with kube_monitor_gossip_tls."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.systems import UBUNTU_22_04, base_release
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import Finding, fatal

VARIABLE = "kube_monitor_gossip_tls"
# The Alertmanager of this release does not start with --cluster.tls-config.
WITHOUT_TLS = UBUNTU_22_04


def check_gossip(
    host: str, monitors: Sequence[str], value: Callable[[str, str], Any], system: Mapping[str, Any]
) -> Iterator[Finding]:
    """host: a monitor that runs Alertmanager. value: returns a host's variable."""
    if not value(host, VARIABLE):
        return
    if base_release(system) == WITHOUT_TLS:
        found = f"{VARIABLE} needs Alertmanager 0.24, but {system.get('name')} has 0.23"
        yield fatal(host, "monitoring", found, "Set it to false for all monitors, or use a newer distribution")
    others = [name for name in monitors if value(name, "kube_monitor_server") and not value(name, VARIABLE)]
    if others:
        found = f"{VARIABLE} is false on {', '.join(others)}, so every alert would be sent twice"
        yield fatal(host, "monitoring", found, "Set it for the whole kube_monitor group")
