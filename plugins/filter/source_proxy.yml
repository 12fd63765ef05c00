# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: source_proxy
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.2.0
  short_description: (Internal) Prepare an HTTP proxy for modules and for the services of a node
  description:
    - Computes which hosts are reached without the proxy, so that the cluster's own traffic does not go through it.
  positional: given
  options:
    _input:
      description: The proxy's URL, as in C(kube_source_proxy). Empty for none.
      type: str
      required: true
    given:
      description:
        - C(hosts) and C(networks) of the cluster, C(domain) of its Services, C(urls) of mirrors, C(registry_mirrors) as in
          the role P(quorum.kubeadm.containerd#role), and C(own), additional hosts that are reached without the proxy.
        - Mirrors are reached without it if they have a private address, or a name that only a private DNS has.
      type: dict
      required: true

EXAMPLES: |
  - name: Proxy | Write the services' environment
    quorum.kubeadm.host_config:
      files: "{{ (kube_source_proxy | quorum.kubeadm.source_proxy({'hosts': [kube_vip]})).files }}"

RETURN:
  _value:
    description:
      - C(option) for modules that download, such as M(quorum.kubeadm.release_files).
      - C(files) and C(absent) for M(quorum.kubeadm.host_config).
    type: dict
