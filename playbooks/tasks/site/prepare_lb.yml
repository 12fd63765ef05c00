---
- name: site | prepare_lb | Install the load balancer
  ansible.builtin.import_role:
    name: quorum.kubeadm.kube_lb
    tasks_from: install
    rolespec_validate: false
  vars:
    kube_lb_serves_vip: "{{ inventory_hostname in __cluster.load_balancers }}"
