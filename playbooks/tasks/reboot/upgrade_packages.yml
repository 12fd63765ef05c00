---
# The upgrade may restart HAProxy.
- name: reboot | upgrade_packages | Move the VIP away
  ansible.builtin.import_tasks: ../service/release_vip.yml

- name: reboot | upgrade_packages | Install the updates
  quorum.kubeadm.machine_step:
    step: upgrade_packages
  register: __service_change
