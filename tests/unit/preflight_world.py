"""A healthy inventory and its hosts' facts, in node_info's shape, for tests to break one thing at a time."""

from __future__ import annotations

import copy
import json
import re
import tempfile
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.inputs import GROUP_NAMES
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import Finding
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.software_origin import KUBELET_UNIT
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.run import PreflightResult, run_preflight
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.software import HOST_PACKAGES, LB_PACKAGES

GIB = 1 << 30
VIP = "10.0.0.100"
PROXY_PORT = 7445
CA = "-----BEGIN CERTIFICATE-----\nb3Vycw==\n-----END CERTIFICATE-----\n"
FOREIGN_CA = "-----BEGIN CERTIFICATE-----\ndGhlaXJz\n-----END CERTIFICATE-----\n"
PLANES, WORKERS, BALANCERS = ("cp1", "cp2", "cp3"), ("w1", "w2"), ("lb1", "lb2")
MACHINES = ("etcd1", "etcd2", "etcd3")
ETCD_CA = "-----BEGIN CERTIFICATE-----\nZXRjZA==\n-----END CERTIFICATE-----\n"
ADDRESSES = {
    "lb1": "10.0.0.11",
    "lb2": "10.0.0.12",
    "cp1": "10.0.0.21",
    "cp2": "10.0.0.22",
    "cp3": "10.0.0.23",
    "w1": "10.0.0.41",
    "w2": "10.0.0.42",
}
CLUSTER = {
    "kube_version": "1.36.3",
    "kube_vip": VIP,
    "kube_vip_interface": "",
    "kube_api_port": 6443,
    "kube_api_bind_port": 6443,
    "kube_pod_cidr": "10.244.0.0/16",
    "kube_service_cidr": "10.96.0.0/12",
    "kube_dns_domain": "cluster.local",
    "kube_cluster_name": "kubernetes",
    "kube_image_repository": "registry.k8s.io",
    "kube_cni": "flannel",
    # This file is never written, but the plan checks that the current user could write it.
    "kube_kubeconfig": f"{tempfile.gettempdir()}/quorum-kubeadm-inventory/.kube/config",
    "kube_source": "bundle",
    "kube_bundle_dir": "/srv/bundles/1.36.3",
    "kube_api_via": "localhost",
    "kube_ignore_preflight_errors": [],
}
PODS = ("kube-apiserver", "kube-controller-manager", "kube-scheduler")


def disk(free_gib: float = 40, total_gib: float = 100, writable: bool = True) -> dict[str, Any]:
    return {
        "mount": "/",
        "total_bytes": int(total_gib * GIB),
        "free_bytes": int(free_gib * GIB),
        "writable": writable,
    }


def blank_node(name: str, address: str) -> dict[str, Any]:
    """A fresh machine's facts."""
    number = int(address.rsplit(".", 1)[-1])
    return {
        "hostname": name,
        "machine_id": f"{number:032x}",
        "product_uuid": f"00000000-0000-4000-8000-{number:012x}",
        "boot_id": f"11111111-0000-4000-8000-{number:012x}",
        "container": None,
        "python": "3.13.5",
        "time": {"epoch": 1000.0, "synchronized": True},
        "os": {
            "id": "debian",
            "version": "13",
            "name": "Debian GNU/Linux 13 (trixie)",
            "family": "Debian",
            "arch": "x86_64",
            "kernel": "6.12.0",
        },
        "cpu_count": 4,
        "memory_mib": 4096,
        "swap": [],
        "cgroup": "v2",
        "init": "systemd",
        "disks": {path: disk() for path in ("/var/lib/etcd", "/var/lib/kubelet", "/var/lib/containerd", "/etc")},
        "addresses": [
            {"interface": "lo", "address": "127.0.0.1", "prefix": 8, "family": 4},
            {"interface": "eth0", "address": address, "prefix": 24, "family": 4},
        ],
        "default_route": {"interface": "eth0", "address": address, "gateway": "10.0.0.1"},
        "ipv6_route": None,
        "macs": {"eth0": f"02:00:00:00:00:{number:02x}"},
        "listening": [],
        "packages": dict.fromkeys((*HOST_PACKAGES["Debian"], *LB_PACKAGES), "1"),
        "kernel": {
            "features": dict.fromkeys(("overlay", "br_netfilter", "vxlan", "nf_conntrack", "ip_tables_or_nft"), True),
            "sysctls": {},
        },
        "units": {},
        "kubernetes": {
            "kubelet_version": None,
            "kubeadm_version": None,
            "containerd_version": None,
            "ca_pem": None,
            "etcd_ca_pem": None,
            "kubelet_conf": None,
            "admin_conf": False,
            "bootstrap_conf": False,
            "manifests": {},
            "marker": None,
            "etcd_data": "absent",
            "pods_dir": "absent",
            "api": {},
        },
        "arp": None,
        "vrrp": [],
    }


