---
# A machine that an earlier run took out of service keeps its record, because this run has not undone that run's steps.
- name: reboot | record_abort | Record that the machine is back in service
  quorum.kubeadm.machine_step:
    step: abort
  when: not __inputs.resumed
