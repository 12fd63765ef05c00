---
- name: restart_node | Configure the container runtime
  ansible.builtin.import_role:
    name: quorum.kubeadm.containerd
    rolespec_validate: false

- name: restart_node | Restart the container runtime
  ansible.builtin.systemd_service:
    name: containerd.service
    state: restarted
  when: restart_containerd | default(false) | bool

- name: restart_node | Configure the kubelet's service
  ansible.builtin.import_tasks: configure_kubelet.yml

- name: restart_node | Restart the changed services while the node is out of service
  ansible.builtin.meta: flush_handlers

- name: restart_node | Apply the cluster's settings to the node
  ansible.builtin.include_tasks: restart_{{ __roll.role }}.yml
