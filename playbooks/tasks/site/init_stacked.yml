---
- name: site | init_stacked | Start the cluster
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: init
    rolespec_validate: false
  vars:
    kube_control_plane_restores: "{{ site_restores | default('') is truthy }}"
