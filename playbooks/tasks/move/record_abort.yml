---
# The record of a move that has not begun would refuse most other playbooks.
- name: move | record_abort | Delete the record
  quorum.kubeadm.move_host:
    state: finished
  when: not __move.plan.resumed
