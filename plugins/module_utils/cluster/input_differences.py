# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe how the inventory differs from the running cluster. Pure.

There is one function for each input in live_inputs. A function yields nothing if the running value is unknown.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any

from ..common.addresses import LOCAL_HOSTS, LOOPBACKS, is_address
from ..common.unchecked import mapping, rows
from ..common.urls import bracketed, split_endpoint
from ..common.x509 import comparable_name
from ..kubeadm import shutdown_delay
from ..kubeadm.components import OWNED_VOLUMES
from ..kubeadm.config import ENCRYPTION_CONFIG
from ..kubeadm.tolerations import is_inherited
from ..pod_network.flannel import DEFAULT_PORT, DEVICES
from . import setting_values as values
from .foreign import OWN_FLAG
from .running_settings import ControlPlaneSettings, extra_args, has_volume
from .setting_documents import API, MANAGER, SECTIONS

ENCRYPTION_FLAG = "encryption-provider-config"
# In the API server's certificate, the cluster's DNS domain follows this prefix.
SERVICE_NAME = "kubernetes.default.svc."
ON_CONTROL_PLANES, ON_MACHINES = "on the control plane nodes", "on dedicated machines"

# The variable that selects each provider's transport.
TRANSPORTS = {
    "flannel": "kube_cni_flannel_backend",
    "cilium": "kube_cni_cilium_routing",
    "calico": "kube_cni_calico_backend",
}

# Yields each difference in words.
Compare = Callable[[ControlPlaneSettings], Iterable[str]]


def no_difference(_settings: ControlPlaneSettings) -> Iterable[str]:
    """For inputs that `site` applies itself, or that it cannot compare."""
    return ()


def _differs(name: str, desired: str, running: str, same: values.Same = values.same_text) -> Iterator[str]:
    """Yields nothing if the running value is unknown."""
    if running and not same(desired, running):
        yield f"{name} is {desired or 'not set'}, but the running cluster has {running}"


def _kubeadm_flag(settings: ControlPlaneSettings, component: str, flag: str) -> str:
    """A flag that kubeadm derives from an input; "" if the inventory sets the flag itself."""
    if flag in extra_args(settings.desired.cluster, component):
        return ""
    return settings.running.flags.get(component, {}).get(flag, "")


def _networking(settings: ControlPlaneSettings, key: str) -> tuple[str, str]:
    """The desired value, and the one that the cluster has stored."""
    desired, stored = (mapping(one.cluster.get("networking")) for one in (settings.desired, settings.running))
    return str(desired.get(key) or ""), str(stored.get(key) or "")


def pod_cidr(settings: ControlPlaneSettings) -> Iterator[str]:
    desired, stored = _networking(settings, "podSubnet")
    running = _kubeadm_flag(settings, MANAGER, "cluster-cidr") or stored
    if desired and not running and _networking(settings, "serviceSubnet")[1]:
        yield f"kube_pod_cidr is {desired}, but the running cluster has none"
    yield from _differs("kube_pod_cidr", desired, running, values.same_networks)


def service_cidr(settings: ControlPlaneSettings) -> Iterator[str]:
    desired, stored = _networking(settings, "serviceSubnet")
    running = _kubeadm_flag(settings, API, "service-cluster-ip-range") or stored
    yield from _differs("kube_service_cidr", desired, running, values.same_networks)


def dns_domain(settings: ControlPlaneSettings) -> Iterator[str]:
    desired, stored = _networking(settings, "dnsDomain")
    names = settings.running.certificate_names
    if f"{SERVICE_NAME}{desired}" not in names:
        served = sorted(name[len(SERVICE_NAME) :] for name in names if name.startswith(SERVICE_NAME))
        yield from _differs("kube_dns_domain", desired, served[0] if served else stored)


def cluster_name(settings: ControlPlaneSettings) -> Iterator[str]:
    stored = str(settings.running.cluster.get("clusterName") or "")
    running = _kubeadm_flag(settings, MANAGER, "cluster-name") or stored
    yield from _differs("kube_cluster_name", str(settings.desired.cluster.get("clusterName") or ""), running)


def _endpoints(settings: ControlPlaneSettings) -> tuple[str, str, bool]:
    """The desired endpoint, the running endpoint, and whether either is a DNS name. Empty with local proxies."""
    desired, running = (
        str(one.cluster.get("controlPlaneEndpoint") or "") for one in (settings.desired, settings.running)
    )
    # proxy_differences compares these.
    if settings.desired.local_endpoint or (is_local(running) and not is_local(desired)):
        return "", "", False
    return desired, running, any(one and not is_address(split_endpoint(one)[0]) for one in (desired, running))


