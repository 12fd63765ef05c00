---
- name: service | addon_gates | Wait for the add-ons
  ansible.builtin.import_tasks: ../addons/gates.yml
