---
# Registers as __responding.host one of these hosts that responds, whether or not it is in the play. Changes nothing.
#   responding_candidates   the hosts to try, in this order
- name: cluster | responding_host | Try the hosts until one responds
  quorum.kubeadm.node_info:
  delegate_to: "{{ __member }}"
  loop: "{{ responding_candidates }}"
  loop_control:
    loop_var: __member
    break_when: __responding_facts.node is defined
  register: __responding_facts
  run_once: true
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - without it, run_once ends the play if the host is unreachable
  failed_when: false # one host is enough

- name: cluster | responding_host | Choose the host
  quorum.kubeadm.step:
    name: responding_host
    args:
      hosts: "{{ responding_candidates }}"
      facts: "{{ __responding_facts.results }}"
  register: __responding
  run_once: true