def _is_served(name: str, settings: ControlPlaneSettings) -> bool:
    """Whether the API server's certificate is valid for this name."""
    return comparable_name(name) in set(map(comparable_name, settings.running.certificate_names))


def endpoint(settings: ControlPlaneSettings) -> Iterator[str]:
    desired, running, has_name = _endpoints(settings)
    vip = settings.desired.vip
    if desired and not has_name:
        yield from _differs("the API's endpoint (kube_vip and kube_api_port)", desired, running)
    elif desired and running and vip and settings.running.certificate_names and not _is_served(vip, settings):
        yield f"kube_vip is {vip}, but the running cluster has another address behind {running}"


def _name_difference(settings: ControlPlaneSettings, *, works: bool) -> Iterator[str]:
    """works: whether to report a name that the running cluster already serves, or one that it does not."""
    desired, running, has_name = _endpoints(settings)
    (name, port), (_name, running_port) = split_endpoint(desired), split_endpoint(running)
    is_served = port == running_port and (_is_served(name, settings) or name == settings.desired.vip)
    if desired and has_name and is_served == works:
        yield from _differs("kube_control_plane_endpoint", desired, running)


def endpoint_name(settings: ControlPlaneSettings) -> Iterator[str]:
    return _name_difference(settings, works=False)


def unused_endpoint_name(settings: ControlPlaneSettings) -> Iterator[str]:
    """The API's certificate is valid for both, so nothing breaks. But the nodes keep using the old one."""
    return _name_difference(settings, works=True)


def is_local(server: str) -> bool:
    """Whether this URL points to the node itself."""
    return split_endpoint(server.removeprefix("https://"))[0] in LOCAL_HOSTS


def local_proxy(settings: ControlPlaneSettings) -> Iterator[str]:
    """An adopted kubespray cluster has such a proxy. An upgrade points kube-proxy at the stored endpoint."""
    if not settings.desired.local_endpoint and is_local(server := settings.running.kube_proxy_server):
        yield f"kube-proxy reaches the API through a proxy on each node ({server}) instead of the endpoint"


def own_address(settings: ControlPlaneSettings) -> Iterator[str]:
    wanted = settings.desired.endpoint
    port, address = (_kubeadm_flag(settings, API, flag) for flag in ("secure-port", "advertise-address"))
    yield from _differs("kube_api_bind_port", str(wanted.get("bindPort") or ""), port if wanted else "")
    yield from _differs("kube_node_ip", str(wanted.get("advertiseAddress") or ""), address if wanted else "")


def etcd_place(settings: ControlPlaneSettings) -> Iterator[str]:
    """Uses the API server's etcd endpoints, because etcd's static pod may be stopped temporarily."""
    external = settings.desired.external_etcd or bool(mapping(settings.desired.cluster.get("etcd")).get("external"))
    servers = _kubeadm_flag(settings, API, "etcd-servers")
    # After adopt has converted members on the control planes, the API servers list them all until their next restart.
    stored = settings.running.cluster
    is_unmanaged = external or ("external" in mapping(stored.get("etcd")) and OWN_FLAG in extra_args(stored, API))
    local = [*LOOPBACKS, *([] if is_unmanaged else [_kubeadm_flag(settings, API, "advertise-address")])]
    if servers and external == any(f"//{bracketed(one)}:" in servers for one in local):
        desired, running = (ON_MACHINES, ON_CONTROL_PLANES) if external else (ON_CONTROL_PLANES, ON_MACHINES)
        yield f"the inventory has etcd {desired}, the running cluster has it {running}"


def _wants_our_key(settings: ControlPlaneSettings) -> bool:
    """A custom configuration may have the same path, but its volume has another name."""
    cluster = settings.desired.cluster
    return extra_args(cluster, API).get(ENCRYPTION_FLAG) == ENCRYPTION_CONFIG and has_volume(cluster, "encryption")


def _encryption(settings: ControlPlaneSettings) -> Iterator[str]:
    if API in settings.running.flags:
        desired = ENCRYPTION_FLAG in extra_args(settings.desired.cluster, API)
        running = ENCRYPTION_FLAG in settings.running.flags[API]
        yield from _differs("kube_control_plane_encryption_at_rest", str(desired).lower(), str(running).lower())


