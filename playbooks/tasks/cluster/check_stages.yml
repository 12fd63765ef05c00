---
# Stops if a later stage would refuse the run. Changes nothing.
#   later_stages            the hosts to check, by stage
#   later_stages_planned    true if the plan of site has checked the monitoring of the play's hosts
#   later_stages_replaced   an etcd member that replace_node removes before the joins
- name: cluster | check_stages | Read the facts of monitors outside the play
  quorum.kubeadm.node_info:
  # Unlike ansible_play_hosts, the batch does not include hosts that add_host has touched.
  loop: "{{ later_stages.monitoring | default([]) | reject('in', ansible_play_batch) | list }}"
  loop_control:
    loop_var: __monitor
  delegate_to: "{{ __monitor }}"
  register: __stage_monitors
  run_once: true
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - without it, run_once ends the play if the host is unreachable
  failed_when: false # a monitor that does not respond blocks no other stage

- name: cluster | check_stages | Stop if a later stage would refuse
  quorum.kubeadm.step:
    name: stage_check
    args:
      stages: "{{ later_stages }}"
      monitors: "{{ __stage_monitors.results | default([]) }}"
      replaced: "{{ later_stages_replaced | default(omit) }}"
      after_plan: "{{ later_stages_planned | default(false) }}"
  register: __stage_check
  run_once: true

- name: cluster | check_stages | Check the custom rules with each monitor's promtool
  quorum.kubeadm.host_config:
    files: "{{ __monitor.paths | quorum.kubeadm.monitor_rule_files }}"
    create_parents: true
  loop: "{{ __stage_check.rule_files | default([]) }}"
  loop_control:
    loop_var: __monitor
    label: "{{ __monitor.name }}"
  delegate_to: "{{ __monitor.name }}"
  run_once: true
  check_mode: true
  diff: false
  changed_when: false # only validates
