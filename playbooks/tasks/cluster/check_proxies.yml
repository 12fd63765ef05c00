---
# Stops if the run would stop the last API server that a node's local proxy knows. Changes nothing. plan_roll makes the same check.
# Every other playbook that stops an API server includes this before its first change, if the cluster has local proxies.
#   proxies_stopping      the hosts whose API server stops
#   proxies_permanently   optional: true if they do not return
#   proxies_exempt        optional: nodes that leave, or whose proxy the run updates first
#   proxies_have_facts    optional: false unless the hosts of this play have registered their facts
- name: cluster | check_proxies | Read the API
  ansible.builtin.import_tasks: ../inspect/api.yml

- name: cluster | check_proxies | Find the proxies that the play has not read
  quorum.kubeadm.step:
    name: proxy_scope
    args:
      exempt: &exempt "{{ proxies_exempt | default(omit) }}"
      has_facts: &has_facts "{{ proxies_have_facts | default(omit) }}"
  register: __proxy_scope
  run_once: true

- name: cluster | check_proxies | Read them
  quorum.kubeadm.node_info:
  loop: "{{ __proxy_scope.reads[inventory_hostname] | default([]) }}"
  loop_control:
    loop_var: __proxy_node
  delegate_to: "{{ __proxy_node }}"
  register: __inspected_proxies
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - without it, an unreachable node ends the play
  failed_when: false # the check reports a node that it needs and cannot read

- name: cluster | check_proxies | Stop if a node would lose the API
  quorum.kubeadm.step:
    name: proxy_check
    args:
      stopping: "{{ proxies_stopping }}"
      permanently: "{{ proxies_permanently | default(omit) }}"
      exempt: *exempt
      has_facts: *has_facts
  run_once: true
  any_errors_fatal: true
