---
- name: repair | machine | Carry out the repairs
  quorum.kubeadm.machine_step:
    step: repair
    repairs: "{{ __inputs.repairs }}"
