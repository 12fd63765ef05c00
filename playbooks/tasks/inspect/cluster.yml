---
#   inspect_versions         optional: true to also read CoreDNS, kube-proxy and the deprecated APIs in use
#   inspect_unmanaged_pods   optional: true to also list the pods without a controller
- name: inspect | cluster | Read the state of the cluster
  quorum.kubeadm.cluster_info:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
    webhooks: true
    upgrade: "{{ inspect_versions | default(false) }}"
    unmanaged_pods: "{{ inspect_unmanaged_pods | default(omit) }}"
  register: __inspected_api
  delegate_to: "{{ kube_api_via }}"
  run_once: true
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - without it, run_once ends the play if the host is unreachable
  failed_when: false # the plan reports this with everything else

- name: inspect | cluster | Decide what else to read
  quorum.kubeadm.step:
    name: inspection_scope
  register: __inspection
  run_once: true

- name: inspect | cluster | Read the state of etcd
  quorum.kubeadm.etcd_info:
    endpoints: "{{ __cluster.etcd_urls }}"
  register: __inspected_etcd
  # Ansible resolves delegate_to even if the task is skipped.
  delegate_to: "{{ __inspection.etcd_host | default('localhost', true) }}"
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
  when: __inspected_api.cluster is defined
