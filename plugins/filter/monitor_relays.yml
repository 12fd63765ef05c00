# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: monitor_relays
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.2.0
  short_description: (Internal) Render relays for metrics that are served only on loopback
  description:
    - Returns systemd sockets that forward the metrics of etcd, the controller manager, the scheduler and HAProxy. Only the
      monitors may connect.
  positional: address, readers, haproxy_port
  options:
    _input:
      description: The roles of the host.
      type: list
      elements: str
      required: true
    address:
      description: The host's address in the cluster.
      type: str
      required: true
    readers:
      description: Addresses of the monitors.
      type: list
      elements: str
      required: true
    haproxy_port:
      description: HAProxy's port on loopback.
      type: int
      default: 8405

EXAMPLES: |
  - name: Monitoring | Show the units
    ansible.builtin.debug:
      msg: "{{ (['control_plane', 'etcd'] | quorum.kubeadm.monitor_relays(kube_node_ip, ['192.0.2.11'])).units }}"

RETURN:
  _value:
    description: C(files), C(units) and C(absent), as the options of M(quorum.kubeadm.host_config).
    type: dict
