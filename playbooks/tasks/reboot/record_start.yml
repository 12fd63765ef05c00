---
- name: reboot | record_start | Record the start
  quorum.kubeadm.machine_step:
    step: record
    stage: started
    selection: "{{ __plan.plan.selection }}"
  register: __service_step
