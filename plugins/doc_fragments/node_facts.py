# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options that node_info shares with its two smaller variants."""

from __future__ import annotations


class ModuleDocFragment:
    DOCUMENTATION = r"""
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
  containerd_root:
    description: The directory to measure for V(/var/lib/containerd). By default, the one in containerd's configuration.
    type: str
    default: ""
  resolv_confs:
    description: Further files to read name servers from.
    type: list
    elements: str
    default: []
  api_urls:
    description:
      - API servers whose C(/readyz) is requested, like V(https://10.0.0.1:6443), or with another path.
      - Unless the list is empty, the kubelet's server, the host's local proxy and HAProxy's backends are added.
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
"""

    PLAN = r"""
options:
  receipts:
    description: Check the receipts of earlier calls, see the option O(quorum.kubeadm.host_config#module:receipt).
    type: bool
    default: false
  settled:
    description:
      - Name of a receipt. If O(receipts) shows that it is valid, O(arp_probe) and O(vrrp_listen_seconds) are ignored,
        because an unchanged load balancer needs no new check of the network segment.
    type: str
    default: ""
  desired:
    description:
      - Name of the variable with a control plane node's desired settings, which are returned with the running ones.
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
"""

    HEALTH = r"""
options:
  health:
    description: Also probe the host's daemons, and read the errors in their logs. See C(health) in the result.
    type: bool
    default: false
  certificates:
    description: Also read the host's certificates, as M(quorum.kubeadm.certificate_info) does with these options.
    type: dict
    version_added: 0.5.0
    suboptions:
      roles:
        description: The host's roles.
        type: list
        elements: str
        required: true
      name:
        description: Name of the host.
        type: str
        required: true
      address:
        description: Address of the host.
        type: str
        default: ""
      api_names:
        description: Additional names and addresses that the API server certificate must include.
        type: list
        elements: str
        default: []
      api_port:
        description: Port of the host's own API server.
        type: int
        default: 6443
"""
