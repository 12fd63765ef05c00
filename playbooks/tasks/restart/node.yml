---
- name: restart | node | Configure the container runtime
  ansible.builtin.import_role:
    name: quorum.kubeadm.containerd
    rolespec_validate: false

- name: restart | node | Restart the container runtime
  ansible.builtin.systemd_service:
    name: containerd.service
    state: restarted
  when: lookup('quorum.kubeadm.option', 'restart_containerd')

- name: restart | node | Configure the kubelet's service
  ansible.builtin.import_tasks: ../kubelet/configure.yml

- name: restart | node | Restart the changed services while the node is out of service
  ansible.builtin.meta: flush_handlers

- name: restart | node | Apply the cluster's settings to the node
  ansible.builtin.include_tasks: "{{ __inputs.role }}.yml"
