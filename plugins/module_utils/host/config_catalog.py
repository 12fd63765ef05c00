# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files on a host that the cluster depends on: what reads each one, and how two copies are compared. Pure."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import PurePosixPath

from ..common.paths import (
    CONTAINERD_CONFIG,
    CONTAINERD_IMPORTS,
    HAPROXY_CA_FILE,
    HAPROXY_CONFIG,
    HAPROXY_SCRIPT,
    KUBELET_CONF,
    PKI,
)
from . import damaged_files as files
from .daemons import UNITS
from .kubeadm_files import COMPONENTS

# The components that are neither a unit nor a static pod.
CNI, NETWORK, RESOLVER, MACHINE = "cni", "network", "resolver", "machine"
PROXY, POD_NETWORK, DNS, POLICY = "kube-proxy", "pod network", "coredns", "policy"
ETCD, API_SERVER, CONTROLLERS, SCHEDULER = COMPONENTS
KUBELET, RUNTIME, HAPROXY, KEEPALIVED = "kubelet", "containerd", "haproxy", "keepalived"
# The styles. Of an OPAQUE file, only the existence is compared, because it is secret or unique to its host.
TEXT, FLAGS, KUBECONFIG, MANIFEST = "text", "flags", "kubeconfig", "manifest"
PUBLIC_PEM, BINARY, OPAQUE = "public pem", "binary", "opaque"
UNIT_FOLDERS = tuple(f"/{top}/systemd/{name}" for top in ("etc", "run") for name in ("system", "system.control"))
CALICO_CONFIG = "/etc/cni/net.d/10-calico.conflist"
FLANNEL_SUBNET = "/run/flannel/subnet.env"


@dataclass(frozen=True)
class ConfigFile:
    pattern: str
    component: str
    style: str = TEXT
    # Whether a peer's copy can replace it.
    is_shared: bool = False
    # Whether its directory is read as a whole, so that a file that no playbook has written changes the component.
    is_drop_in: bool = False


# The first entry that matches decides.
CATALOG = (
    *(ConfigFile(f"/etc/systemd/system/{unit}.service", unit) for unit in UNITS),
    *(ConfigFile(f"{top}/{unit}.service.d/*.conf", unit, is_drop_in=True) for unit in UNITS for top in UNIT_FOLDERS),
    *(ConfigFile(f"/etc/{folder}/{unit}", unit) for unit in UNITS for folder in ("default", "sysconfig")),
    ConfigFile(files.KUBELET_CONFIG, KUBELET),
    ConfigFile(files.KUBELET_FLAGS, KUBELET, FLAGS),
    ConfigFile("/var/lib/kubelet/config.d/*.conf", KUBELET, is_drop_in=True),
    ConfigFile(KUBELET_CONF, KUBELET, KUBECONFIG),
    ConfigFile(f"{PKI}/ca.crt", KUBELET, PUBLIC_PEM, is_shared=True),
    ConfigFile("/usr/bin/kubelet", KUBELET, BINARY),
    ConfigFile(CONTAINERD_CONFIG, RUNTIME, is_shared=True),
    ConfigFile(f"{CONTAINERD_IMPORTS}/*.toml", RUNTIME, is_drop_in=True),
    ConfigFile("/etc/containerd/certs.d/*/hosts.toml", RUNTIME, is_shared=True),
    *(
        ConfigFile(f"{prefix}/*bin/{name}", RUNTIME, BINARY)
        for prefix in ("/usr", "/usr/local")
        for name in ("runc", "containerd", "containerd-shim-runc-v2")
    ),
    *(ConfigFile(f"/etc/cni/net.d/*.{suffix}", CNI, is_shared=True) for suffix in ("conf", "conflist", "json")),
    ConfigFile("/opt/cni/bin/*", CNI, BINARY),
    ConfigFile(FLANNEL_SUBNET, CNI),
    ConfigFile("/etc/alternatives/iptables", NETWORK, OPAQUE),
    *(ConfigFile(f"/etc/{name}", RESOLVER) for name in ("resolv.conf", "hosts", "nsswitch.conf")),
    *(ConfigFile(path, component, MANIFEST) for path, component in zip(files.MANIFESTS, COMPONENTS)),
    *(ConfigFile(f"/etc/kubernetes/component-files/{name}/*", name, OPAQUE, is_shared=True) for name in COMPONENTS),
    ConfigFile("/etc/kubernetes/controller-manager.conf", CONTROLLERS, KUBECONFIG),
    ConfigFile("/etc/kubernetes/scheduler.conf", SCHEDULER, KUBECONFIG),
    ConfigFile("/etc/kubernetes/audit/policy.yaml", API_SERVER, is_shared=True),
    ConfigFile(f"{PKI}/ca.key", CONTROLLERS, OPAQUE, is_shared=True),
    *(
        ConfigFile(path, ETCD if "/etcd/" in path else API_SERVER, OPAQUE, is_shared=path not in files.CERTIFICATES)
        for path in (*files.SHARED_KEYS, files.ENCRYPTION_KEYS, *files.CERTIFICATES)
    ),
    ConfigFile("/etc/etcd/etcd.env", ETCD),
    ConfigFile(HAPROXY_CONFIG, HAPROXY),
    ConfigFile(HAPROXY_SCRIPT, HAPROXY),
    ConfigFile(HAPROXY_CA_FILE, HAPROXY, PUBLIC_PEM, is_shared=True),
    ConfigFile("/etc/keepalived/*", KEEPALIVED),
    ConfigFile("/usr/libexec/keepalived/*", KEEPALIVED),
)


def entry_of(path: str) -> ConfigFile | None:
    parsed = PurePosixPath(path)
    if str(parsed) != path or ".." in parsed.parts:
        return None
    return next((entry for entry in CATALOG if parsed.match(entry.pattern)), None)


def reload_commands(path: str, component: str) -> list[list[str]]:
    """Make a unit read the file again. No command stops a pod, or an etcd member that is running."""
    if component not in UNITS or (component == ETCD and path.startswith("/etc/kubernetes/")):
        # A new kubelet starts a crashed static pod without the back-off, which lasts up to five minutes.
        return [["systemctl", "try-restart", KUBELET]] if component in COMPONENTS else []
    keeps_connections = component in (HAPROXY, KEEPALIVED) and f"/{component}/" in path
    verb = "start" if component == ETCD else "reload-or-restart" if keeps_connections else "restart"
    return [["systemctl", "daemon-reload"], ["systemctl", "reset-failed", component], ["systemctl", verb, component]]
