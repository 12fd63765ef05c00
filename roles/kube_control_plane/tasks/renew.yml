---
- name: renew | Copy the certificates that an external etcd signs
  ansible.builtin.include_tasks: etcd_client.yml
  vars:
    kube_control_plane_etcd_host: "{{ kube_control_plane_renew_from }}"
  when: "'files' in kube_control_plane_renew_stages and __kube_control_plane_renewal_plan.carried | length > 0"

- name: renew | Prepare etcd to lose this host's member
  ansible.builtin.include_role:
    name: quorum.kubeadm.etcd
    tasks_from: prepare_stop
    rolespec_validate: false
  vars:
    etcd_stop_from: "{{ kube_control_plane_gate_host }}"
    etcd_stop_has_peers: "{{ kube_control_plane_peers | quorum.kubeadm.as_list is truthy }}"
    # If no API server works, there is nothing to protect.
    etcd_stop_enforced: "{{ kube_control_plane_renew_gated }}"
    etcd_member_urls: "{{ kube_control_plane_etcd_urls }}"
    etcd_allow_downtime: "{{ kube_control_plane_allow_downtime }}"
    etcd_wait_seconds: "{{ kube_control_plane_gate_seconds }}"
  when: __kube_control_plane_renew_touches_etcd

- name: renew | Renew, restart, and compare the served certificates
  quorum.kubeadm.certificate_renewal:
    roles: "{{ __kube_control_plane_renew_roles }}"
    address: "{{ kube_node_address }}"
    api_port: "{{ kube_api_bind_port }}"
    config: "{{ __kube_control_plane_init_documents }}"
    within_days: "{{ kube_control_plane_renew_within_days }}"
    valid_days: "{{ kube_control_plane_renew_valid_days }}"
    renew_all: "{{ kube_control_plane_renew_all }}"
    stages: "{{ kube_control_plane_renew_stages }}"
    timeout: "{{ kube_control_plane_pods_timeout }}"
  register: __kube_control_plane_renewed
