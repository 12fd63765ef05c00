---
- name: power | groups | Give each host its groups and inputs
  ansible.builtin.add_host:
    name: "{{ __member.name }}"
    groups: "{{ __member.groups }}"
    __power_inputs: "{{ __member.inputs }}"
  loop: "{{ __power.members }}"
  loop_control:
    loop_var: __member
    label: "{{ __member.name }}"
  changed_when: false # changes only the in-memory inventory
  run_once: true
