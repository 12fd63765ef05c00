# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find everything on a host that a reset has to remove or check. Changes nothing."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Sequence
from dataclasses import replace

from ..firewall import host as firewall
from ..host.file_cache import json_object
from ..host.host import Host
from ..host.processes import names_container
from ..host.systemd import read_units
from . import network as net
from . import owned, sensitive, services
from .application_data import application_data
from .datapath import read_datapath, read_evidence
from .facts import DiskFacts, HostIdentity, NetworkFacts, ResetFacts, RuntimeFacts, ServiceFacts
from .links import kept_targets, pod_mounts
from .origin import read_marked_files, read_names

MEMBER = f"{owned.ETCD_DIR}/member"
ARCHIVED = re.compile(r"(?:member|etcd)-removed-[\w.-]+")
CLUSTER_CA = re.compile(r"""certificate-authority-data["']?:\s*["']?([A-Za-z0-9+/=]+)""")
SAVES = ("iptables", "ip6tables")
# The legacy binaries are run only if legacy tables exist, because running them would create the tables.
LEGACY = {"iptables-legacy": "/proc/net/ip_tables_names", "ip6tables-legacy": "/proc/net/ip6_tables_names"}


def read_facts(host: Host, vip: str = "", cni_files: Sequence[str] = ()) -> ResetFacts:
    """vip: needed if keepalived's configuration is already gone. cni_files: additional CNI configurations to remove."""
    identity = read_identity(host)
    runtime = read_runtime(host)
    files = _files(host, identity, keeps_runtime=bool(runtime.other_namespaces))
    configs, foreign, networks = _cni_configs(host, {*owned.CNI_FILES, *cni_files})
    kubeconfigs, shared = _kubeconfigs(host, identity.cluster_cas)
    network = read_network(host, vip, networks)
    return ResetFacts(
        identity,
        runtime,
        network,
        DiskFacts(
            mounts=tuple(pod_mounts(host)),
            etcd_data=MEMBER if host.exists(MEMBER) and _is_owned_etcd(host, identity) else "",
            archived_etcd=archived_etcd(host),
            kubeconfigs=kubeconfigs,
            cni=(*_cni_state(host, networks), *configs),
            files=files,
            trees=tuple(path for path in owned.TREES if host.names(path)),
            configs=tuple(path for path in owned.CONFIGS if host.exists(path)),
            removed_if_empty=_maybe_empty(host) if files else (),
        ),
        (
            *foreign,
            *(f"{path} has other clusters as well" for path in shared),
            *_records(host),
            *_foreign_runtime(runtime),
            *network.datapath.remains,
        ),
        read_all_services(host),
        _sensitive(host, runtime, shared),
        sensitive.dirs_to_note(host),
    )


def read_monitor_facts(host: Host) -> ResetFacts:
    """The facts of a monitor outside the cluster. If it is a node of another cluster, that may use its exporters."""
    parts = [services.MONITOR, *(() if read_marked_files(host) else (services.EXPORTERS,))]
    return ResetFacts(
        left_alone=tuple(_not_empty(host, services.MONITOR_DATA)), services=services.read_services(host, parts)
    )


def read_all_services(host: Host) -> ServiceFacts:
    found = services.read_services(
        host, services.ALL, [*sensitive.backup_metrics(host), *services.package_logins(host)]
    )
    scratch = [
        f"{owned.SCRATCH}/{name}"
        for name in host.names(owned.SCRATCH)
        if name.startswith(owned.BACKUP_SCRATCH) or name == owned.OLD_BYTECODE
    ]
    return replace(found, trees=(*found.trees, *scratch))


def _sensitive(host: Host, runtime: RuntimeFacts, shared_kubeconfigs: Sequence[str]) -> tuple[str, ...]:
    logins = [owned.PROXY_FILE, *(path for path in _mirrors(host) if path.endswith(".toml"))]
    return (
        *sensitive.backups(host),
        *sensitive.unknown_files(host),
        *kept_targets(host),
        *application_data(host),
        *(f"{path}: a kubeconfig with credentials for this cluster and others" for path in shared_kubeconfigs),
        *sensitive.runtime_logins(filter(host.exists, logins) if runtime.other_namespaces else ()),
    )


