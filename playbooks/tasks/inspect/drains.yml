---
#   inspect_drained   the nodes to try. They must have joined the cluster
- name: inspect | drains | Check which pods can be evicted
  quorum.kubeadm.kube_drain:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
    state: checked
    nodes: "{{ inspect_drained }}"
    policy: "{{ lookup('quorum.kubeadm.option', 'drain_policy') }}"
    drain_seconds: "{{ lookup('quorum.kubeadm.option', 'drain_seconds') }}"
    drain_wait_seconds: "{{ lookup('quorum.kubeadm.option', 'drain_wait_seconds') }}"
    unmanaged: "{{ lookup('quorum.kubeadm.option', 'drain_unmanaged') }}"
    variable_prefix: drain_
  register: __inspected_drains
  delegate_to: "{{ kube_api_via }}"
  when: inspect_drained is truthy
  run_once: true
