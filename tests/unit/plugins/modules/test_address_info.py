# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""address_info reads the files that the roles and kubeadm write."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.client import EtcdApi
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.status import address_records as subject
from tests.unit.doubles.api import FakeApi

KUBELET_CONF = {"/etc/kubernetes/kubelet.conf": ""}
FLAGS = {subject.KUBEADM_FLAGS: 'KUBELET_KUBEADM_ARGS="--node-ip=10.0.0.21,fd00::21 --node-labels=a=b"\n'}
API_SERVER = {
    subject.API_SERVER: "    - --advertise-address=10.0.0.21\n"
    "    - --etcd-servers=https://10.0.0.61:2379,https://[fd00::62]:2379\n"
}
KEEPALIVED = {
    subject.KEEPALIVED: "    unicast_src_ip 10.0.0.11\n"
    "    unicast_peer {\n        10.0.0.12\n        10.0.0.13\n    }\n"
}
EXPORTER = {
    subject.EXPORTER: "ExecStart=/usr/bin/exporter --web.listen-address=[fd00::5]:9100 --collector.x\n"
    "IPAddressAllow=localhost fd00::5 fd00::8 fd00::9\n"
}


def host_with(root: Path, files: dict[str, str]) -> Host:
    for path, content in files.items():
        file = root / path.lstrip("/")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(content)
    return Host(str(root))


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        ({}, ""),
        (FLAGS, ""),
        ({**KUBELET_CONF, **FLAGS, **KEEPALIVED}, "10.0.0.21,fd00::21"),
        ({**KUBELET_CONF, subject.KUBEADM_FLAGS: "KUBELET_KUBEADM_ARGS=--node-ip=::\n", **API_SERVER}, "10.0.0.21"),
        ({"/etc/etcd/etcd.env": 'ETCD_INITIAL_ADVERTISE_PEER_URLS="https://[fd00::61]:2380"\n'}, "fd00::61"),
        (KEEPALIVED, "10.0.0.11"),
        (EXPORTER, "fd00::5"),
    ],
)
def test_the_address_that_a_host_runs_with(tmp_path: Path, files: dict[str, str], expected: str) -> None:
    assert subject.running_address(host_with(tmp_path, files)) == expected


def test_the_files_are_read_without_etcd_and_the_api(tmp_path: Path) -> None:
    haproxy = {"/etc/haproxy/haproxy.cfg": "backend kube_api\n    server cp2 [fd00::22]:6443 track checks/cp2\n"}
    assert subject.read_records(host_with(tmp_path, {**API_SERVER, **KEEPALIVED, **EXPORTER, **haproxy})) == {
        "named": {"nodes": {}, "etcd": {}, "backends": {"cp2": "fd00::22"}},
        "peers": {
            "etcd": ["10.0.0.61", "fd00::62"],
            "load_balancer": ["10.0.0.12", "10.0.0.13"],
            "monitor": ["fd00::8", "fd00::9"],
        },
    }


def test_only_the_internal_addresses_of_a_node_count() -> None:
    kinds = {"203.0.113.1": "ExternalIP", "10.0.0.41": "InternalIP", "fd00::41": "InternalIP", "w1": "Hostname"}
    status = {"addresses": [{"type": kind, "address": address} for address, kind in kinds.items()]}
    nodes: list[dict[str, Any]] = [{"metadata": {"name": "w1"}, "status": status}, {"metadata": {"name": "w2"}}]
    api = FakeApi({f"/api/v1/nodes/{node['metadata']['name']}": node for node in nodes})
    assert subject.internal_addresses(api) == {"w1": "10.0.0.41,fd00::41"}


def test_the_members_are_listed_without_quorum() -> None:
    members = [{"name": "cp1", "peerURLs": ["https://10.0.0.21:2380"]}, {"peerURLs": ["https://[fd00::24]:2380"]}]

    def without_quorum(_url: str, body: bytes, _timeout: float) -> tuple[int, bytes]:
        return (503, b"{}") if json.loads(body)["linearizable"] else (200, json.dumps({"members": members}).encode())

    etcd = EtcdApi("https://10.0.0.21:2379", without_quorum)
    assert subject.member_addresses(etcd) == [("cp1", "10.0.0.21"), ("", "fd00::24")]
