#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the facts of a host in one call."""

from __future__ import annotations

DOCUMENTATION = r"""
module: node_info
short_description: (Internal) Read the facts of a host in one call
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Replaces fact gathering. Reads files under C(/proc), C(/sys) and C(/etc), and starts as few processes as possible.
  - Changes nothing on the host, except for caches in C(/run/quorum-kubeadm).
  - Never returns a secret, only the public parts of certificates and kubeconfigs.
options:
  packages:
    description: Packages whose installed version is returned.
    type: list
    elements: str
    default: []
  disk_paths:
    description: Absolute paths whose file system is measured. For a missing path, its nearest parent is used.
    type: list
    elements: str
    default: []
  api_urls:
    description:
      - API servers whose C(/readyz) is requested, like V(https://10.0.0.1:6443), or with another path.
      - No credentials are sent, and the certificate is not verified. All requests share a timeout of one second.
    type: list
    elements: str
    default: []
  replaced:
    description:
      - A machine that will be reset and join again. If set, a host that is still in service also asks O(api_urls) for
        their versions, as a new machine does.
    type: str
    default: ""
    version_added: 0.4.0
  kernel_modules:
    description: Additional kernel modules whose availability is returned in C(kernel.features).
    type: list
    elements: str
    default: []
  watch_ports:
    description: TCP ports whose listening processes are returned.
    type: list
    elements: int
    default: []
  arp_probe:
    description:
      - Find out which machine in the network segment has an address, by ARP, or for IPv6 by neighbor discovery.
      - Does not change any machine's neighbor table.
    type: dict
    suboptions:
      address:
        description: The address.
        type: str
        required: true
      interface:
        description: The interface to use. By default the one whose subnet has the address.
        type: str
  vrrp_listen_seconds:
    description: Seconds to listen for VRRP advertisements. V(0) does not listen.
    type: float
    default: 0.0
  settle_seconds:
    description:
      - Seconds to wait for M(quorum.kubeadm.kubeadm) if it is still running on the host, for example after an
        interrupted run, before the facts are read.
    type: float
    default: 0.0
  settled:
    description:
      - Name of a receipt. If O(receipts) shows that it is valid, O(arp_probe) and O(vrrp_listen_seconds) are ignored,
        because an unchanged load balancer needs no new check of the network segment.
    type: str
    default: ""
  etcd:
    description:
      - If the host has an etcd member with kubeadm's certificates, return the state of its cluster, like
        M(quorum.kubeadm.etcd_info).
    type: bool
    default: false
  etcd_disk:
    description:
      - If the host is neither a node nor an etcd member yet, measure the disk of C(/var/lib/etcd) for at most a second.
        This writes 230 kB to a file without a name.
    type: bool
    default: false
  receipts:
    description: Check the receipts of earlier calls, see the option O(quorum.kubeadm.host_config#module:receipt).
    type: bool
    default: false
  upgrade:
    description: Also return the facts that an upgrade needs. See C(upgrade) in the result.
    type: bool
    default: false
  health:
    description: Also probe the host's daemons, and read the errors in their logs. See C(health) in the result.
    type: bool
    default: false
  desired:
    description: Name of the variable with a control plane's desired settings, which are returned with the running ones.
    type: str
    default: ""
  file_digests:
    description:
      - The SHA-256 of each file that belongs in C(/etc/kubernetes/component-files), by path. The action plugin sets it
        from O(desired).
    type: dict
  host_paths:
    description: Paths that the volumes of the control plane need. The action plugin sets them from O(desired).
    type: list
    elements: str
    default: []
  variables:
    description:
      - Maps options of this module to the names of the variables that hold their values. An entry overrides the option
        of the same name.
      - Several names give one list with all their values. For suboptions, use a mapping with a name for each.
      - With many hosts, this is faster on the controller than a template for each option.
    type: dict
extends_documentation_fragment:
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Read the facts of the host
  quorum.kubeadm.node_info:
    packages: [haproxy, keepalived]
    disk_paths: [/var/lib/etcd, /var/lib/containerd]
    api_urls: ["https://192.0.2.10:6443"]
    watch_ports: [6443, 2379, 2380, 10250]
  register: __node
"""

