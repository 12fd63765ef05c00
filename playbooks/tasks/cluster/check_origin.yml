---
# Stops if another tool has set up the cluster or one of these hosts, or if an operation is unfinished. Needs the facts from
# kube_preflight.
#   origin_operation, origin_leaving   the `operation` and `leaving` options of stage_check
- name: cluster | check_origin | Check for unfinished operations
  ansible.builtin.import_tasks: check_unfinished.yml
  vars:
    unfinished_leaving: "{{ origin_leaving | default([]) }}"

- name: cluster | check_origin | Stop if another tool has set up a host
  quorum.kubeadm.step:
    name: stage_check
    args:
      stages:
        origin: "{{ ansible_play_hosts_all }}"
      operation: "{{ origin_operation }}"
      leaving: "{{ origin_leaving | default(omit) }}"
  run_once: true
