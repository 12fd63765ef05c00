---
- name: reboot | request | Reboot
  quorum.kubeadm.machine_step:
    step: reboot
    only_if_needed: "{{ lookup('quorum.kubeadm.option', 'reboot_only_if_needed') }}"
  register: __reboot_requested