RETURN = r"""
node:
  description:
    - All keys always exist, and are null if unknown.
    - C(hostname), C(machine_id), C(product_uuid) (null in a container), C(boot_id), C(container).
    - C(init), C(cgroup), C(python), C(delivered) (C(resolv_conf) for pods, C(nameservers) by file, C(package_lock),
      C(ca_certificates), C(kubelet_args) by file).
    - C(os) (id, version, codename, base_codename, like, platform, name, family, arch, kernel).
    - C(time) (epoch, synchronized), C(cgroup_controllers), C(missing_commands) (of those that kubeadm needs).
    - C(component_files) (C(changes) against O(file_digests) by path, and the O(host_paths) that are C(missing)).
    - C(cpu_count), C(cpu_level) (of x86-64), C(memory_mib).
    - C(swap) (devices), C(packages) by name, C(installed_packages).
    - C(release_arch) (V(amd64) or V(arm64)), C(keepalived_subsecond_checks).
    - C(disks) by path (mount, total_bytes, free_bytes, inodes_total, inodes_free, writable).
    - C(addresses) (interface, address, prefix, family), C(macs) by interface, C(default_route), C(listening).
    - C(ipv6_route), the default route for IPv6. C(advertised) is its interface if it comes from router advertisements
      that the kernel ignores once it forwards packets.
    - C(origin), whose software is on the host. C(marked_files) (those of this collection), C(tools) (traces of other
      tools, by name), C(names) (of this host in Kubernetes and etcd), C(served) (by load balancers of others),
      C(haproxy) (C(local_port), C(serves_vip), C(backends) and C(ca_pem) of this collection's configuration, or null),
      C(foreign_vips) (of a running keepalived that this collection has not configured),
      C(cni_files), C(held_packages). C(backups) (C(unencrypted) destinations), null if none are configured.
    - C(kernel) (features, sysctls, has_config, missing_options, missing_packages).
    - C(units) by name (active, enabled, main_pid, started_at).
    - C(kubernetes) (versions, public certificates, server of kubelet.conf, static pods by name with their image,
      C(marker) of an unfinished operation, C(busy) while it runs, C(etcd_data), C(etcd_servers) of the API server,
      C(stopped_pods) (C(components) whose manifests are moved aside, the C(cause), and its C(operation)),
      C(second_manifests) (the C(path) of each file that defines the same C(pod) as its C(original)),
      C(damaged) (what is wrong with each file of kubeadm or the kubelet that is empty or truncated),
      C(ca_rotation) (C(started) and C(stage) of an unfinished one),
      C(pods_dir), C(api) by URL, C(proxied_pods) (static pods with an HTTP proxy in their environment),
      C(endpoint_addresses) (what a control plane resolves the endpoint's name to),
      C(node_name) by its kubelet's certificate, C(etcd_start) (C(without_data), whether the member then V(refuses),
      V(bootstraps) or V(rejoins), C(has_log), and C(pending_flags) of its manifest; null without a member),
      C(node_ip) and C(node_ip_overridden) of the kubelet, C(kubelet_edits) (manual changes to its service's files),
      C(etcd_initial), V(new) or V(existing) while the first start of an external etcd's member is unfinished).
    - C(receipts) (the digest and inputs of every receipt that is still valid).
    - C(firewall) (C(chains) with the rules that decide on connections to the host and through it, C(client), the
      address that Ansible comes from), null if nothing is closed.
    - C(etcd) (C(etcd) as M(quorum.kubeadm.etcd_info) returns it, or C(error)), null without O(etcd).
    - C(etcd_sync_ms), the 90th percentile of C(fdatasync), null unless O(etcd_disk) has measured it.
    - C(running), what runs on a control plane and what its cluster has stored, and C(desired), see O(desired).
    - C(arp) (address, interface, answered, mac, error), C(vrrp) (source, vrid, priority, vip).
    - C(health), null without O(health). C(disks), C(memory_available_mib), C(conntrack) (entries and limit),
      C(kubelet_config) (eviction and swap), C(suspended) (process IDs by name), C(errors) and C(logs) by daemon,
      C(key_marks) (fingerprints by path), C(etcd_metrics) (C(uptime), C(leader_changes), C(fsyncs)).
    - C(upgrade), null without O(upgrade). C(static_pods) by name, of etcd and Kubernetes' components (C(image), and
      C(args), the whole command line, null if the manifest cannot be read).
    - C(upgrade.kubelet). C(environment) by path of the file (flags in it), C(config) (C(/var/lib/kubelet/config.yaml)
      as a mapping, null if it is missing or cannot be read), C(config_present), C(args) (flags of the running
      process), C(running_version), empty if none is running or its binary has been replaced since it started.
    - C(upgrade.certificates), certificates in PEM by path (all below C(/etc/kubernetes/pki), those inside the
      kubeconfigs, the kubelet's own). C(upgrade.disks), like C(disks), for containerd, kubelet and etcd.
    - C(upgrade.containerd_lost_settings), the names of the settings in another tool's C(config.toml) that the
      collection's file would drop.
  returned: success
  type: dict
  sample:
    hostname: cp1
    os: {id: debian, version: "13", family: Debian, arch: x86_64}
    memory_mib: 8192
    swap: []
    kubernetes: {kubelet_version: 1.36.3, etcd_data: present}
"""

