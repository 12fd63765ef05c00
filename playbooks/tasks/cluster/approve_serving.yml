---
# Approves the kubelets' pending requests, and stores the nodes' names for the renewal timer, which approves later ones.
#   serving_expected      optional: the nodes whose kubelet must get a certificate
#   serving_optional      true if a failure must not stop the run
#   serving_stores_names  false to leave the stored names alone
- name: cluster | approve_serving | Approve requests that match the inventory
  quorum.kubeadm.kubelet_serving_csr:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
    nodes: "{{ __cluster.nodes | quorum.kubeadm.serving_names(hostvars) }}"
    others: "{{ 'denied' if lookup('quorum.kubeadm.option', 'serving_deny_others') else 'pending' }}"
    expect: "{{ serving_expected | default([]) }}"
    store_names: "{{ serving_stores_names | default(true) }}"
  register: __serving_approved
  failed_when:
    - not serving_optional | default(false)
    - __serving_approved is failed or __serving_approved.missing | default([]) | length > 0
  delegate_to: "{{ kube_api_via }}"
  run_once: true
