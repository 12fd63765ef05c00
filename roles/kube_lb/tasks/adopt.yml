---
- name: adopt | Prepare HAProxy's unit
  ansible.builtin.import_tasks: directories.yml

- name: adopt | Switch HAProxy and keepalived, or switch them back
  quorum.kubeadm.adopt_balancer:
    state: "{{ kube_lb_adopt_state }}"
    files: "{{ __kube_lb_haproxy.files + __kube_lb_keepalived.files }}"
