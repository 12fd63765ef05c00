# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options that node_info shares with both of its variants, with node_plan_info, and with node_health_info."""

from __future__ import annotations

from typing import Any

COMMON_OPTIONS: dict[str, Any] = {
    "packages": {"type": "list", "elements": "str", "default": []},
    "disk_paths": {"type": "list", "elements": "str", "default": []},
    "containerd_root": {"type": "str", "default": ""},
    "resolv_confs": {"type": "list", "elements": "str", "default": []},
    "api_urls": {"type": "list", "elements": "str", "default": []},
    "replaced": {"type": "str", "default": ""},
    "kernel_modules": {"type": "list", "elements": "str", "default": []},
    "watch_ports": {"type": "list", "elements": "int", "default": []},
    "arp_probe": {
        "type": "dict",
        "options": {"address": {"type": "str", "required": True}, "interface": {"type": "str"}},
    },
    "vrrp_listen_seconds": {"type": "float", "default": 0.0},
    "settle_seconds": {"type": "float", "default": 0.0},
    "etcd": {"type": "bool", "default": False},
    "etcd_disk": {"type": "bool", "default": False},
}
PLAN_OPTIONS: dict[str, Any] = {
    "receipts": {"type": "bool", "default": False},
    "settled": {"type": "str", "default": ""},
    "desired": {"type": "str", "default": ""},
    "file_digests": {"type": "dict", "no_log": True},
    "host_paths": {"type": "list", "elements": "str", "default": []},
}
HEALTH_OPTIONS: dict[str, Any] = {
    "health": {"type": "bool", "default": False},
    "certificates": {
        "type": "dict",
        "options": {
            "roles": {"type": "list", "elements": "str", "required": True},
            "name": {"type": "str", "required": True},
            "address": {"type": "str", "default": ""},
            "api_names": {"type": "list", "elements": "str", "default": []},
            "api_port": {"type": "int", "default": 6443},
        },
    },
}
