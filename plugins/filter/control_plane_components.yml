# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: control_plane_components
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.3.0
  short_description: (Internal) Derive the files and volumes of the control plane components
  description:
    - Validates the settings, and fails with a message that does not quote any file.
  positional: running
  options:
    _input:
      description:
        - The role variables C(files), C(volumes), C(audit_policy), C(authentication), C(authorization), C(admission) and
          C(pod_security), without their prefix. C(kube_version) selects the API version of the authentication file.
      type: dict
      required: true
    running:
      description: The files of a running control plane node, in base64 by path. They override those from the inventory.
      type: dict

EXAMPLES: |
  - name: Control plane | Write the files
    quorum.kubeadm.host_config:
      directories: "{{ (settings | quorum.kubeadm.control_plane_components).directories }}"
      files: "{{ (settings | quorum.kubeadm.control_plane_components).files }}"

RETURN:
  _value:
    description:
      - C(files), which may be secret, and C(directories) for M(quorum.kubeadm.host_config).
      - C(volumes) by component and C(file_flags) of the API server, for P(quorum.kubeadm.init_documents#filter).
      - C(host_files), which may be secret, for C(files_b64) of M(quorum.kubeadm.kubeadm).
    type: dict
