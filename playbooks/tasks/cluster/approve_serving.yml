---
- name: cluster | approve_serving | Approve requests that match the inventory
  quorum.kubeadm.kubelet_serving_csr:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
    nodes: "{{ __cluster.nodes | quorum.kubeadm.serving_names(hostvars) }}"
    others: "{{ 'denied' if lookup('quorum.kubeadm.option', 'serving_deny_others') else 'pending' }}"
    expect: "{{ serving_expected | default([]) }}"
  register: __serving_approved
  failed_when: __serving_approved is failed or __serving_approved.missing | default([]) | length > 0
  delegate_to: "{{ kube_api_via }}"
  run_once: true
