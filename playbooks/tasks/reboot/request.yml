---
- name: reboot | request | Reboot, or put the machine back
  when: __plan.plan.kind != 'maintain'
  block:
    - name: reboot | request | Reboot
      quorum.kubeadm.machine_step:
        step: reboot
        only_if_needed: "{{ lookup('quorum.kubeadm.option', 'reboot_only_if_needed') }}"
      register: __reboot_requested
  rescue:
    - name: reboot | request | Put the machine back, and stop
      ansible.builtin.include_tasks: ../service/abort.yml
      vars:
        service_changes: ["{{ __reboot_requested }}"]
