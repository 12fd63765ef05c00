---
galaxy_info:
  author: quorum.kubeadm contributors
  description: (Internal) Monitors the cluster from outside with Prometheus and Alertmanager, and exposes each host's metrics
  license: GPL-3.0-or-later
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions: [bookworm, trixie]
    - name: Ubuntu
      versions: [noble, resolute]
dependencies:
  - role: quorum.kubeadm.kube
