---
# Like hosts.yml, for a play with any_errors_fatal whose operation needs every host.
#   inspect_operation   the `operation` of the origin check
- name: inspect | required_hosts | Read the host's facts
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_preflight
    rolespec_validate: false
  ignore_errors: true # noqa: ignore-errors - without it, an unreachable host ends the play before it is reported

- name: inspect | required_hosts | Check that this collection manages the hosts
  ansible.builtin.import_tasks: ../cluster/check_origin.yml
  vars:
    origin_operation: "{{ inspect_operation }}"

- name: inspect | required_hosts | Stop if a host does not respond
  quorum.kubeadm.step:
    name: message
    args:
      what: "{{ inventory_hostname }} does not respond: {{ __kube_preflight_node.msg | default('no reason given') }}"
      next:
        - "Make it reachable, then "
        - rerun: {}
        - ". If it is lost, remove it and take it out of the inventory until this operation is finished"
  when: __kube_preflight_node.node is not defined
