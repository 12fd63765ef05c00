---
# Reads the installed add-ons and evaluates their gates once. Changes nothing. Registers __addon_gates.
#   gates_nodes   optional: the nodes to drain. Nothing is read if all of them are dead
- name: addons | check_gates | Check the installed add-ons
  quorum.kubeadm.addon_gate:
    kubeconfig: "{{ __kube_api_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
    state: checked
    nodes: "{{ gates_nodes | default(omit) }}"
    wait_seconds: "{{ lookup('quorum.kubeadm.option', 'addon_gate_seconds') }}"
    skip: "{{ lookup('quorum.kubeadm.option', 'addon_gates_skip') | quorum.kubeadm.as_list }}"
  register: __addon_gates
  delegate_to: "{{ kube_api_via }}"
  run_once: true
