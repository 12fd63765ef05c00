---
#   kube_bundle_programs   the binaries to install
- name: upgrade | kubelet | Install the binaries
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_bundle
    tasks_from: install_programs
    rolespec_validate: false

# kubeadm has just applied the cluster's KubeletConfiguration, and the node's drop-in files must match it.
- name: upgrade | kubelet | Update the node's KubeletConfiguration
  ansible.builtin.import_tasks: ../kubelet/drop_ins.yml
  vars:
    kubelet_drop_ins: "{{ __kube_preflight_node.node.kubernetes.kubelet.drop_ins | default([]) }}"
