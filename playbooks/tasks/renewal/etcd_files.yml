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
    etcd_renew_within_days: "{{ renew_within_days | default(90) }}"
    etcd_renew_valid_days: "{{ renew_valid_days | default(0) }}"
    etcd_renew_all: "{{ renew_all | default(false) }}"
