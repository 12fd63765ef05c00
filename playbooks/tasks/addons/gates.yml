---
# Waits before the nodes of this batch are drained, if check_gates.yml found add-ons with gates.
#   gates_leaving   optional: the nodes that this run removes
#   gates_resume    false if nodes that an interrupted run left cordoned must not be uncordoned to open a gate
- name: addons | gates | Wait until the add-ons allow a drain
  quorum.kubeadm.addon_gate:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
    nodes: "{{ ansible_play_batch }}"
    wait_seconds: "{{ lookup('quorum.kubeadm.option', 'addon_gate_seconds') }}"
    skip: "{{ lookup('quorum.kubeadm.option', 'addon_gates_skip') | quorum.kubeadm.as_list }}"
    leaving: "{{ gates_leaving | default(omit) }}"
    resume: "{{ gates_resume | default(true) }}"
  when: __addon_gates.gated | default([]) is truthy
  delegate_to: "{{ kube_api_via }}"
  run_once: true