def read_identity(host: Host) -> HostIdentity:
    configs = (host.read_text(owned.KUBELET_CONF) or "", host.read_text(f"{owned.ETC}/admin.conf") or "")
    found = [authority for text in configs for authority in CLUSTER_CA.findall(text)]
    return HostIdentity(tuple(read_marked_files(host)), tuple(read_names(host)), tuple(dict.fromkeys(found)))


def read_runtime(host: Host) -> RuntimeFacts:
    units = read_units(host, list(owned.UNIT_FILES))
    containers: list[str] = []
    others: list[str] = []
    if units[owned.CONTAINERD].is_running:
        for namespace in host.run(["ctr", "namespaces", "ls", "-q"]).out.split():
            held = host.run(["ctr", "-n", namespace, "containers", "ls", "-q"]).out.split()
            if namespace == owned.NAMESPACE:
                containers = held
            elif held:
                others.append(namespace)
    return RuntimeFacts(
        units, tuple(containers), tuple(others), tuple(pod_processes(host)), tuple(shim_processes(host))
    )


def pod_processes(host: Host) -> list[int]:
    # If this host is itself a container in a pod, every process here would look like a pod process.
    if owned.is_pod(host.read_text("/proc/self/cgroup") or ""):
        return []
    return [pid for pid in _pids(host) if any(_is_own_pod(host, line) for line in _cgroups(host, pid).splitlines())]


def _is_own_pod(host: Host, cgroup: str) -> bool:
    """A cluster in another runtime's container, such as kind or k3d, has pods and shims too."""
    return owned.is_pod(cgroup) and not names_container(host, cgroup.partition("kubepods")[0])


def _cgroups(host: Host, pid: int) -> str:
    return host.read_text(f"/proc/{pid}/cgroup") or ""


def shim_processes(host: Host) -> list[int]:
    """The containerd shims, which keep running after containerd and the pod have stopped."""
    shims = [pid for pid in _pids(host) if owned.is_shim(host.read_text(f"/proc/{pid}/cmdline") or "")]
    return [pid for pid in shims if not names_container(host, _cgroups(host, pid))]


def _pids(host: Host) -> list[int]:
    return [int(name) for name in host.names("/proc") if name.isdigit()]


def read_network(host: Host, vip: str, networks: tuple[str, ...]) -> NetworkFacts:
    """Read the network state that pods, kube-proxy and keepalived have created."""
    addresses = host.run(["ip", "-j", "addr"]).out
    listed = net.links(addresses)
    keepalived = host.read_text(owned.UNIT_FILES[owned.KEEPALIVED]) or ""
    vip = vip or (net.vip_of(keepalived) if owned.is_marked(keepalived) else "")
    services = net.ipvs_services(host.read_text("/proc/net/ip_vs") or "")
    saves = iptables_saves(host)
    evidence = read_evidence(host, list(listed), list(saves.values()))
    return NetworkFacts(
        vip_address=vip,
        # keepalived adds the VIP with this prefix length. With another one it is the host's own address.
        vip=tuple((name, f"{vip}/{size}") for name, size in net.interfaces_with(addresses, vip) if size in (32, 128)),
        links=tuple(net.owned_links(listed)),
        netns=tuple(name for name in host.names(owned.NETNS_DIR) if owned.NETNS.fullmatch(name)),
        chains=tuple((tool, chain) for tool, text in saves.items() for chain in net.removal_rules(text, networks)[1]),
        nft_tables=tuple(net.owned_tables(host.run(["nft", "list", "tables"]).out)),
        # If kube-proxy's interface does not exist, the IPVS services belong to other software.
        ipvs=tuple(services if owned.IPVS_LINK in listed else ()),
        networks=networks,
        firewall=tuple(firewall.make_plan(host, []).steps()),
        evidence=evidence,
        datapath=read_datapath(host, list(listed), evidence),
    )


def iptables_saves(host: Host) -> dict[str, str]:
    """The output of each iptables-save binary."""
    tools = [*SAVES, *(tool for tool, path in LEGACY.items() if (host.read_text(path) or "").strip())]
    results = {tool: host.run([f"{tool}-save"]) for tool in tools}
    return {tool: result.out for tool, result in results.items() if result.code == 0}


