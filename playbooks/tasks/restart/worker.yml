---
- name: restart | worker | Regenerate the kubelet configuration with kubeadm
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_worker
    tasks_from: upgrade
    rolespec_validate: false
