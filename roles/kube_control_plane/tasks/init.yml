---
- name: init | Write the audit policy
  quorum.kubeadm.host_config:
    users: "{{ __kube_control_plane_etcd_users }}"
    directories: "{{ __kube_control_plane_directories + __kube_control_plane_etcd_directories }}"
    files: "{{ __kube_control_plane_files }}"

- name: init | Create the key for encryption at rest
  quorum.kubeadm.encryption_config:
    state: present
  when: kube_control_plane_encryption_at_rest | bool

- name: init | Start the first control plane
  quorum.kubeadm.kubeadm:
    action: init
    config: "{{ __kube_control_plane_init_documents }}"
    timeout: "{{ kube_control_plane_timeout }}"
  register: __kube_control_plane_init
