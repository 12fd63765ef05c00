---
# The new manifest has all of the inventory's flags and volumes, so it needs their files.
- name: etcd_servers | Write the components' files
  quorum.kubeadm.host_config:
    directories: "{{ __kube_control_plane_components.directories }}"
    files: "{{ __kube_control_plane_component_files | selectattr('path', 'search', '/kube-apiserver/') }}"
  when: __kube_control_plane_component_files is truthy

- name: etcd_servers | Point the API server at the etcd members, and wait until it is ready
  quorum.kubeadm.kubeadm:
    action: api_server
    config: "{{ __kube_control_plane_init_documents }}"
    timeout: "{{ kube_control_plane_timeout }}"
