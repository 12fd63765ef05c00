# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: monitor_files
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.2.0
  short_description: (Internal) Render the Prometheus files for a monitor
  description:
    - Returns its configuration, targets, rules and dashboards, as O(quorum.kubeadm.host_config#module:files).
  positional: monitor, directory, settings
  options:
    _input:
      description: C(targets) from the result of the step C(monitoring_plan).
      type: dict
      required: true
    monitor:
      description: The host on which this Prometheus runs.
      type: str
      required: true
    directory:
      description: Directory for the files.
      type: str
      required: true
    settings:
      description:
        - C(name) of the cluster, C(vip), C(local_proxies), C(api_port), C(bind_port),
          C(kubelets_verified), C(http2_option), C(extra_metrics), C(rule_files), and in C(thanos)
          the Thanos components to scrape.
      type: dict
      required: true

EXAMPLES: |
  - name: Monitoring | Write the files
    quorum.kubeadm.host_config:
      files: "{{ hosts | quorum.kubeadm.monitor_files(inventory_hostname, '/etc/prometheus', {'name': 'prod', 'vip': kube_vip}) }}"

RETURN:
  _value:
    description: C(path) and C(content) of each file.
    type: list
    elements: dict
