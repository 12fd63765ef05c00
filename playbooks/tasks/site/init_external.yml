---
- name: site | init_external | Install the certificates for etcd
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: etcd_client
    rolespec_validate: false

- name: site | init_external | Start the cluster
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: init
    rolespec_validate: false
  vars:
    kube_control_plane_restores: "{{ site_restores | default('') is truthy }}"
