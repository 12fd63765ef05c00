---
# The same check as check_unfinished.yml, for a playbook that has no other use for the hosts' facts.
- name: cluster | read_unfinished | Read the host's facts
  quorum.kubeadm.node_info:
  register: __kube_preflight_node
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - without it, an unreachable host ends the play
  failed_when: false # the playbook's plan reports hosts that cannot be read

- name: cluster | read_unfinished | Check the records
  ansible.builtin.import_tasks: check_unfinished.yml
