---
#   inspect_operation   optional: the `operation` of the origin check (roll)
- name: inspect | hosts | Read the host's facts
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_preflight
    rolespec_validate: false

- name: inspect | hosts | Check that this collection manages the hosts
  ansible.builtin.import_tasks: ../cluster/check_origin.yml
  vars:
    origin_operation: "{{ inspect_operation | default('roll') }}"

- name: inspect | hosts | Start the static pods that an interrupted run has stopped
  ansible.builtin.include_tasks: ../cluster/recover_pods.yml
  when: __unfinished.interrupted_restarts is truthy
