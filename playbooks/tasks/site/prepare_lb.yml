---
- name: site | prepare_lb | Install the load balancer
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_lb
    tasks_from: install
    rolespec_validate: false
