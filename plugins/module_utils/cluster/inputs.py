# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse the user's inputs and check their types and patterns.

An invalid value becomes None and a finding, so that the other checks can run and one report has all problems.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..common import validators as read
from ..common.addresses import Address, Network, parse_address
from ..common.findings import Finding, fatal
from ..common.kubelet_values import node_config
from ..common.machine_roles import CONTROL_PLANE, ETCD, LOAD_BALANCER, WORKER, role_of
from ..common.next_steps import OR, NextStep, SetVariable
from ..common.urls import host_port
from ..common.version import Version
from ..firewall.settings import FirewallSettings
from ..firewall.settings import parse_settings as parse_firewall_settings
from ..load_balancer import local_proxy
from ..releases.chosen_versions import ETCD_TAG, VARIABLES
from ..releases.versions import suggested_version
from . import variable_names
from .group_names import check_group_names
from .layout import given_address
from .limits import RULES, PreflightRules
from .running_settings import ControlPlaneSettings, parse_settings

GROUPS = (CONTROL_PLANE, WORKER, LOAD_BALANCER, ETCD)
# These have no safe default, or must be the same on all hosts for the checks to be valid.
REQUIRED = ("kube_version", "kube_vip", "kube_pod_cidr", "kube_service_cidr")
# The default of the kube_lb role.
LB_HEALTH_PORT = 8405
GROUP_NAMES = {CONTROL_PLANE: "kube_control_plane", WORKER: "kube_node", LOAD_BALANCER: "kube_lb", ETCD: "etcd"}
RIGHT_ADDRESS = NextStep(SetVariable("kube_node_ip"), " to the address that the other machines reach")


@dataclass(frozen=True)
class HostInputs:
    """A host in the inventory."""

    name: str
    groups: frozenset[str] = frozenset()
    # "" if it is invalid or unknown. On a dual-stack machine, the first address.
    node_ip: str = ""
    second_ip: str = ""
    # The variable that the address comes from, or "the host's name".
    address_source: str = "kube_node_ip"
    # The next step to suggest if the address is wrong.
    address_step: str = RIGHT_ADDRESS
    in_play: bool = True
    unreachable: bool = False
    # Why there are no facts.
    problem: str = ""
    # The controller's clock before and after the call that read the host's clock.
    sent: float | None = None
    received: float | None = None
    vrid: int | None = None
    lb_health_port: int = LB_HEALTH_PORT
    # A digest of everything that the tasks which prepare the host depend on, "" if there is none.
    inputs: str = ""
    firewall: FirewallSettings = field(default_factory=FirewallSettings)
    # The host's own values, which take precedence over those in PreflightRules.
    swap: str = ""
    kubelet_config: Mapping[str, Any] = field(default_factory=dict)
    # None if the inventory has no value for this host.
    ignored_checks: Sequence[str] | None = None
    # The paths in kube_host_files.
    user_files: Sequence[str] = ()
    # kube_node_client_address and kube_control_plane_cert_sans.
    client_address: str = ""
    cert_sans: Sequence[str] = ()

    @property
    def is_kubernetes(self) -> bool:
        """Whether it is or becomes a node."""
        return bool(self.groups & {CONTROL_PLANE, WORKER})

    @property
    def is_etcd_machine(self) -> bool:
        """Whether it is an external etcd machine."""
        return ETCD in self.groups and not self.is_kubernetes


@dataclass(frozen=True)
class SoftwareSource:
    kind: str = "public"
    repository: str = ""
    files: str = ""
    # SHA-256 by upstream URL.
    checksums: Mapping[str, str] = field(default_factory=dict)
    packages: bool = True
    # The values of the version variables, by component, and etcd's image tag. preflight/versions.py checks them.
    chosen: Mapping[str, object] = field(default_factory=dict)
    etcd_tag: str = ""

    @property
    def uses_packages(self) -> bool:
        """Whether nodes get Kubernetes from packages instead of binaries."""
        return self.packages and self.kind != "bundle"

    @property
    def required(self) -> dict[str, str]:
        """The variables that this kind of source requires, and their values."""
        repository = {"kube_source_repository": self.repository} if self.packages else {}
        return {**repository, "kube_source_files": self.files} if self.kind == "mirror" else {}


