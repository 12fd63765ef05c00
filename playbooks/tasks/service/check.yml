---
# Stops if leave.yml would refuse now. For a playbook's plan. Changes nothing.
#   service_stops, service_etcd_urls   as for leave.yml
- name: service | check | Plan the maintenance
  ansible.builtin.import_tasks: maintenance.yml

- name: service | check | Check that it is safe to stop the machine
  ansible.builtin.import_tasks: safety_checks.yml
