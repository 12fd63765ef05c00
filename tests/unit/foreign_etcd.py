# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What adopt reads on a cluster whose etcd another tool runs, with the settings of kubespray's etcd service."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.quorum import Member
from tests.unit.hand_built import RELEASE, Document

SSL = "/etc/ssl/etcd/ssl"
TUNING = {
    "election-timeout": "5000",
    "heartbeat-interval": "250",
    "auto-compaction-retention": "8",
    "snapshot-count": "100000",
    "quota-backend-bytes": "2147483648",
    "metrics": "extensive",
    "max-snapshots": "5",
    "experimental-initial-corrupt-check": "True",
    "experimental-watch-progress-notify-interval": "5s",
}


def settings(name: str, address: str) -> dict[str, str]:
    files = {"trusted-ca-file": "ca.pem", "cert-file": "member.pem", "key-file": "member-key.pem"}
    return {
        "name": name,
        "data-dir": "/var/lib/etcd",
        "advertise-client-urls": f"https://{address}:2379",
        "listen-client-urls": f"https://{address}:2379,https://127.0.0.1:2379",
        "initial-advertise-peer-urls": f"https://{address}:2380",
        "listen-peer-urls": f"https://{address}:2380",
        "initial-cluster-token": "k8s_etcd",
        "proxy": "off",
        **{f"{prefix}{flag}": f"{SSL}/{file}" for prefix in ("", "peer-") for flag, file in files.items()},
        **dict.fromkeys(("client-cert-auth", "peer-client-cert-auth"), "true"),
        **TUNING,
    }


def client_flags(addresses: Mapping[str, str]) -> dict[str, str]:
    return {
        "etcd-servers": ",".join(f"https://{address}:2379" for address in addresses.values()),
        "etcd-cafile": f"{SSL}/ca.pem",
        "etcd-certfile": f"{SSL}/node.pem",
        "etcd-keyfile": f"{SSL}/node-key.pem",
    }


def read(host: str, addresses: Mapping[str, str], *, is_control_plane: bool) -> Document:
    """The result of etcd_files.read_etcd. addresses: those of the members, by host. The first one is the leader."""
    names = {name: f"member{number}" for number, name in enumerate(addresses, 1)}
    etcd: dict[str, Any] = {"has_record": False, "phase": "unchanged", "installed_ca": "", "unusable": []}
    if host in addresses:
        etcd["is_machine"] = not is_control_plane
        etcd["member"] = {
            "kind": "service",
            "version": RELEASE.etcd,
            "settings": settings(names[host], addresses[host]),
            "cas": ["sha256:1"] * 2,
            "ca_key": f"{SSL}/ca-key.pem",
            "names": ["etcd.kube-system.svc", "localhost", addresses[host]],
            **dict.fromkeys(("is_managed", "is_other_user", "has_swap"), False),
            **{key: [] for key in ("ignored", "overrides", "other_pods")},
        }
    if is_control_plane:
        members = [
            Member(name, name, (f"https://{address}:2380",), (), False, True, name == "member1", RELEASE.etcd).as_dict()
            for name, address in zip(names.values(), addresses.values(), strict=True)
        ]
        etcd |= {name: client_flags(addresses) for name in ("client", "client_now")} | {"cluster": {"members": members}}
    return etcd
