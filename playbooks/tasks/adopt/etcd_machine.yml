---
# Gives a dedicated etcd machine the software and host settings of site. Its member keeps running.
- name: adopt | etcd_machine | Copy the software
  ansible.builtin.import_tasks: ../software/fetch.yml

- name: adopt | etcd_machine | Prepare the host
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_host
    rolespec_validate: false
  vars:
    kube_host_os_family: "{{ __kube_preflight_node.node.os.family }}"
    kube_host_installed_packages: "{{ __kube_preflight_node.node.installed_packages }}"

- name: adopt | etcd_machine | Install the binaries
  ansible.builtin.import_tasks: ../software/install_binaries.yml

- name: adopt | etcd_machine | Create the user whose group may read the member's keys
  quorum.kubeadm.host_config:
    users: [etcd]
