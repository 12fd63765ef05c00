---
- name: service | before_drain | Run the operation's tasks before the drain
  ansible.builtin.include_tasks: "../{{ service_before_drain }}.yml"