import platform
from collections.abc import Callable
from functools import partial
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils import fast_imports  # noqa: F401 - side effect  # pylint: disable=unused-import
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import PACKAGE_RECORD
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.units import EVICTION_GUARD
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall import detect as firewall
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import facts, network_probes, receipts
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import network as host_net
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.delivered import read_delivered
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kernel import read_kernel
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubelet_files import read_kubelet_service
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubernetes import read_kubernetes
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.lock import still_busy
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.systemd import read_units
from ansible_collections.quorum.kubeadm.plugins.module_utils.reset.origin import read_origin
from ansible_collections.quorum.kubeadm.plugins.module_utils.site import backup_encryption, host_queries
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.receipt_checks import PLANNERS

UNITS = ("containerd", "kubelet", "haproxy", "keepalived", "etcd", EVICTION_GUARD)
SPEC: dict[str, Any] = {
    "packages": {"type": "list", "elements": "str", "default": []},
    "disk_paths": {"type": "list", "elements": "str", "default": []},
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
    "settled": {"type": "str", "default": ""},
    "etcd": {"type": "bool", "default": False},
    "etcd_disk": {"type": "bool", "default": False},
    "receipts": {"type": "bool", "default": False},
    "upgrade": {"type": "bool", "default": False},
    "health": {"type": "bool", "default": False},
    "desired": {"type": "str", "default": ""},
    "file_digests": {"type": "dict", "no_log": True},
    "host_paths": {"type": "list", "elements": "str", "default": []},
    # The action plugin has replaced it by the variables' values.
    "variables": {"type": "dict"},
}


# The next five functions import what they need, because every host would otherwise compile it on every call.


def start_reading_settings(
    host: Host, background: network_probes.BackgroundProbes
) -> Callable[[dict[str, Any]], dict[str, Any] | None]:
    """Returns a function that completes a control plane's settings with the results of the background queries."""
    from ansible_collections.quorum.kubeadm.plugins.module_utils.site import running_host  # noqa: PLC0415 - see above

    return partial(running_host.add_stored, running_host.read_running(host, background))


def component_files(host: Host, params: dict[str, Any]) -> dict[str, Any] | None:
    if params.get("file_digests") is None:
        return None
    from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.component_files import compare_files  # noqa: PLC0415 - see above

    return compare_files(host, params["file_digests"], params.get("host_paths") or ())


