---
# Tests whether packets get from one machine to another. Changes nothing. The caller's step reads the results.
#   ports_probes         the probes of each host that sends any
#   ports_trust_answers  false if another device may have a target's address
- name: cluster | probe_ports | Send the probes
  quorum.kubeadm.port_probe:
    send: "{{ ports_probes[inventory_hostname] }}"
    trust_answers: "{{ ports_trust_answers | default(omit) }}"
    repeat_seconds: &seconds "{{ 30 + ansible_play_hosts | length }}"
  vars:
    __time_results: true
  register: __ports_sent
  when: inventory_hostname in ports_probes
  ignore_unreachable: true
  failed_when: false # the caller names the hosts that were not tested

- name: cluster | probe_ports | Collect the unanswered probes
  quorum.kubeadm.step:
    name: port_listeners
    args:
      senders: "{{ ports_probes | list }}"
      repeat_seconds: *seconds
  register: __ports_expected
  run_once: true

- name: cluster | probe_ports | Check whether they arrive
  quorum.kubeadm.port_probe:
    expect: "{{ __ports_expected.by_target[inventory_hostname] }}"
  register: __ports_captured
  when: inventory_hostname in __ports_expected.by_target
  ignore_unreachable: true
  failed_when: false # the caller names the hosts that were not tested
