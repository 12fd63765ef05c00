---
# Processes one machine for reboot or maintain, or finishes one that an interrupted run has rebooted.
# The playbook sets service_stable_seconds and service_timeout.
- name: reboot | machine | Change the machine while it is out of service
  ansible.builtin.import_tasks: ../roll/machine.yml
  vars:
    roll_change: reboot/request
    # On any other machine, only roll_after_tasks are left to do.
    service_stops: "{{ ['machine'] if __inputs.changes or __inputs.resumed else [] }}"
    service_evicts: "{{ __inputs.evicts }}"
    service_before_drain: reboot/record_start
    service_on_abort: reboot/record_abort
    service_rebooted: "{{ __inputs.changes and __reboot_requested.changed | default(false) }}"
    service_version: "{{ __inputs.version }}"

- name: reboot | machine | Record that the machine is finished
  quorum.kubeadm.machine_step:
    step: "{{ 'record' if __inputs.selected else 'forget' }}"
    stage: done
    selection: "{{ __plan.plan.selection }}"
    tasks: "{{ __inputs.tasks }}"
    kind: "{{ __plan.plan.kind }}"
  when: __inputs.changes or __inputs.resumed
