---
- name: restart | control_plane | Restart the static pods whose manifests change
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: restart
    rolespec_validate: false

- name: restart | control_plane | Regenerate the kubelet configuration with kubeadm
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: upgrade
    rolespec_validate: false
