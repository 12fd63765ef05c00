---
# Stop if a later stage would refuse the run. Changes nothing.
#   later_stages            host names by stage, as the filter stage_refusal takes them
#   later_stages_replaced   an etcd member that replace_node removes before the joins
- name: check_stages | Read the facts of monitors outside the play
  quorum.kubeadm.node_info:
  loop: "{{ later_stages.monitoring | default([]) | reject('in', ansible_play_hosts_all) | list }}"
  loop_control:
    loop_var: __monitor
  delegate_to: "{{ __monitor }}"
  register: __stage_monitors
  run_once: true
  ignore_unreachable: true
  failed_when: false # a monitor that does not respond blocks no other stage

- name: check_stages | Stop if a later stage would refuse
  ansible.builtin.assert:
    that: __refusal | length == 0
    fail_msg: "{{ __refusal }}"
    quiet: true
  vars:
    __results: "{{ __stage_monitors.results | default([]) }}"
    __refusal: >-
      {{ later_stages | quorum.kubeadm.stage_refusal(
           hostvars, api_via=kube_api_via, facts=dict(__results | map(attribute='__monitor') | zip(__results)),
           plan=(__kube_preflight_plan | default({})).plan | default({}), replaced=later_stages_replaced | default('')) }}
  run_once: true
