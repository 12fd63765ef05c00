"""A cluster whose hosts are directories, for the comparison that follows a failed check."""

from __future__ import annotations

import json
import os
import subprocess
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.facts import parse_node_info
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import Shell, read_step
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.report_rows import Row
from ansible_collections.quorum.kubeadm.plugins.module_utils.compare.explanation import explain_rows
from ansible_collections.quorum.kubeadm.plugins.module_utils.compare.host_profile import read_profile
from ansible_collections.quorum.kubeadm.plugins.module_utils.compare.peers import ComparedHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.compare.symptoms import failing_hosts
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import config_plan, receipts
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host, Result
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.causes import causes_first
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.health.verify_compare import compare_hosts
from tests.unit.doubles.processes import write

PLANES, WORKERS = ["cp1", "cp2", "cp3"], ["w1", "w2"]
NUMBERS = {name: number for number, name in enumerate([*PLANES, *WORKERS], 1)}
RUNTIME_CONFIG = "version = 3\nsnapshotter = 'overlayfs'\n"
OPTIONS = {
    "layout": {"members": {"control_plane": PLANES, "worker": WORKERS}, "external_etcd": False},
    "cluster": {"kube_vip": "192.0.2.100", "kube_pod_cidr": "10.244.0.0/16", "kube_service_cidr": "10.96.0.0/12"},
}


def link(name: str, address: str, mtu: int) -> dict[str, Any]:
    return {
        "ifname": name,
        "flags": ["UP"],
        "mtu": mtu,
        "addr_info": [{"local": address, "prefixlen": 24, "scope": "global"}],
    }


class Node(Host):
    """Healthy, but unlike its peers in everything that may differ: name, address, interface, labels and pod subnet."""

    def __init__(self, folder: Path, name: str) -> None:
        super().__init__(str(folder / name))
        number = NUMBERS[name]
        self.name, self.address, uplink = name, f"192.0.2.{number}", f"ens{number}"
        self.links = [link(uplink, self.address, 1500), link("flannel.1", f"10.244.{number}.0", 1450)]
        self.routes = [f"default via 192.0.2.254 dev {uplink} proto dhcp src {self.address} metric {number}"]
        self.routes += [
            f"10.244.{n}.0/24 via 10.244.{n}.0 dev flannel.1 onlink" for n in NUMBERS.values() if n != number
        ]
        self.routes += [f"10.244.{number}.0/24 dev cni0 proto kernel"] if name in WORKERS else []
        self.outputs = {"iptables-nft-save": f"*filter\n[9:99] -A f2b-sshd -s 203.0.113.{number}/32 -j REJECT\n"}
        self.facts: dict[str, Any] = {}
        self.commands: list[str] = []
        flags = f"--node-ip={self.address} --node-labels=a={number}"
        server = self.address if name in PLANES else "192.0.2.100"
        for path, text in {
            "/etc/hosts": f"127.0.1.1 {name}\n192.0.2.1 cp1\n192.0.2.5 w2\n",
            "/etc/cni/net.d/10-flannel.conflist": '{"cniVersion": "0.3.1"}\n',
            "/etc/kubernetes/kubelet.conf": f"    server: https://{server}:6443\n    token: {name}-hunter2\n",
            "/var/lib/kubelet/kubeadm-flags.env": f'KUBELET_KUBEADM_ARGS="{flags}"\n',
            "/run/flannel/subnet.env": f"FLANNEL_SUBNET=10.244.{number}.1/24\nFLANNEL_MTU=1450\n",
            "/proc/sys/net/ipv4/conf/flannel.1/forwarding": "1\n",
            "/opt/cni/bin/bridge": "binary",
            "/etc/containerd/config.toml": RUNTIME_CONFIG,
        }.items():
            write(self, path, text)
        Path(self.real("/opt/cni/bin/bridge")).chmod(0o755)
        Path(self.real("/etc/containerd/config.toml")).chmod(0o644)
        file = dict.fromkeys(config_plan.FILE_OPTIONS) | {"owner": str(os.getuid()), "group": str(os.getgid())}
        params = {option: spec.get("default") for option, spec in config_plan.SPEC.items()}
        params["files"] = [file | {"path": "/etc/containerd/config.toml", "content": RUNTIME_CONFIG}]
        write(self, receipts.receipt_path("containerd"), json.dumps({"params": params}))

    def run(self, argv: list[str], timeout: float = 0) -> Result:
        self.commands.append(" ".join(argv))
        outputs = {"ip -json": json.dumps(self.links), "ip -4 route": "\n".join(self.routes), **self.outputs}
        return Result(0, next((text for start, text in outputs.items() if self.commands[-1].startswith(start)), ""), "")

    def edit(self, path: str, old: str, new: str) -> None:
        write(self, path, (self.read_text(path) or "").replace(old, new))

    def follow(self, row: dict[str, Any], alternative: int = 0) -> None:
        """Run the row's shell command on this host's files."""
        action = read_step(row).alternatives[alternative][0]
        assert isinstance(action, Shell)
        assert action.host == self.name
        command = action.command.replace("systemctl", "true")
        for top in ("/etc/", "/var/", "/opt/"):
            command = command.replace(f" {top}", f" {self.root}{top}").replace(f">{top}", f">{self.root}{top}")
        subprocess.run(["sh", "-c", command], check=True)

    def compared(self, failing: list[str], age: float) -> ComparedHost:
        profile = json.loads(json.dumps(read_profile(self, self.address)))
        for file in profile["files"].values():
            file["age"] += age
        addresses = [
            {"interface": entry["ifname"], "address": entry["addr_info"][0]["local"], "prefix": 24}
            for entry in self.links
        ]
        roles = ("control_plane", "etcd") if self.name in PLANES else ("worker",)
        return ComparedHost(
            parse_node_info(self.name, {"addresses": addresses, **self.facts}), roles, profile, self.name not in failing
        )


@dataclass
class Cluster:
    nodes: dict[str, Node]
    # Results that the hosts have registered, and that of system_objects_info.
    registered: dict[str, dict[str, Any]] = field(default_factory=dict)
    objects: dict[str, Any] = field(default_factory=dict)
    # How much older than they are the files seem.
    age: float = 0

    @classmethod
    def create(cls, folder: Path) -> Cluster:
        return cls({name: Node(folder, name) for name in NUMBERS})

    def explain(self, *failures: Row) -> list[dict[str, Any]]:
        rows = causes_first([row.result() for row in failures])
        hosts = [node.compared(failing_hosts(rows, NUMBERS), self.age) for node in self.nodes.values()]
        hostvars = {
            name: {"kube_node_ip": node.address, **self.registered.get(name, {})} for name, node in self.nodes.items()
        }
        self.comparison = compare_hosts(hosts, OPTIONS, hostvars)
        if self.objects:
            self.comparison.add_objects(self.objects)
        return explain_rows(rows, self.comparison, NUMBERS, with_warnings=True)


def failure(check: str, subject: str, found: str = "it fails", *evidence: str) -> Row:
    return Row(check, subject, "fail", found, "Restart it", evidence=evidence)
