---
- name: compare | Check that the kubelet keeps its effective configuration
  quorum.kubeadm.adopt_info:
    kubelet: "{{ __kubelet_settings }}"
