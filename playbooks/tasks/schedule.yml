---
# Puts the hosts of a plan in their groups, and gives each its inputs as __inputs. Changes only the in-memory inventory.
# A play runs on its hosts in the order in which they joined the group.
#   schedule_members   optional: the `members` of a plan that is not registered as __plan
- name: schedule | Group the hosts by the plan
  ansible.builtin.add_host:
    name: "{{ __member.name }}"
    groups: "{{ __member.groups }}"
    # An imported playbook must not erase the inputs of the one that imports it.
    __inputs: "{{ __member.inputs | default(omit, true) }}"
  loop: "{{ schedule_members | default(__plan.members) }}"
  loop_control:
    loop_var: __member
    label: "{{ __member.name }}: {{ __member.groups | join(', ') }}"
  changed_when: false # changes only the in-memory inventory
  run_once: true
