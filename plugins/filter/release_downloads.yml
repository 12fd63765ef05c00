# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: release_downloads
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.1.0
  short_description: (Internal) List the files to download for a Kubernetes version
  description:
    - Returns the files for hosts with these roles, in the format of M(quorum.kubeadm.release_files).
  positional: arch, roles
  options:
    _input:
      description: Kubernetes version without C(v).
      type: str
      required: true
    arch:
      description: Architecture, V(amd64) or V(arm64).
      type: str
      required: true
    roles:
      description: The host's roles in the cluster.
      type: list
      elements: str
      required: true
    packaged:
      description: Skip files that the Kubernetes packages contain.
      type: bool
      default: false
    base:
      description: Base URL of a mirror, which has the files under their upstream host names and paths.
      type: str
      default: ""
    checksums:
      description: SHA-256 checksums by upstream URL. They take precedence over the collection's table.
      type: dict
      default: {}
    family:
      description: OS family of the hosts, V(Debian) or V(RedHat). V(RedHat) gets the static build of containerd.
      type: str
      default: ""
    containerd:
      description: Version of containerd, unless O(chosen) has one.
      type: str
      default: ""
    chosen:
      description: The versions that replace the pinned ones, by component.
      type: dict
      default: {}

EXAMPLES: |
  - name: Release | Show the result
    ansible.builtin.debug:
      msg: "{{ '1.36.3' | quorum.kubeadm.release_downloads('amd64', ['worker'], packaged=true) }}"

RETURN:
  _value:
    description: Files with path, urls, sha256, component, version, members, install and roles.
    type: list
