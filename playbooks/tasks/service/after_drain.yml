---
- name: service | after_drain | Run the operation's tasks after the drain
  ansible.builtin.include_tasks: "../{{ service_after_drain }}.yml"