def upgrade_facts(host: Host, pid: int, version: str | None) -> dict[str, Any]:
    from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.host import read_upgrade  # noqa: PLC0415 - see above

    return read_upgrade(host, pid, version)


def health_facts(host: Host, node: dict[str, Any]) -> dict[str, Any]:
    from ansible_collections.quorum.kubeadm.plugins.module_utils.host.health_probes import read_health  # noqa: PLC0415 - see above
    from ansible_collections.quorum.kubeadm.plugins.module_utils.software.damage import read_damaged_software  # noqa: PLC0415 - see above

    health = read_health(host, node)
    responds = node["units"]["containerd"]["active"] == "active" and "containerd" not in health["errors"]
    return {**health, "damaged_software": read_damaged_software(host, images=responds)}


def package_facts(host: Host, names: list[str]) -> dict[str, str | None]:
    if not host.exists(PACKAGE_RECORD):
        return facts.read_packages(host, names)
    from ansible_collections.quorum.kubeadm.plugins.module_utils.host.package_transactions import read_finished_packages  # noqa: PLC0415 - see above

    return read_finished_packages(host, names)


def collect(host: Host, params: dict[str, Any]) -> dict[str, Any]:
    """Slow queries run in the background while the files are read."""
    busy = still_busy(params["settle_seconds"])
    network = host_net.read_network(host)
    background = network_probes.BackgroundProbes()
    host_queries.query_servers(background, params)
    host_queries.query_endpoint(background, host)
    running = start_reading_settings(host, background) if params.get("desired") else None
    valid_receipts = receipts.proven(host, PLANNERS) if params["receipts"] else {}
    if params["settled"] not in valid_receipts:
        host_queries.query_network(background, params, network)
    units = read_units(host, [*UNITS, *firewall.UNITS, "systemd-resolved"])
    node = {
        **facts.read_identity(host),
        **facts.read_hardware(host),
        **facts.read_prerequisites(host),
        **network,
        "python": platform.python_version(),
        "delivered": read_delivered(host, resolved=units["systemd-resolved.service"].is_running),
        "os": facts.read_os(host),
        "disks": {path: facts.read_disk(host, path) for path in params["disk_paths"]},
        "listening": host_net.read_listening(host, params["watch_ports"]),
        "packages": package_facts(host, params["packages"]),
        "kernel": read_kernel(host, params["kernel_modules"]),
        "units": {name: units[f"{name}.service"].info() for name in UNITS},
        "kubernetes": read_kubernetes(host) | read_kubelet_service(host),
        "receipts": valid_receipts,
        "origin": read_origin(host, units["keepalived.service"].main_pid),
        "component_files": component_files(host, params),
        "backups": backup_encryption.configured(host.read_text(backup_encryption.CONFIG_PATH)),
        "firewall": firewall.read_firewall(host, units),
    }
    pid, version = units["kubelet.service"].main_pid, node["kubernetes"]["kubelet_version"]
    node["upgrade"] = upgrade_facts(host, pid, version) if params["upgrade"] else None
    node["health"] = health_facts(host, node) if params.get("health") else None
    # This starts last. While this thread is busy, waiting for the interpreter would count as the disk's latency.
    if params.get("etcd_disk"):
        host_queries.query_etcd_disk(background, host)
    answers = background.results()
    node["kubernetes"]["api"] = {url: answers[f"api {url}"] for url in params["api_urls"]}
    node["kubernetes"]["endpoint_addresses"] = answers.get("endpoint", [])
    node["kubernetes"]["busy"] = busy
    asked = {"etcd": answers.get("etcd"), "arp": answers.get("arp"), "vrrp": answers.get("vrrp", [])}
    node["etcd_sync_ms"] = answers.get("disk")
    return {**node, **asked, "running": running(answers) if running else None}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        host_queries.check_options(module.params)
        node = collect(Host(), module.params)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    module.exit_json(changed=False, node=node)


if __name__ == "__main__":
    main()
