# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read everything about a host that a comparison needs. It changes nothing, and returns no secret."""

from __future__ import annotations

import ipaddress
import time
from typing import Any

from ..common.unchecked import rows
from ..host.host import Host
from ..host.written_state import read_written
from ..kubeadm.host import KubeadmHost
from ..kubeadm.run import format_documents
from . import host_files, host_filters, host_history, host_settings

KUBEADM, KUBEADM_SECONDS = "/usr/bin/kubeadm", 30.0


def read_profile(host: Host, address: str) -> dict[str, Any]:
    now, written, links = time.time(), read_written(host), host_settings.read_links(host)
    own = [(link, entry) for link in links for entry in rows(link.get("addr_info")) if entry.get("local") == address]
    uplink = own[0][0]["ifname"] if own else ""
    return {
        "address": address,
        "uplink": uplink,
        "subnet": str(ipaddress.ip_interface(f"{address}/{own[0][1]['prefixlen']}").network) if own else "",
        "files": host_files.read_files(host, now),
        "written": sorted(written.paths),
        "edits": host_files.read_edits(written),
        "setting_edits": written.settings,
        "settings": host_settings.read_network(host, links, uplink) | host_settings.read_system(host),
        "filters": host_filters.read_filters(host),
        "logs": host_history.read_errors(host, now),
        **host_history.read_events(host, now),
    }


def read_addon_manifests(documents: list[dict[str, Any]]) -> dict[str, str]:
    """The objects that kubeadm would create for kube-proxy and CoreDNS. "" if it cannot print them."""
    manifests = {}
    for addon in ("kube-proxy", "coredns"):
        command = [KUBEADM, "init", "phase", "addon", addon, "--print-manifest"]
        code, printed = KubeadmHost().kubeadm(command, format_documents(documents), KUBEADM_SECONDS)
        # Its warnings come before the first document.
        manifests[addon] = "" if code else printed.partition("---")[2]
    return manifests
