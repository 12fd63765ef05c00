---
galaxy_info:
  author: quorum.kubeadm contributors
  description: (Internal) Creates, joins, upgrades and repairs control plane nodes
  license: GPL-3.0-or-later
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions: [bookworm, trixie]
dependencies:
  - role: quorum.kubeadm.kube
