---
# Prints the manual changes that the run will discard. Changes nothing.
#   manual_operation   upgrade, restart, replace or etcd_servers
#   manual_nodes       the nodes whose files the run rewrites
- name: diff | manual_changes | Read the nodes' files
  ansible.builtin.import_tasks: read_drift.yml
  when: inventory_hostname in manual_nodes and __kube_preflight_node.node.kubernetes.kubelet_conf | default(none) is truthy

- name: diff | manual_changes | Print the manual changes that this run discards
  quorum.kubeadm.step:
    name: drift_plan
    args:
      operation: "{{ manual_operation }}"
      nodes: "{{ manual_nodes }}"
      control_planes: "{{ __cluster.control_planes }}"
  run_once: true
