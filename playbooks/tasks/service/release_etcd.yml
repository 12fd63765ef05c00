---
- name: service | release_etcd | Prepare etcd to lose the member
  ansible.builtin.include_role:
    name: quorum.kubeadm.etcd
    tasks_from: prepare_stop
    rolespec_validate: false
  vars:
    etcd_stop_member: "{{ service_etcd_member | default(inventory_hostname) }}"
    etcd_member_urls: "{{ service_etcd_urls | default(__cluster.etcd_urls) }}"
    etcd_allow_downtime: "{{ __service.allow_downtime }}"
    etcd_wait_seconds: 60
