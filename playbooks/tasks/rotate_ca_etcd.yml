---
# Prepares the restart of this host's etcd member, stacked or external.
- name: rotate_ca_etcd | Transfer leadership to another member
  quorum.kubeadm.etcd_maintenance:
    action: move_leader
    away_from: "{{ inventory_hostname }}"
    endpoints: "{{ __cluster.etcd_urls }}"
  when: __cluster.etcd_urls | length > 1

- name: rotate_ca_etcd | Check that a restart is safe
  quorum.kubeadm.etcd_gate:
    action: restart
    name: "{{ inventory_hostname }}"
    endpoints: "{{ __cluster.etcd_urls }}"
    allow_downtime: "{{ rotate_allow_downtime | default(false) }}"
    wait_seconds: 60
