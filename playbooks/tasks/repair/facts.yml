---
- name: repair | facts | Read the host's health
  quorum.kubeadm.node_info:
    health: true
  register: __kube_verify_node
  when: __kube_preflight_node.node is defined
  ignore_unreachable: true
