# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read which drop-in files a kubelet has, and which defaults its cluster was created with."""

from __future__ import annotations

import os
from typing import Any

from .host import Host

ROOT = "/var/lib/kubelet"
FOLDER = f"{ROOT}/config.d"
# The names of the defaults that the cluster was created with, one on each line.
CLUSTER_DEFAULTS = f"{ROOT}/quorum-kubeadm-defaults"
SYSTEM_BUS = "/run/dbus/system_bus_socket"
LOGIND_OVERRIDE = "/etc/systemd/system/systemd-logind.service"


def drop_in_paths(host: Host) -> list[str]:
    """In the order in which the kubelet reads them."""
    return [f"{FOLDER}/{name}" for name in host.names(FOLDER) if name.endswith(".conf")]


def read_cluster_defaults(host: Host) -> list[str]:
    return [line for line in (host.read_text(CLUSTER_DEFAULTS) or "").splitlines() if not line.startswith("#")]


def _reaches_logind(host: Host) -> bool:
    """D-Bus starts logind on demand, unless it is masked."""
    return host.exists(SYSTEM_BUS) and os.path.realpath(host.real(LOGIND_OVERRIDE)) != os.devnull


def read_kubelet_facts(host: Host) -> dict[str, Any]:
    return {
        "cluster_defaults": read_cluster_defaults(host),
        "drop_ins": drop_in_paths(host),
        "logind": _reaches_logind(host),
    }
