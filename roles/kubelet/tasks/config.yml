---
- name: config | Write the drop-in files of the KubeletConfiguration
  quorum.kubeadm.host_config:
    # The receipt tells these files from manual changes.
    receipt: {name: kubelet_drop_ins}
    kubelet_config: "{{ __kubelet_settings }}"
  when: kubelet_drop_ins | quorum.kubeadm.as_list is truthy or __kubelet_has_settings