def _cni_configs(host: Host, known: set[str]) -> tuple[tuple[str, ...], list[str], tuple[str, ...]]:
    """The CNI configurations to remove, those that stay, and the names of the cluster's pod networks."""
    configs, foreign, networks = [], [], list(owned.NETWORKS)
    for name in host.visible_names(owned.CNI_DIR):
        path = f"{owned.CNI_DIR}/{name}"
        if name not in known:
            foreign.append(f"{path} is not from a known pod network")
            continue
        configs.append(path)
        network = json_object(host.read_text(path)).get("name")
        if isinstance(network, str) and re.fullmatch(r"[A-Za-z0-9][\w.-]*", network):
            networks.append(network)
    return tuple(configs), foreign, tuple(dict.fromkeys(networks))


def _cni_state(host: Host, networks: Iterable[str]) -> list[str]:
    """Addresses and results that CNI plugins have stored. A result is named NETWORK-CONTAINER-INTERFACE."""
    paths = [f"{owned.CNI_STATE}/flannel", *(f"{owned.CNI_STATE}/networks/{name}" for name in networks)]
    results = f"{owned.CNI_STATE}/results"
    result = re.compile("(?:" + "|".join(map(re.escape, networks)) + r")-[0-9a-f]{64}-[\w.-]+")
    paths += [f"{results}/{name}" for name in host.names(results) if result.fullmatch(name)]
    return [path for path in paths if host.exists(path)]


def _kubeconfigs(host: Host, cluster_cas: Sequence[str]) -> tuple[tuple[str, ...], list[str]]:
    """Users' kubeconfigs that contain only this cluster, and those that are kept because they contain others."""
    homes = [line.split(":")[5] for line in (host.read_text("/etc/passwd") or "").splitlines() if line.count(":") == 6]
    own, shared = [], []
    for path in dict.fromkeys(f"{home.rstrip('/')}/.kube/config" for home in homes):
        named = CLUSTER_CA.findall(host.read_text(path) or "")
        if not set(named) & set(cluster_cas):
            continue
        if set(named) <= set(cluster_cas):
            own.append(path)
        else:
            shared.append(path)
    return tuple(own), shared


def _is_owned_etcd(host: Host, identity: HostIdentity) -> bool:
    """Only this collection's etcd service and a static pod keep a server certificate at this path."""
    return owned.UNIT_FILES[owned.ETCD] in identity.marked_files or host.exists(f"{owned.PKI}/etcd/server.crt")


def _maybe_empty(host: Host) -> tuple[str, ...]:
    registries = [f"{owned.CERTS_D}/{name}" for name in host.names(owned.CERTS_D)]
    return tuple(path for path in (*registries, *owned.TREES, *owned.REMOVED_IF_EMPTY) if host.exists(path))


def archived_etcd(host: Host) -> tuple[str, ...]:
    """etcd data that earlier resets and removals have renamed."""
    parent = os.path.dirname(owned.ETCD_DIR)
    return tuple(
        f"{folder}/{name}"
        for folder in (owned.ETCD_DIR, parent)
        for name in host.names(folder)
        if ARCHIVED.fullmatch(name)
    )


def _files(host: Host, identity: HostIdentity, *, keeps_runtime: bool) -> tuple[str, ...]:
    """The files in order of removal. The last one proves that this collection set up the host."""
    if not identity.marked_files:
        return ()
    kept = owned.RUNTIME_FILES if keeps_runtime else ()
    unmarked = [path for path in owned.UNMARKED if host.exists(path)]
    mirrors = [] if keeps_runtime else _mirrors(host)
    return (*unmarked, *mirrors, *(path for path in identity.marked_files if path not in kept))


def _mirrors(host: Host) -> list[str]:
    """The registry settings that the containerd role wrote."""
    found = []
    for registry in host.names(owned.CERTS_D):
        folder = f"{owned.CERTS_D}/{registry}"
        # The file with the marker comes last, so that an interrupted run finds the others again.
        if owned.is_marked(host.read_text(f"{folder}/hosts.toml", owned.MARK_WITHIN_BYTES)):
            found += [f"{folder}/{name}" for name in host.names(folder) if owned.MIRROR_FILE.fullmatch(name)]
    return found


def _records(host: Host) -> list[str]:
    return _not_empty(host, (*owned.RECORDS, *services.MONITOR_DATA))


def _not_empty(host: Host, paths: Iterable[str]) -> list[str]:
    return [f"{path} is not empty" for path in paths if host.names(path)]


def _foreign_runtime(runtime: RuntimeFacts) -> list[str]:
    names = ", ".join(runtime.other_namespaces)
    return [f"containerd runs containers of other software (namespaces: {names})"] if names else []
