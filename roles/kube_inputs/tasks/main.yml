---
# Importing this role loads the shared variables and validates them. A specification cannot require one of two variables.
- name: Inputs | Require a way to reach the API servers
  quorum.kubeadm.step:
    name: message
    args:
      what: The inventory sets neither kube_vip nor kube_local_proxy
      next: [Choose a topology in docs/topologies.md]
  when: kube_vip is falsy and not kube_local_proxy | bool
