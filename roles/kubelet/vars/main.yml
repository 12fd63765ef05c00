---
__kubelet_os: "{{ lookup('ansible.builtin.file', role_path ~ '/vars/' ~ kubelet_os_family ~ '.yml') | from_yaml }}"
__kubelet_cloud_flags: "{{ ['--cloud-provider=external'] if kubelet_cloud_provider == 'external' else [] }}"
__kubelet_flags: "{{ __kubelet_cloud_flags + kubelet_extra_args | quorum.kubeadm.as_list }}"
__kubelet_settings:
  config: "{{ kubelet_config | quorum.kubeadm.as_dict }}"
  # The headers may contain credentials, and these settings are stored in a receipt.
  cluster_config: "{{ kubelet_cluster_config | quorum.kubeadm.as_dict | combine({'staticPodURLHeader': none}) }}"
  cluster_defaults: "{{ kubelet_cluster_defaults | quorum.kubeadm.as_list }}"
  extra_args: "{{ __kubelet_flags }}"
  reserve_resources: "{{ kubelet_reserve_resources }}"
  graceful_shutdown: "{{ kubelet_graceful_shutdown }}"
__kubelet_has_settings: >-
  {{ __kubelet_settings.config is truthy or kubelet_reserve_resources != 'auto' or kubelet_graceful_shutdown != 'auto' }}
