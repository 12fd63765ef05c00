---
# Takes one control plane out of service, installs the keys in kube_control_plane_keys, and returns it to service.
#   __encryption_step   optional: a step of enable_encryption to take instead
- name: encryption | node | Take the control plane node out of service
  ansible.builtin.import_tasks: ../service/leave.yml
  vars:
    service_stops: [api_server]

- name: encryption | node | Restart the API server with the new keys
  ansible.builtin.include_role:
    name: quorum.kubeadm.kube_control_plane
    tasks_from: encryption_key
    rolespec_validate: false
  when: __encryption_step is not defined

- name: encryption | node | Restart the API server to enable encryption
  ansible.builtin.include_tasks: restart.yml
  when: __encryption_step is defined

- name: encryption | node | Return the control plane node to service
  ansible.builtin.import_tasks: ../service/return.yml
  vars:
    service_stops: [api_server]
