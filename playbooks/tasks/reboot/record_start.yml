---
- name: reboot | record_start | Record the start
  quorum.kubeadm.machine_step:
    step: record
    stage: started
    selection: "{{ __plan.plan.selection }}"
    tasks: "{{ __inputs.tasks }}"
    kind: "{{ __plan.plan.kind }}"
  register: __service_step