@dataclass(frozen=True)
class SiteInputs:
    """The cluster's inputs. Invalid values are None."""

    hosts: Mapping[str, HostInputs]
    version: Version | None
    # None if it is invalid or a DNS name. Only an external load balancer can have a DNS name.
    vip: Address | None
    vip_interface: str
    api_port: int
    bind_port: int
    # At most one per IP family. Empty if they are invalid.
    pod_networks: Sequence[Network]
    service_networks: Sequence[Network]
    cni: str
    api_via: str
    rules: PreflightRules
    ignored_checks: tuple[str, ...] = ()
    limit: str = ""
    ca_pem: str = ""
    api_version: str = ""
    source: SoftwareSource = SoftwareSource()
    # Addresses of the monitors, which may be outside the cluster.
    monitors: tuple[str, ...] = ()
    # In a run without control planes: the cluster's stored settings and the desired ones.
    stored: ControlPlaneSettings | None = None
    vip_host: str = ""  # the VIP, or the name in its place
    # Networks in a spelling that only a running cluster may have.
    misspelled: tuple[Finding, ...] = ()
    # Whether adopt checks the hosts, as if they were already this collection's.
    adopting: bool = False
    # 0 without kube_local_proxy.
    local_proxy_port: int = 0
    # What the controller resolves kube_control_plane_endpoint to. Only looked up in a cluster without kube_vip.
    endpoint_addresses: tuple[str, ...] | None = None

    @property
    def local_endpoint(self) -> str:
        """HOST:PORT of the proxy on each node, or ""."""
        return host_port(local_proxy.ADDRESS, self.local_proxy_port) if self.local_proxy_port else ""

    def has_proxy(self, host: HostInputs) -> bool:
        """On the API server's own port, a control plane has no room for one."""
        is_taken = CONTROL_PLANE in host.groups and self.local_proxy_port == self.bind_port
        return bool(self.local_proxy_port) and host.is_kubernetes and not is_taken

    @property
    def etcd_remove(self) -> list[str]:
        """Machines to remove from an external etcd."""
        return self.rules.etcd_remove

    def members(self, group: str) -> list[HostInputs]:
        return [host for host in self.hosts.values() if group in host.groups]

    def names(self, group: str) -> list[str]:
        return [host.name for host in self.members(group)]


def _kube_version(value: Any) -> Version:
    try:
        return read.release(value)
    except read.NotAllowedError as exc:
        raise read.NotAllowedError(suggested_version(value)) from exc


# The reader of each variable, and the value that later checks use if it is missing or invalid.
CLUSTER: dict[str, tuple[read.Reader, Any]] = {
    "kube_version": (_kube_version, None),
    "kube_vip": (read.address_or_name, None),
    "kube_vip_interface": (read.optional(read.text(read.INTERFACE, "an interface's name, at most 15 characters")), ""),
    "kube_api_port": (read.port, 6443),
    "kube_api_bind_port": (read.port, 6443),
    "kube_local_proxy": (read.truth, False),
    "kube_local_proxy_port": (read.port, local_proxy.PORT),
    "kube_pod_cidr": (read.running_networks, ()),
    "kube_service_cidr": (read.running_networks, ()),
    "kube_dns_domain": (read.text(read.DNS, "a domain name of lower-case letters, digits, - and ."), ""),
    "kube_cluster_name": (read.text(read.CLUSTER_NAME, "at most 63 letters, digits and ._-"), ""),
    "kube_image_repository": (read.text(read.REPOSITORY, "an image repository like registry.k8s.io"), ""),
    "kube_cni": (read.choice("flannel", "cilium", "calico", "manifest", "none"), "flannel"),
    "kube_kubeconfig": (read.local_path, ""),
    "kube_source": (read.choice("public", "mirror", "bundle"), "public"),
    "kube_source_packages": (read.truth, True),
    "kube_source_repository": (read.optional(read.url), ""),
    "kube_source_files": (read.optional(read.url), ""),
    "kube_source_checksums": (read.checksums, {}),
    "kube_bundle_dir": (read.host_path, ""),
    "kube_api_via": (read.text(read.DNS, "localhost or a host of the inventory"), "localhost"),
    "kube_ignore_preflight_errors": (read.names, []),
}
HOST: dict[str, tuple[read.Reader, Any]] = {
    "kube_node_client_address": (read.optional(read.address_or_name), ""),
    "kube_node_labels": (read.labels, {}),
    "kube_node_taints": (read.taints, []),
    "kube_host_swap": (RULES["swap"], ""),
    "kube_ignore_preflight_errors": (read.names, None),
    "kube_lb_vrid": (read.optional(read.whole(0, 255), None), None),
    "kube_lb_health_port": (read.port, LB_HEALTH_PORT),
}


