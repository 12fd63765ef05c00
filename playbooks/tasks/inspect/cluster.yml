---
#   inspect_gates   optional: false if no add-on can delay the operation
- name: inspect | cluster | Read the API
  ansible.builtin.import_tasks: api.yml

- name: inspect | cluster | Decide what else to read
  quorum.kubeadm.step:
    name: inspection_scope
  register: __inspection
  run_once: true

- name: inspect | cluster | Find an etcd host that responds
  ansible.builtin.include_tasks: ../cluster/responding_host.yml
  vars:
    responding_candidates: "{{ __cluster.etcd_hosts }}"
  when: __inspection.etcd_host_is_unknown
  run_once: true

- name: inspect | cluster | Read the state of etcd
  quorum.kubeadm.etcd_info:
    endpoints: "{{ __cluster.etcd_urls }}"
  register: __inspected_etcd
  # Ansible resolves delegate_to even if the task is skipped.
  delegate_to: >-
    {{ __responding.host if __inspection.etcd_host_is_unknown | default(false) else __inspection.etcd_host | default('localhost', true) }}
  when: __inspection.etcd_host is truthy
  run_once: true
  # A healthy member can miss a single timeout, so the query is retried.
  until: __inspected_etcd.etcd.members | default([]) | rejectattr('healthy') | length == 0
  retries: 3
  delay: 2
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - the plan reports this with everything else

- name: inspect | cluster | Check the installed add-ons
  ansible.builtin.import_tasks: ../addons/check_gates.yml
  when: __inspected_api.cluster is defined and inspect_gates | default(true)
