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
  - The action plugin sends M(quorum.kubeadm.node_health_info) or M(quorum.kubeadm.node_plan_info) instead if it has all
    the options in use, because these are smaller.
options:
  upgrade:
    description: Also return the facts that an upgrade needs. See C(upgrade) in the result.
    type: bool
    default: false
  variables:
    description:
      - Maps options of this module to the names of the variables that hold their values. An entry overrides the option
        of the same name.
      - Several names give one list with all their values. For suboptions, use a mapping with a name for each.
      - V(NAME.KEY) is the text at that key of a mapping, or empty if either is missing.
      - Among several names, V(NAME?) is skipped if the variable is not set.
      - With many hosts, this is faster on the Ansible host than a template for each option.
    type: dict
extends_documentation_fragment:
  - quorum.kubeadm.attributes
  - quorum.kubeadm.node_facts
  - quorum.kubeadm.node_facts.plan
  - quorum.kubeadm.node_facts.health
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
      C(haproxy) (C(local_port), C(serves_vip), C(vip), C(vip_port), C(backends) and C(ca_pem) of this collection's
      configuration, or null), C(foreign_vips) (of a running keepalived that this collection has not configured),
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
      C(endpoint_addresses) (what a control plane node resolves the endpoint's name to),
      C(node_name) by its kubelet's certificate, C(etcd_start) (C(without_data), whether the member then V(refuses),
      V(bootstraps) or V(rejoins), C(has_log), and C(pending_flags) of its manifest; null without a member),
      C(node_ip) and C(node_ip_overridden) of the kubelet, C(kubelet_edits) (manual changes to its service's files),
      C(etcd_initial), V(new) or V(existing) while the first start of an external etcd's member is unfinished).
    - C(receipts) (the digest and inputs of every receipt that is still valid).
    - C(firewall) (C(chains) with the rules that decide on connections to the host and through it, C(client), the
      address that Ansible comes from), null if nothing is closed.
    - C(etcd) (C(etcd) as M(quorum.kubeadm.etcd_info) returns it, or C(error)), null without O(etcd).
    - C(etcd_sync_ms), the 90th percentile of C(fdatasync), null unless O(etcd_disk) has measured it.
    - C(running), what runs on a control plane node and what its cluster has stored, and C(desired), see O(desired).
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
certificates:
  description: As M(quorum.kubeadm.certificate_info) returns them.
  returned: with O(certificates)
  type: list
  elements: dict
  version_added: 0.5.0
"""

from dataclasses import replace
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils import fast_imports  # noqa: F401 - side effect  # pylint: disable=unused-import
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.node_result import NodeResult
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.node_facts import health, plan
from ansible_collections.quorum.kubeadm.plugins.module_utils.node_facts.collect import read_node
from ansible_collections.quorum.kubeadm.plugins.module_utils.node_facts.options import (
    COMMON_OPTIONS,
    HEALTH_OPTIONS,
    PLAN_OPTIONS,
)

SPEC: dict[str, Any] = {
    **COMMON_OPTIONS,
    **PLAN_OPTIONS,
    **HEALTH_OPTIONS,
    "upgrade": {"type": "bool", "default": False},
    # The action plugin has replaced it by the variables' values.
    "variables": {"type": "dict"},
}


def upgrade_facts(host: Host, node: NodeResult) -> dict[str, Any]:
    from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.host import read_upgrade  # noqa: PLC0415 - only upgrades need it

    return read_upgrade(host, node["units"]["kubelet"]["main_pid"], node["kubernetes"]["kubelet_version"])


READERS = replace(
    plan.READERS,
    health=health.READERS.health,
    certificates=health.READERS.certificates,
    upgrade=upgrade_facts,
)


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        result = read_node(module.params, READERS)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    module.exit_json(**result)


if __name__ == "__main__":
    main()
