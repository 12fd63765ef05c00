---
- name: cluster | api_host | Read the facts of the control plane nodes
  quorum.kubeadm.node_info:
  delegate_to: "{{ __member }}"
  loop: "{{ [] if __api_route.reached else __cluster.control_planes }}"
  loop_control:
    loop_var: __member
  register: __api_host_facts
  run_once: true
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - without it, run_once ends the play if the host is unreachable
  failed_when: false # one host is enough, and the playbook's plan reports the others

- name: cluster | api_host | Choose a control plane node that responds
  quorum.kubeadm.step:
    name: api_host
    args:
      control_planes: "{{ __cluster.control_planes }}"
      facts: "{{ __api_host_facts.results | default([]) }}"
  register: __api_host
  run_once: true

# By default only the hosts of this play, because add_host makes any other host part of ansible_play_hosts_all.
- name: cluster | api_host | Tell the hosts
  ansible.builtin.add_host:
    name: "{{ __member }}"
    kube_api_reached_from: "{{ __api_host.host }}"
  loop: "{{ api_route_hosts | default(ansible_play_hosts_all) }}"
  loop_control:
    loop_var: __member
  changed_when: false # changes only the in-memory inventory
  run_once: true
