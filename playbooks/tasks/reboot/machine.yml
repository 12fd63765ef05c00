---
# Reboots one machine, or finishes one that an interrupted run has rebooted.
- name: reboot | machine | Reboot the machine
  when: __inputs.reboots
  block:
    - name: reboot | machine | Take the machine out of service
      ansible.builtin.import_tasks: ../service/leave.yml
      vars:
        service_stops: [machine]
        service_evicts: "{{ __inputs.drain == 'drained' }}"
        service_before_drain: reboot/record_start
        service_after_drain: "{{ 'reboot/upgrade_packages' if lookup('quorum.kubeadm.option', 'reboot_upgrade_packages') else '' }}"

    - name: reboot | machine | Reboot
      quorum.kubeadm.machine_step:
        step: reboot
        only_if_needed: "{{ lookup('quorum.kubeadm.option', 'reboot_only_if_needed') }}"
      register: __reboot_requested

- name: reboot | machine | Return the machine to service
  ansible.builtin.import_tasks: ../service/return.yml
  vars:
    # On any other machine, only roll_after_tasks are left to do.
    service_stops: "{{ ['machine'] if __inputs.reboots or __inputs.resumed else [] }}"
    service_rebooted: "{{ __reboot_requested.changed | default(false) }}"
    service_version: "{{ __inputs.version }}"
    service_stable_seconds: "{{ lookup('quorum.kubeadm.option', 'reboot_stable_seconds') }}"
    service_timeout: "{{ lookup('quorum.kubeadm.option', 'reboot_timeout') }}"

- name: reboot | machine | Record that the machine is finished
  quorum.kubeadm.machine_step:
    step: "{{ 'record' if __inputs.selected else 'forget' }}"
    stage: done
    selection: "{{ __plan.plan.selection }}"
  when: __inputs.reboots or __inputs.resumed
