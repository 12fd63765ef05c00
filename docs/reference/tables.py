"""Tables that the code knows, for the hand-written pages. Each goes between `<!-- NAME -->` and `<!-- end -->`."""

from __future__ import annotations

from collections.abc import Iterable

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.own_ca_variables import NAMES as CA_VARIABLES
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.live_inputs import INPUTS
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall import ports
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.rules import IP_PROTOCOLS, VRRP
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import RELEASES

from .source import table

# The settings that INPUTS does not compare with a running control plane, by the playbook that applies them.
OTHER_SETTINGS = {
    "site": [
        "kube_host_*",
        "kube_lb_*",
        "kube_monitor_*",
        "containerd_registry_mirrors",
        "etcd_backup_*",
        "etcd_defrag_*",
        "kube_certificates_renewal_*",
    ],
    "rolling_restart": [
        "kubelet_*",
        "containerd_*",
        "etcd_quota_mib",
        "etcd_profile",
        "etcd_max_request_kib",
        "kube_source_proxy",
        "kube_source_no_proxy",
    ],
    "upgrade": ["kube_version"],
    "upgrade_cni": ["kube_cni_cilium_values"],
    "move_node": ["kube_node_ip"],
    "rotate_ca": list(CA_VARIABLES),
}
# These are fixed in general, but a playbook makes one kind of change.
ONLY = {
    "enable_encryption": ", from `false` to `true`",
    "migrate_cni": ", from flannel to Cilium",
    "upgrade_cni": " between `vxlan` and `wireguard`",
}
ENCRYPTION = "kube_control_plane_encryption_at_rest"
LABELS = {
    "etcd": "The group `etcd`",
    ENCRYPTION: f"`{ENCRYPTION}`, from `true` to `false`",
    "kube_cni_flannel_backend": "`kube_cni_flannel_backend` to or from `host-gw`",
}

MACHINES = {
    ports.CONTROLLER: "Ansible host",
    ports.CONTROL_PLANES: "control plane nodes",
    ports.MACHINES: "every machine",
    ports.MEMBERS: "etcd members",
}
FEATURES = {
    ports.DIRECT_API: "The API, if `kube_lb` is empty. An external load balancer counts as a client",
    ports.VXLAN: "flannel or Cilium with `vxlan`, the default. Only flannel's port can be set",
    ports.WIREGUARD: "flannel with `wireguard`",
    ports.CILIUM_POOL: "Cilium with `kube_cni_cilium_pod_cidr`, instead of 8472",
    ports.CILIUM: "Cilium health checks",
    ports.GENEVE: "Cilium with `tunnelProtocol: geneve`, instead of 8472",
    ports.CILIUM_WIREGUARD: "Cilium with WireGuard",
    ports.IPSEC: "Cilium with IPsec",
    ports.HUBBLE: "Cilium with Hubble Relay",
    ports.MUTUAL_AUTH: "Cilium with mutual authentication",
    ports.CALICO_VXLAN: "Calico with `vxlan`",
    ports.CALICO_BGP: "Calico with `bgp`",
    ports.BACKUP_PEERS: "Backups with `etcd_backup_peers`",
    ports.SHARED_BUNDLE: "`kube_bundle_share`",
    ports.THANOS: "Thanos with two monitors",
}
# The purpose of each port that belongs to no optional feature, by its number or IP protocol.
PURPOSES: dict[int | str, str] = {
    22: "SSH",
    2379: "etcd",
    6443: "The API",
    9094: "Alertmanager",
    9100: "node_exporter",
    9356: "etcd's metrics",
    9357: "Controller manager and scheduler metrics",
    9359: "HAProxy's metrics",
    10250: "Logs, `kubectl exec` and metrics",
    30000: "NodePort Services",
    VRRP: "keepalived, by unicast",
}


def listed(variables: Iterable[str]) -> str:
    return ", ".join(f"`{name}`" for name in sorted(variables))


def changeable_settings() -> list[str]:
    """The variables that each playbook applies to a running cluster."""
    applied: dict[str, list[str]] = {"site": [], "rolling_restart": []}
    # A variable with several entries belongs to the playbook of the first one.
    seen: set[str] = set()
    for entry in INPUTS:
        if entry.applied_by:
            applied.setdefault(entry.applied_by[0], []).extend(name for name in entry.variables if name not in seen)
            seen.update(entry.variables)
    for playbook, variables in OTHER_SETTINGS.items():
        applied.setdefault(playbook, []).extend(variables)
    rows = [
        (f"[`{playbook}`](playbooks.md#{playbook})", listed(variables) + ONLY.get(playbook, ""))
        for playbook, variables in applied.items()
    ]
    return table(("Playbook", "Applies"), rows)


def fixed_settings() -> list[str]:
    """The variables that no playbook can change, with the reason that the refusal gives."""
    changeable = {name for variables in OTHER_SETTINGS.values() for name in variables}
    by_reason: dict[str, list[str]] = {}
    for entry in INPUTS:
        if entry.fixed:
            labels = [LABELS.get(name, f"`{name}`") for name in entry.variables if name not in changeable]
            by_reason.setdefault(entry.instead, []).extend(labels)
    return table(("Setting", "Reason"), [(", ".join(labels), reason) for reason, labels in by_reason.items()])


def port_row(port: ports.Port) -> tuple[str, str, str, str]:
    low, high = port.ports
    if port.protocol in IP_PROTOCOLS:
        number = f"IP protocol {IP_PROTOCOLS[port.protocol]} ({port.protocol.upper()})"
    else:
        number = f"{low}-{high}/{port.protocol}" if high > low else f"{low}/{port.protocol}"
    purpose = FEATURES[port.feature] if port.feature else PURPOSES[low or port.protocol]
    return (
        ", ".join(MACHINES.get(source, source) for source in port.sources),
        MACHINES.get(port.target, port.target),
        f"{number} (`{port.variable}`)" if port.variable else number,
        f"{purpose}, IPv{port.family}" if port.family else purpose,
    )


def required_ports() -> list[str]:
    """The ports that preflight checks and the firewall rules open."""
    return table(("From", "To", "Port", "Needed for"), map(port_row, ports.TABLE))


def oldest_containerd() -> list[str]:
    """The oldest containerd that `upgrade` accepts for each Kubernetes version."""
    targets: dict[str, list[str]] = {}
    for series in sorted(RELEASES):
        targets.setdefault(RELEASES[series].containerd_min, []).append(series)
    rows = [(", ".join(series), oldest) for oldest, series in targets.items()]
    return table(("Kubernetes", "Oldest containerd"), rows)
