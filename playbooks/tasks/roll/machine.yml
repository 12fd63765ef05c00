---
# Changes one machine while it is out of service. One that an interrupted run has already changed only returns to service.
#   roll_change   the task file that changes the machine
# The variables of ../service/leave.yml and return.yml apply. Here, one plan serves both.
- name: roll | machine | Plan the maintenance
  ansible.builtin.import_tasks: ../service/maintenance.yml

- name: roll | machine | Take the machine out of service
  ansible.builtin.import_tasks: ../service/leave_steps.yml
  when: __inputs.changes

- name: roll | machine | Change the machine
  ansible.builtin.include_tasks: "../{{ roll_change }}.yml"
  when: __inputs.changes

- name: roll | machine | Return the machine to service
  ansible.builtin.import_tasks: ../service/return_steps.yml
