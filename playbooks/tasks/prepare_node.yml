---
- name: prepare_node | Install the binaries
  ansible.builtin.import_tasks: install_binaries.yml

- name: prepare_node | Configure the container runtime
  ansible.builtin.import_role:
    name: quorum.kubeadm.containerd
    rolespec_validate: false

- name: prepare_node | Configure the kubelet
  ansible.builtin.import_role:
    name: quorum.kubeadm.kubelet
    rolespec_validate: false