def encryption(settings: ControlPlaneSettings) -> Iterator[str]:
    """Disabling it, or adding a custom configuration."""
    if not _wants_our_key(settings):
        yield from _encryption(settings)


def new_encryption(settings: ControlPlaneSettings) -> Iterator[str]:
    if _wants_our_key(settings):
        yield from _encryption(settings)


def moved_encryption(settings: ControlPlaneSettings) -> Iterator[str]:
    used = settings.running.flags.get(API, {}).get(ENCRYPTION_FLAG, ENCRYPTION_CONFIG)
    if _wants_our_key(settings) and used != ENCRYPTION_CONFIG:
        yield f"the inventory has the collection's encryption configuration, but the API server uses {used}"


def unfinished_encryption(settings: ControlPlaneSettings) -> Iterator[str]:
    """kubeadm-config lacks the flag after the restore of a snapshot from before encryption was enabled."""
    running = settings.running
    if _wants_our_key(settings) and ENCRYPTION_FLAG in running.flags.get(API, {}):
        if running.enabling_encryption:
            yield "enabling encryption at rest was interrupted, so Secrets may be stored in plaintext"
        elif running.cluster and ENCRYPTION_FLAG not in extra_args(running.cluster, API):
            yield "etcd's data is from before encryption at rest was enabled, so Secrets may be stored in plaintext"


def _can_migrate(settings: ControlPlaneSettings) -> bool:
    return (settings.running.pod_network[0], settings.desired.pod_network[0]) == ("flannel", "cilium")


def migration(settings: ControlPlaneSettings) -> Iterator[str]:
    if _can_migrate(settings):
        yield from _differs("kube_cni", "cilium", "flannel")


def pod_pool(settings: ControlPlaneSettings) -> Iterator[str]:
    """Compared only once Cilium is the sole pod network. Before that, it may be set just to open firewalls."""
    desired, running = settings.desired.pod_pool, settings.running.pod_pool
    if settings.running.pod_network[0] == settings.desired.pod_network[0] == "cilium":
        running = running or ("none" if desired else "")
        yield from _differs("kube_cni_cilium_pod_cidr", desired, running, values.same_networks)


def _can_switch(settings: ControlPlaneSettings) -> bool:
    networks = (settings.running.pod_network, settings.desired.pod_network)
    return all(provider == "flannel" and backend in DEVICES for provider, backend in networks)


def flannel_backend(settings: ControlPlaneSettings) -> Iterator[str]:
    if _can_switch(settings):
        yield from _differs(TRANSPORTS["flannel"], settings.desired.pod_network[1], settings.running.pod_network[1])


def pod_network(settings: ControlPlaneSettings) -> Iterator[str]:
    """Covers the known providers. Others are detected from the CNI files on the hosts."""
    (provider, wanted), (running, transport) = settings.desired.pod_network, settings.running.pod_network
    if _can_switch(settings):
        return
    if provider == running:
        yield from _differs(TRANSPORTS.get(provider, ""), wanted, transport)
    elif provider != "none" and (running == "flannel" or provider in TRANSPORTS) and not _can_migrate(settings):
        # A custom manifest may install any provider, and an adopted cluster keeps its own.
        yield from _differs("kube_cni", provider, running)


def flannel_port(settings: ControlPlaneSettings) -> Iterator[str]:
    if settings.running.pod_network == settings.desired.pod_network == ("flannel", "vxlan"):
        desired, running = (one.flannel_port or str(DEFAULT_PORT) for one in (settings.desired, settings.running))
        yield from _differs("kube_cni_flannel_port", desired, running)


def kube_proxy_runs(settings: ControlPlaneSettings) -> Iterator[str]:
    desired, running = (
        str(not mapping(one.cluster.get("proxy")).get("disabled")).lower()
        for one in (settings.desired, settings.running)
    )
    if settings.running.cluster:
        yield from _differs("kube_proxy", desired, running)


def certificate_names(settings: ControlPlaneSettings) -> Iterator[str]:
    served = set(map(comparable_name, settings.running.certificate_names))
    wanted = mapping(settings.desired.cluster.get("apiServer")).get("certSANs") or ()
    missing = [str(one) for one in wanted if comparable_name(str(one)) not in served]
    if served and missing:
        yield f"the API server's certificate is not valid for {', '.join(missing)}"


