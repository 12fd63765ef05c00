---
galaxy_info:
  author: quorum.kubeadm contributors
  description: (Internal) Validates the inputs and the hosts before anything changes
  license: GPL-3.0-or-later
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions: [bookworm, trixie]
    - name: Ubuntu
      versions: [jammy, noble, resolute]
    - name: EL
      versions: ["9", "10"]
dependencies:
  - role: quorum.kubeadm.kube
