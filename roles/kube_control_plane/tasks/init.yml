---
- name: init | Write the audit policy and the components' files
  quorum.kubeadm.host_config:
    users: "{{ __kube_control_plane_etcd_users }}"
    directories: "{{ __kube_control_plane_directories + __kube_control_plane_etcd_directories + __kube_control_plane_components.directories }}"
    files: "{{ __kube_control_plane_first_files + __kube_control_plane_component_files }}"

- name: init | Create the key for encryption at rest
  quorum.kubeadm.encryption_config:
    state: present
  when: kube_control_plane_encryption_at_rest | bool

- name: init | Start the first control plane node
  quorum.kubeadm.kubeadm:
    action: init
    config: "{{ __kube_control_plane_first_documents }}"
    files_b64: ["{{ __kube_control_plane_components.host_files }}"]
    timeout: "{{ kube_control_plane_timeout }}"
  register: __kube_control_plane_init
