---
- name: service | start_keepalived | Start keepalived on a machine that does not reboot
  quorum.kubeadm.machine_step:
    step: start_keepalived
  register: __service_step
  when: not service_rebooted | default(false)
