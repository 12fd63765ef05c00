---
- name: move | record_start | Record the start
  quorum.kubeadm.move_host:
    state: started
    addresses: "{{ __move.plan.new }}"
