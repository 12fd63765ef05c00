---
- name: service | check_etcd | Check that it is safe to stop the etcd member
  quorum.kubeadm.etcd_gate:
    action: restart
    name: "{{ service_etcd_member | default(inventory_hostname) }}"
    endpoints: "{{ service_etcd_urls | default(__cluster.etcd_urls) }}"
    allow_downtime: "{{ __service.allow_downtime }}"
    moves_leader: true
    wait_seconds: "{{ kube_control_plane_gate_seconds | default(60) }}"
  register: __service_step
