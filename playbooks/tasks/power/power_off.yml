---
- name: power | power_off | Power off the machine
  quorum.kubeadm.machine_step:
    step: power_off

- name: power | power_off | Wait until the machine has stopped
  quorum.kubeadm.machine_wait:
    state: stopped
    timeout: "{{ lookup('quorum.kubeadm.option', 'shutdown_timeout') }}"
