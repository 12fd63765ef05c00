---
- name: restart | Find static pods that change
  quorum.kubeadm.static_pods:
    config: "{{ __kube_control_plane_init_documents }}"
    files: "{{ __kube_control_plane_component_files }}"
    restart: "{{ kube_control_plane_restart_pods }}"
  register: __kube_control_plane_change
  check_mode: true

- name: restart | Transfer etcd leadership to another member
  quorum.kubeadm.etcd_maintenance:
    action: move_leader
    away_from: "{{ inventory_hostname }}"
    endpoints: "{{ kube_control_plane_etcd_urls }}"
  delegate_to: "{{ kube_control_plane_gate_host }}"
  when: (__kube_control_plane_change.touches_etcd | default(false)) and kube_control_plane_peers | quorum.kubeadm.as_list | length > 0

- name: restart | Check whether it is safe to restart this host's etcd member
  quorum.kubeadm.etcd_gate:
    action: restart
    name: "{{ inventory_hostname }}"
    endpoints: "{{ kube_control_plane_etcd_urls }}"
    allow_downtime: "{{ kube_control_plane_allow_downtime }}"
    wait_seconds: "{{ kube_control_plane_gate_seconds }}"
  delegate_to: "{{ kube_control_plane_gate_host }}"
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
