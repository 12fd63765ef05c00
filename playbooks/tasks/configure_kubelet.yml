---
# Runs the kubelet role with the cluster's KubeletConfiguration, which the inventory may set only for the control planes.
#   configure_kubelet_from   optional: the role's entry point
- name: configure_kubelet | Configure the kubelet
  ansible.builtin.import_role:
    name: quorum.kubeadm.kubelet
    tasks_from: "{{ configure_kubelet_from | default('main') }}"
    rolespec_validate: false
  vars:
    kubelet_cluster_config: >-
      {{ hostvars[__cluster.control_planes[0]].kube_control_plane_kubelet_config
         | default(kube_control_plane_kubelet_config) | default({}) }}
