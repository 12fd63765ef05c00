---
- name: service | drain | Cordon and drain
  quorum.kubeadm.kube_drain:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
    node: "{{ inventory_hostname }}"
    state: "{{ 'drained' if service_evicts | default(true) else 'cordoned' }}"
    policy: "{{ lookup('quorum.kubeadm.option', 'drain_policy') }}"
    drain_seconds: "{{ lookup('quorum.kubeadm.option', 'drain_seconds') }}"
    drain_wait_seconds: "{{ lookup('quorum.kubeadm.option', 'drain_wait_seconds') }}"
    unmanaged: "{{ lookup('quorum.kubeadm.option', 'drain_unmanaged') }}"
    record_daemon_sets: true
    variable_prefix: drain_
  register: __service_drain
  delegate_to: "{{ kube_api_via }}"