def _awaits_restart(
    settings: ControlPlaneSettings, flag: str, desired: str | None, running: str | None, stored: str | None
) -> bool:
    """Whether the flag differs only because the cluster has moved to local proxies, or back."""
    is_pending = shutdown_delay.is_pending(settings.desired.local_endpoint, flag, desired, running)
    return is_pending or shutdown_delay.is_left_over(flag, desired, running, stored)


def flags(component: str) -> Compare:
    """Flags whose running value differs from the inventory, and flags left over from an earlier inventory."""

    def compare(settings: ControlPlaneSettings) -> Iterator[str]:
        running = settings.running.flags.get(component, {})
        desired, stored = (extra_args(one.cluster, component) for one in (settings.desired, settings.running))
        for flag in sorted({*desired, *stored} - {ENCRYPTION_FLAG}) if running else ():
            value = running.get(flag)
            if _awaits_restart(settings, flag, desired.get(flag), value, stored.get(flag)):
                continue
            if flag in desired and value != desired[flag]:
                yield _difference(f"{component}'s flag --{flag}", desired[flag], value)
            elif flag not in desired and value == stored[flag] and not is_inherited(flag, value):
                yield _difference(f"{component}'s flag --{flag}", None, value)

    return compare


def files(settings: ControlPlaneSettings) -> Iterator[str]:
    """The host has compared the content, which may be secret."""
    words = {"missing": "is missing", "changed": "differs from the inventory", "extra": "is not in the inventory"}
    for path, change in settings.running.file_changes.items() if API in settings.running.flags else ():
        yield f"{path} {words[change]}"


def _custom_volumes(cluster: Mapping[str, Any], component: str) -> dict[str, str]:
    """kubeadm omits fields that are false or empty when it stores a volume."""
    return {
        str(one.get("name")): f"{one.get('hostPath')} at {one.get('mountPath')} "
        f"({'read-only' if one.get('readOnly') else 'writable'}, {one.get('pathType') or 'any type'})"
        for one in rows(mapping(cluster.get(SECTIONS[component])).get("extraVolumes"))
        if one.get("name") not in OWNED_VOLUMES
    }


def volumes(settings: ControlPlaneSettings) -> Iterator[str]:
    """Compares with the stored configuration. Without an endpoint, these are not the settings of a control plane."""
    for component in SECTIONS if settings.running.cluster and settings.desired.endpoint else ():
        desired, stored = (_custom_volumes(one.cluster, component) for one in (settings.desired, settings.running))
        for name in sorted({*desired, *stored}):
            if desired.get(name) != stored.get(name):
                yield _difference(f"{component}'s volume {name}", desired.get(name), stored.get(name))


def _difference(name: str, desired: str | None, running: str | None) -> str:
    return f"{name}: the inventory has {_in_message(desired)}, the running cluster {_in_message(running)}"


def _in_message(value: str | None) -> str:
    if value is None:
        return "nothing"
    return value or "''"


def kubelets(settings: ControlPlaneSettings) -> Iterator[str]:
    if settings.running.kubelet:
        for field, desired, running in values.kubelet_differences(settings.desired.kubelet, settings.running.kubelet):
            yield _difference(f"the kubelets' {field}", desired, running)


def kube_proxy(settings: ControlPlaneSettings) -> Iterator[str]:
    # clusterCIDR is compared as kube_pod_cidr.
    wanted = {name: value for name, value in settings.desired.kube_proxy.items() if name != "clusterCIDR"}
    if settings.running.kube_proxy:
        for field, desired, running in values.missing_fields(wanted, settings.running.kube_proxy):
            yield _difference(f"kube-proxy's {field}", desired, running)


def coredns(settings: ControlPlaneSettings) -> Iterator[str]:
    desired, running = (
        str(not mapping(one.cluster.get("dns")).get("disabled")).lower() for one in (settings.desired, settings.running)
    )
    # Without an endpoint, these are not the settings of a control plane.
    if settings.running.cluster and settings.desired.endpoint:
        yield from _differs("kube_control_plane_coredns", desired, running)


def image_repository(settings: ControlPlaneSettings) -> Iterator[str]:
    repository, found, _tag = settings.running.images.get(API, "").rpartition(f"/{API}")
    yield from _differs(
        "kube_image_repository", str(settings.desired.cluster.get("imageRepository") or ""), repository if found else ""
    )
