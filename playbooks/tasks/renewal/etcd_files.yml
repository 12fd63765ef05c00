---
- name: renewal | etcd_files | Load the cluster's inputs
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube
    tasks_from: inputs
    rolespec_validate: false

- name: renewal | etcd_files | Renew the files without a restart
  ansible.builtin.import_role:
    name: quorum.kubeadm.etcd
    tasks_from: renew
    rolespec_validate: false
  vars:
    etcd_renew_stages: "{{ renew_etcd_stages | default(['files']) }}"
    etcd_renew_within_days: "{{ lookup('quorum.kubeadm.option', 'renew_within_days') }}"
    etcd_renew_valid_days: "{{ lookup('quorum.kubeadm.option', 'renew_valid_days') }}"
    etcd_renew_all: "{{ lookup('quorum.kubeadm.option', 'renew_all') }}"
