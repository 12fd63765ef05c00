---
- name: recover | Stop the service
  quorum.kubeadm.host_config:
    units: [{name: etcd.service, state: stopped}]
  when: etcd_recover_service | bool

- name: recover | Restore next to the old data
  quorum.kubeadm.etcd_restore:
    state: prepared
    name: "{{ inventory_hostname }}"
    peer_url: "{{ __etcd_peer_url }}"
    snapshot: "{{ etcd_recover_snapshot }}"
    token: "{{ etcd_recover_token }}"
  register: __etcd_restored

- name: recover | Activate the restored data
  quorum.kubeadm.etcd_restore:
    state: activated

- name: recover | Start the service
  quorum.kubeadm.host_config:
    units: [{name: etcd.service, enabled: true, state: started}]
    timeout: "{{ __etcd_start_seconds }}"
  when: etcd_recover_service | bool
