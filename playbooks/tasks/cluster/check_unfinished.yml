---
# Stops if an unfinished operation does not permit this playbook. Needs the facts from kube_preflight, and calls no host.
#   unfinished_targets, unfinished_leaving   the `targets` and `leaving` options of unfinished_check
- name: cluster | check_unfinished | Stop if another operation is unfinished
  quorum.kubeadm.step:
    name: unfinished_check
    args:
      targets: "{{ unfinished_targets | default([]) }}"
      leaving: "{{ unfinished_leaving | default([]) | quorum.kubeadm.as_list }}"
  register: __unfinished
  run_once: true
