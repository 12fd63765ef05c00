---
# Stops the run if the roles would change a setting that the plan has not printed. Changes nothing.
- name: adopt | compare | Compare the configuration of containerd
  ansible.builtin.include_role:
    name: quorum.kubeadm.containerd
    tasks_from: compare
    rolespec_validate: false

- name: adopt | compare | Compare the configuration of the kubelet
  ansible.builtin.include_role:
    name: quorum.kubeadm.kubelet
    tasks_from: compare
    rolespec_validate: false
  vars:
    kubelet_cluster_config: "{{ kube_control_plane_kubelet_config | default({}) | quorum.kubeadm.as_dict }}"
