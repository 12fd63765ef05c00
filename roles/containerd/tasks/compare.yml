---
- name: compare | Check that containerd keeps its effective configuration
  quorum.kubeadm.adopt_info:
    containerd:
      files: "{{ __containerd_files | items2dict(key_name='path', value_name='content') }}"
      pulls: "{{ kube_source != 'bundle' }}"
