---
- name: etcd_servers | Point the API server at the etcd members, and wait until it is ready
  quorum.kubeadm.kubeadm:
    action: api_server
    config: "{{ __kube_control_plane_init_documents }}"
    timeout: "{{ kube_control_plane_timeout }}"
