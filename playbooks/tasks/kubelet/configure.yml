---
# Runs the kubelet role with the cluster's KubeletConfiguration, which the inventory may set only for the control planes.
- name: kubelet | configure | Configure the kubelet
  ansible.builtin.import_role:
    name: quorum.kubeadm.kubelet
    rolespec_validate: false
  vars:
    kubelet_cluster_config: >-
      {{ hostvars[__cluster.control_planes[0]].kube_control_plane_kubelet_config
         | default(kube_control_plane_kubelet_config) | default({}) | quorum.kubeadm.as_dict }}
