---
- name: restart | Find static pods that change
  quorum.kubeadm.static_pods:
    config: "{{ __kube_control_plane_init_documents }}"
    files: "{{ __kube_control_plane_component_files }}"
    restart: "{{ kube_control_plane_restart_pods }}"
  register: __kube_control_plane_change
  check_mode: true

- name: restart | Prepare etcd to lose this host's member
  ansible.builtin.include_role:
    name: quorum.kubeadm.etcd
    tasks_from: prepare_stop
    rolespec_validate: false
  vars:
    etcd_stop_from: "{{ kube_control_plane_gate_host }}"
    etcd_stop_has_peers: "{{ kube_control_plane_peers | quorum.kubeadm.as_list is truthy }}"
    etcd_member_urls: "{{ kube_control_plane_etcd_urls }}"
    etcd_allow_downtime: "{{ kube_control_plane_allow_downtime }}"
    etcd_wait_seconds: "{{ kube_control_plane_gate_seconds }}"
  when: __kube_control_plane_change.touches_etcd | default(false)

- name: restart | Write the additional static pods and files
  quorum.kubeadm.kubeadm:
    action: files
    config: []
    files_b64: ["{{ __kube_control_plane_components.host_files }}"]
  when: kube_control_plane_host_files | quorum.kubeadm.as_list is truthy

- name: restart | Start the static pods from their new manifests
  quorum.kubeadm.static_pods:
    config: "{{ __kube_control_plane_init_documents }}"
    files: "{{ __kube_control_plane_component_files }}"
    renew_certificates: "{{ kube_control_plane_renew_certificates }}"
    restart: "{{ kube_control_plane_restart_pods }}"
    timeout: "{{ kube_control_plane_pods_timeout }}"
  register: __kube_control_plane_pods
