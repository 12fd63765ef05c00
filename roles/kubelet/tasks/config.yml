---
- name: config | Stop here unless the node has its own settings, or had them before
  ansible.builtin.meta: end_role
  when: kubelet_drop_ins | quorum.kubeadm.as_list is falsy and not __kubelet_has_settings

- name: config | Write the drop-in files of the KubeletConfiguration
  quorum.kubeadm.host_config:
    # The receipt tells these files from manual changes.
    receipt: {name: kubelet_drop_ins}
    kubelet_config: "{{ __kubelet_settings }}"
