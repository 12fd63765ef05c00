---
- name: service | before_uncordon | Run the operation's tasks before the uncordon
  ansible.builtin.include_tasks: "../{{ service_before_uncordon }}.yml"
