---
# The part of configure.yml that writes the node's KubeletConfiguration.
- name: kubelet | drop_ins | Write the drop-in files
  ansible.builtin.import_role:
    name: quorum.kubeadm.kubelet
    tasks_from: config
    rolespec_validate: false
  vars:
    kubelet_cluster_config: >-
      {{ hostvars[__cluster.control_planes[0]].kube_control_plane_kubelet_config
         | default(kube_control_plane_kubelet_config) | default({}) | quorum.kubeadm.as_dict }}
