---
# Prepares the restart of this host's etcd member, stacked or external.
- name: ca_rotation | etcd | Transfer leadership to another member
  quorum.kubeadm.etcd_maintenance:
    action: move_leader
    away_from: "{{ inventory_hostname }}"
    endpoints: "{{ __cluster.etcd_urls }}"
  when: __cluster.etcd_urls | length > 1

- name: ca_rotation | etcd | Check that a restart is safe
  quorum.kubeadm.etcd_gate:
    action: restart
    name: "{{ inventory_hostname }}"
    endpoints: "{{ __cluster.etcd_urls }}"
    allow_downtime: "{{ lookup('quorum.kubeadm.option', 'allow_downtime') }}"
    wait_seconds: 60
