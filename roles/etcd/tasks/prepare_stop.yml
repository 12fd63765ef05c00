---
- name: prepare_stop | Transfer etcd leadership to another member
  quorum.kubeadm.etcd_maintenance:
    action: move_leader
    away_from: "{{ etcd_stop_member }}"
    endpoints: "{{ etcd_member_urls }}"
  register: __etcd_moved
  delegate_to: "{{ etcd_stop_from | default(omit, true) }}"
  when: etcd_stop_has_peers | bool and etcd_stop_enforced | bool

- name: prepare_stop | Check that etcd is ready to lose the member
  quorum.kubeadm.etcd_gate:
    action: restart
    name: "{{ etcd_stop_member }}"
    endpoints: "{{ etcd_member_urls }}"
    allow_downtime: "{{ etcd_allow_downtime }}"
    wait_seconds: "{{ 0 if ansible_check_mode else etcd_wait_seconds }}"
  register: __etcd_gate
  delegate_to: "{{ etcd_stop_from | default(omit, true) }}"
  # In check mode leadership was not transferred, so the safety check refuses.
  failed_when: __etcd_gate is failed and etcd_stop_enforced | bool and not (ansible_check_mode and __etcd_moved is changed)
