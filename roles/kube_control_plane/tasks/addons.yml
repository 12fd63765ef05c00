---
- name: addons | Upgrade CoreDNS and kube-proxy
  quorum.kubeadm.kubeadm:
    action: upgrade_addons
    config: "{{ __kube_control_plane_upgrade_documents }}"
