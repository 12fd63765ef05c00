---
- name: service | await_kubelet | Restart the kubelet if it is outdated, and wait until the node is stable
  ansible.builtin.import_role:
    name: quorum.kubeadm.kubelet
    tasks_from: settle
    rolespec_validate: false
  vars:
    kubelet_settle_version: "{{ service_version | default(kube_version | quorum.kubeadm.as_version) }}"