def _invalid(host: str, name: str, value: Any, allowed: object) -> Finding:
    return fatal(host, "input", f"{name} is {read.show(value)}", NextStep(SetVariable(name), f" to {allowed}"))


def _read_all(
    host: str, values: Mapping[str, Any], table: Mapping[str, tuple[read.Reader, Any]], findings: list[Finding]
) -> dict[str, Any]:
    parsed = {}
    for name, (reader, fallback) in table.items():
        try:
            parsed[name] = reader(values[name]) if name in values else fallback
        except ValueError as exc:
            parsed[name] = fallback
            findings.append(_invalid(host, name, values[name], exc))
    return parsed


def _rules(values: Mapping[str, Any], findings: list[Finding]) -> PreflightRules:
    defaults = PreflightRules()
    table = {name: (reader, getattr(defaults, name)) for name, reader in RULES.items()}
    return PreflightRules(**_read_all("", values, table, findings))


def _address_step(raw: Mapping[str, Any], otherwise: str) -> str:
    """Inventories written for other tools keep the node address in variables that this collection does not read."""
    others = raw.get("other_addresses") or []
    if not others:
        return otherwise
    return NextStep(SetVariable("kube_node_ip"), f': "{{{{ {others[0]} }}}}". Nothing reads {" and ".join(others)}')


def _address_source(raw: Mapping[str, Any]) -> str:
    return next((key for key in ("kube_node_ip", "ansible_host") if raw.get(key)), "the host's name")


def _node_ips(name: str, raw: Mapping[str, Any], findings: list[Finding]) -> list[str]:
    """Uses only the inventory, because unreachable hosts also need an address."""
    value = given_address(name, raw)
    given = _address_source(raw)
    source = given if given == "kube_node_ip" else f"kube_node_ip is not set, and {given}"
    try:
        found = read.node_addresses(value)
    except ValueError as exc:
        step = _address_step(raw, NextStep(SetVariable("kube_node_ip"), f" to {exc}"))
        findings.append(fatal(name, "input", f"{source} is {read.show(value)}", step))
        return []
    if any(parse_address(address).is_loopback for address in found):
        step = _address_step(
            raw, NextStep(SetVariable("kube_node_ip"), " to the machine's address in the cluster's network")
        )
        findings.append(fatal(name, "input", f"{source} is {value}, which no other machine can reach", step))
        return []
    return found


def _check_name(name: str, findings: list[Finding]) -> None:
    shown = read.show(name)
    if not read.DNS.fullmatch(name):
        step = "Use lower-case letters, digits, - and . (RFC 1123), and at most 63 of them"
        corrected = name.lower().replace("_", "-")
        if read.DNS.fullmatch(corrected):
            step = f"Call it {corrected}, because a Node's name has only lower-case letters, digits, dashes and dots"
        step += ". If Ansible connects by the current name, keep that in ansible_host"
        findings.append(fatal(shown.strip("'"), "input", f"the host's name is {shown}", step))


def _host(name: str, raw: Mapping[str, Any], findings: list[Finding]) -> HostInputs:
    _check_name(name, findings)
    parsed = _read_all(name, raw, HOST, findings)
    node_ip, second_ip = [*_node_ips(name, raw, findings), "", ""][:2]
    return HostInputs(
        name=name,
        groups=frozenset(role_of(str(key)) for key in raw.get("groups") or []),
        node_ip=node_ip,
        second_ip=second_ip,
        address_source=_address_source(raw),
        address_step=_address_step(raw, RIGHT_ADDRESS),
        in_play=bool(raw.get("in_play", True)),
        unreachable=bool(raw.get("unreachable", False)),
        problem=str(raw.get("problem") or ""),
        sent=raw.get("sent"),
        received=raw.get("received"),
        vrid=parsed["kube_lb_vrid"],
        lb_health_port=parsed["kube_lb_health_port"],
        inputs=str(raw.get("inputs") or ""),
        firewall=parse_firewall_settings(raw.get("firewall") or {}),
        swap=parsed["kube_host_swap"],
        client_address=str(parsed["kube_node_client_address"]),
        cert_sans=tuple(raw.get("cert_sans") or ()),
        user_files=tuple(raw.get("user_files") or ()),
        kubelet_config=node_config(raw.get("kubelet_config"), raw.get("kubelet_extra_args")),
        ignored_checks=parsed["kube_ignore_preflight_errors"],
    )