def _in_ipv6(value: dict[str, Any]) -> dict[str, Any]:
    """Convert 10.0.0.21 to fd00::21, with brackets in URLs."""
    text = re.sub(r"//10\.0\.0\.(\d+):", r"//[fd00::\1]:", json.dumps(value))
    text = re.sub(r"10\.0\.0\.(\d+)", r"fd00::\1", text)
    text = text.replace('"prefix": 24, "family": 4', '"prefix": 64, "family": 6')
    found: dict[str, Any] = json.loads(text)
    return found


class World:
    """hosts and nodes are plain dicts that a test changes before it requests a plan."""

    def __init__(self) -> None:
        self.cluster: dict[str, Any] = dict(CLUSTER)
        # The configuration stored in the running cluster, for a run that includes no control plane nodes.
        self.configuration: dict[str, Any] | None = None
        self.rules: dict[str, Any] = {"min_free": {"/var/lib/etcd": 2048, "/var/lib/containerd": 4096}}
        self.ca_pem = ""
        self.api_version = ""
        self.settings: dict[str, Any] = {}
        self.addons: dict[str, Any] = {}
        # The inputs that only adopt sets.
        self.adoption: dict[str, Any] = {}
        self.limit = ""
        self.hosts: dict[str, dict[str, Any]] = {}
        self.nodes: dict[str, dict[str, Any]] = {}
        groups = {"lb": BALANCERS, "control_plane": PLANES, "worker": WORKERS}
        for group, names in groups.items():
            for name in names:
                self.add(name, group, ADDRESSES[name])

    def add(self, name: str, group: str, address: str) -> None:
        self.hosts[name] = {
            "groups": [group],
            "ansible_host": address,
            "in_play": True,
            "sent": 999.9,
            "received": 1000.1,
        }
        self.nodes[name] = blank_node(name, address)

    def with_etcd(self, count: int = 3) -> World:
        """Add fresh machines for external etcd."""
        for number in range(1, count + 1):
            self.add(f"etcd{number}", "etcd", f"10.0.0.{60 + number}")
        return self

    def member(self, host: str, **changed: Any) -> dict[str, Any]:
        """Return one row of the etcd member list."""
        address = self.hosts[host]["ansible_host"]
        return {
            "id": f"{int(address.rsplit('.', 1)[-1]):x}",
            "name": host,
            "peer_urls": [f"https://{address}:2380"],
            "client_urls": [f"https://{address}:2379"],
            "learner": False,
            "healthy": True,
            "leader": host.endswith("1"),
            "version": "3.6.16",
            **changed,
        }

    def etcd_runs(
        self, *names: str, empty: bool | None = False, members: list[dict[str, Any]] | None = None, **changed: Any
    ) -> World:
        """Run a member that reports its cluster on each of these machines. By default, they are the only members."""
        told = {
            "cluster_id": "c1",
            "linearizable": True,
            "empty": empty,
            "members": members or [self.member(name) for name in names],
            **changed,
        }
        for name in names:
            if name in self.nodes:
                self.kubernetes(name).update(etcd_ca_pem=ETCD_CA, etcd_data="present")
                self.nodes[name]["etcd"] = {"etcd": told}
        return self

    def external(self, *names: str) -> World:
        """Make the control plane nodes use this etcd."""
        servers = [f"https://{self.hosts[name]['ansible_host']}:2379" for name in names]
        for name in PLANES:
            self.kubernetes(name).update(etcd_servers=servers, etcd_ca_pem=ETCD_CA, etcd_data="absent")
            self.kubernetes(name)["manifests"].pop("etcd", None)
        return self

    def kubernetes(self, name: str) -> dict[str, Any]:
        facts: dict[str, Any] = self.nodes[name]["kubernetes"]
        return facts

    def drop(self, name: str) -> None:
        """Remove hosts from the inventory."""
        del self.hosts[name]
        self.nodes.pop(name, None)

    def outside(self, *names: str) -> None:
        """Exclude hosts from --limit."""
        self.limit = "some"
        for name in names:
            self.hosts[name]["in_play"] = False
            self.nodes.pop(name, None)

    def unreachable(self, *names: str) -> None:
        for name in names:
            self.hosts[name] |= {"unreachable": True, "problem": "no route to host"}
            self.nodes.pop(name, None)

    def only(self, *names: str) -> None:
        """Set --limit to these hosts."""
        self.outside(*(name for name in self.hosts if name not in names))

    def node_of(self, name: str, ca_pem: str = CA, version: str = "1.36.3") -> None:
        """Make the host a node of the cluster."""
        plane = "control_plane" in self.hosts[name]["groups"]
        address = self.hosts[name]["ansible_host"]
        server = f"https://{address if plane else VIP}:6443"
        self.kubernetes(name).update(
            kubelet_version=version,
            kubeadm_version=version,
            containerd_version="2.4.2",
            ca_pem=ca_pem,
            kubelet_conf={"server": server, "ca_pem": ca_pem},
            node_name=name,
        )
        if plane:
            images = {pod: f"registry.k8s.io/{pod}:v{version}" for pod in PODS}
            self.kubernetes(name).update(
                etcd_ca_pem=ca_pem,
                admin_conf=True,
                manifests={**images, "etcd": "registry.k8s.io/etcd:3.6.16-0"},
                etcd_data="present",
            )

    def answers(self, *addresses: str, status: int | None = 200) -> None:
        """Every host in the play probes every address, and only these addresses respond."""
        every = {VIP, *(host["ansible_host"] for host in self.hosts.values() if "control_plane" in host["groups"])}
        for name in self.nodes:
            api = self.kubernetes(name)["api"]
            for address in sorted(every | set(addresses)):
                silent = {"status": None, "error": "refused", "latency_ms": None}
                answer = {"status": status, "error": None, "latency_ms": 3}
                api.setdefault(f"https://{address}:6443", silent)
                if address in addresses:
                    api[f"https://{address}:6443"] = answer

    def running(self, *names: str, vip: bool = True) -> World:
        """Make these hosts a running cluster whose control plane nodes respond."""
        for name in names:
            self.node_of(name)
        live = [self.hosts[name]["ansible_host"] for name in names if "control_plane" in self.hosts[name]["groups"]]
        self.answers(*live, *([VIP] if vip else []))
        return self

    def with_local_proxies(self, *, vip: bool = False, port: int = PROXY_PORT) -> World:
        """Set kube_local_proxy, and give the hosts that are already nodes a current proxy. Call it last."""
        self.cluster |= {"kube_local_proxy": True, "kube_local_proxy_port": port}
        if not vip:
            self.cluster["kube_vip"] = ""
            for name in [name for name, host in self.hosts.items() if host["groups"] == ["lb"]]:
                self.drop(name)
            for name in self.nodes:
                self.kubernetes(name)["api"].pop(f"https://{VIP}:6443", None)
        planes = [name for name, host in self.hosts.items() if "control_plane" in host["groups"]]
        backends = {name: f"{self.hosts[name]['ansible_host']}:6443" for name in planes}
        for name, node in self.nodes.items():
            kubelet = node["kubernetes"]["kubelet_conf"]
            if not kubelet or (name in planes and port == 6443):
                continue
            if name not in planes:
                kubelet["server"] = f"https://127.0.0.1:{port}"
            config = {"local_port": port, "serves_vip": False, "backends": dict(backends), "ca_pem": kubelet["ca_pem"]}
            node.setdefault("origin", {"marked_files": [KUBELET_UNIT]})["haproxy"] = config
            node["units"] = {**node["units"], "haproxy": {"active": "active"}}
            node["listening"].append({"port": port, "address": "127.0.0.1", "process": "haproxy"})
        return self

    def reordered(self, order: list[str]) -> World:
        other = copy.deepcopy(self)
        other.hosts = {name: other.hosts[name] for name in order}
        other.nodes = {name: other.nodes[name] for name in order if name in other.nodes}
        return other

    def in_ipv6(self) -> World:
        """Make the same machines IPv6-only."""
        other = copy.deepcopy(self)
        other.cluster, other.hosts, other.nodes = (_in_ipv6(part) for part in (self.cluster, self.hosts, self.nodes))
        other.cluster |= {"kube_pod_cidr": "fd00:10:244::/56", "kube_service_cidr": "fd00:10:96::/112"}
        for node in other.nodes.values():
            node["ipv6_route"] = {**node["default_route"], "advertised": ""}
        return other

    def in_both(self) -> World:
        """Make the same machines dual-stack."""
        other, ipv6 = copy.deepcopy(self), self.in_ipv6()
        for name in ("kube_pod_cidr", "kube_service_cidr"):
            other.cluster[name] += f",{ipv6.cluster[name]}"
        for name, host in other.hosts.items():
            host["kube_node_ip"] = f"{host['ansible_host']},{ipv6.hosts[name]['ansible_host']}"
        for name, node in other.nodes.items():
            node["addresses"] += [entry for entry in ipv6.nodes[name]["addresses"] if entry["interface"] != "lo"]
            node["ipv6_route"] = ipv6.nodes[name]["ipv6_route"]
        return other

    def ask(self) -> PreflightResult:
        return run_preflight(
            {
                "cluster_configuration": self.configuration,
                "cluster": self.cluster,
                "hosts": self.hosts,
                "rules": self.rules,
                "inventory": ["hosts.yml"],
                "groups": {
                    group: [name for name, host in self.hosts.items() if role in host["groups"]]
                    for role, group in GROUP_NAMES.items()
                },
                "limit": self.limit,
                "ca_pem": self.ca_pem,
                "api_version": self.api_version,
                "settings": self.settings,
                "addons": self.addons,
                **self.adoption,
            },
            self.nodes,
        )

    def findings(self, check: str) -> list[Finding]:
        """Return the findings of one check."""
        return [finding for finding in self.ask().findings if finding.check == check]

    def only_finding(self, check: str, level: str = "fatal") -> Finding:
        """Return the check's only finding. Fail the test if there are none or several, or if the level differs."""
        found = self.findings(check)
        assert len(found) == 1, found
        assert found[0].level == level, found
        assert found[0].found, found
        assert found[0].next_step, found
        return found[0]


def blank() -> World:
    """Seven fresh machines."""
    return World()


def existing() -> World:
    """The same seven machines as a running cluster."""
    return World().running(*PLANES, *WORKERS)


def external() -> World:
    """The cluster with three dedicated etcd machines."""
    return existing().with_etcd().external(*MACHINES).etcd_runs(*MACHINES)
