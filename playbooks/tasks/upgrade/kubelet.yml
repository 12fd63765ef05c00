---
- name: upgrade | kubelet | Record the kubeadm upgrade
  quorum.kubeadm.step:
    name: upgrade_record
    args:
      event: step
      path: "{{ __upgrade_record.path }}"
      node: "{{ inventory_hostname }}"
      step: kubeadm upgrade

- name: upgrade | kubelet | Install kubelet and kubectl
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_bundle
    tasks_from: install_programs
    rolespec_validate: false
  vars:
    kube_bundle_programs: [kubelet, kubectl]

# kubeadm has just applied the cluster's KubeletConfiguration, and the node's drop-in files must match it.
- name: upgrade | kubelet | Update the node's KubeletConfiguration
  ansible.builtin.import_tasks: ../kubelet/drop_ins.yml
  vars:
    kubelet_drop_ins: "{{ __kube_preflight_node.node.kubernetes.kubelet.drop_ins | default([]) }}"