def _different_values(hosts: Mapping[str, Any], cluster: Mapping[str, Any]) -> Iterable[Finding]:
    """Cluster-wide variables that differ on one host. 6443 equals "6443"."""
    for name, raw in hosts.items():
        for key, value in (raw.get("overrides") or {}).items():
            if (key in CLUSTER or key == VARIABLES["etcd"]) and key in cluster and str(value) != str(cluster[key]):
                found = f"{key} is {read.show(value)} for this host, but {read.show(cluster[key])} for the others"
                yield fatal(name, "input", found, NextStep(SetVariable(key), " once for all hosts"))


def not_set(name: str) -> Finding:
    step = NextStep(SetVariable(name), " in the inventory for all hosts")
    if name == "kube_vip":
        proxies = SetVariable("kube_local_proxy", True).saying("set kube_local_proxy: true")
        step = NextStep(step, OR, ". For a cluster without a VIP, ", proxies, ", which runs a proxy on each node")
    return fatal("", "input", f"{name} is not set", step)


def parse_inputs(raw: Mapping[str, Any]) -> tuple[SiteInputs, list[Finding]]:
    """The inputs, and what is wrong with them.

    raw: `cluster`, `hosts`, `rules`, `groups` of the inventory, `inventory` and `limit`. In a run without control
    planes also `ca_pem`, `api_version` and `settings`, which the controller has read with its kubeconfig.
    """
    findings: list[Finding] = []
    hosts = raw.get("hosts") or {}
    empty = {name for name in REQUIRED if (raw.get("cluster") or {}).get(name) in (None, "")}
    given = {name: value for name, value in (raw.get("cluster") or {}).items() if name not in empty}
    cluster = _read_all("", given, CLUSTER, findings)
    # Without podSubnet, kubeadm leaves the pods' addresses to a pod network that the user installs.
    optional = {"kube_pod_cidr"} if given.get("kube_cni") == "none" else set()
    optional |= {"kube_vip"} if cluster["kube_local_proxy"] else set()
    findings += [not_set(name) for name in REQUIRED if name in empty - optional]
    findings += check_group_names(raw.get("groups") or {})
    findings += _different_values(hosts, given)
    findings += variable_names.find_unreadable(hosts)
    findings += variable_names.find_unknown(hosts)
    misspelled: list[Finding] = []
    strict = {name: (read.networks, ()) for name in ("kube_pod_cidr", "kube_service_cidr") if cluster[name]}
    _read_all("", given, strict, misspelled)
    inputs = SiteInputs(
        hosts={str(name): _host(str(name), values, findings) for name, values in hosts.items()},
        version=cluster["kube_version"],
        vip=None if isinstance(cluster["kube_vip"], str) else cluster["kube_vip"],
        vip_host=str(cluster["kube_vip"] or ""),
        vip_interface=cluster["kube_vip_interface"],
        api_port=cluster["kube_api_port"],
        bind_port=cluster["kube_api_bind_port"],
        pod_networks=cluster["kube_pod_cidr"],
        service_networks=cluster["kube_service_cidr"],
        cni=cluster["kube_cni"],
        api_via=cluster["kube_api_via"],
        rules=_rules(raw.get("rules") or {}, findings),
        ignored_checks=tuple(cluster["kube_ignore_preflight_errors"]),
        limit=str(raw.get("limit") or ""),
        ca_pem=str(raw.get("ca_pem") or ""),
        api_version=str(raw.get("api_version") or ""),
        source=SoftwareSource(
            kind=cluster["kube_source"],
            repository=cluster["kube_source_repository"],
            files=cluster["kube_source_files"],
            checksums=cluster["kube_source_checksums"],
            packages=cluster["kube_source_packages"],
            chosen={component: given.get(variable) for component, variable in VARIABLES.items()},
            etcd_tag=str(given.get(ETCD_TAG) or ""),
        ),
        monitors=tuple(raw.get("monitors") or ()),
        stored=parse_settings(raw.get("settings") or {}),
        misspelled=tuple(misspelled),
        adopting=bool(raw.get("adopting")),
        local_proxy_port=cluster["kube_local_proxy_port"] if cluster["kube_local_proxy"] else 0,
        endpoint_addresses=tuple(raw["endpoint_addresses"]) if "endpoint_addresses" in raw else None,
    )
    return inputs, findings
