---
- name: Load balancer | Configure and start HAProxy and keepalived
  quorum.kubeadm.host_config:
    receipt: {name: kube_lb, known: "{{ kube_receipts }}"}
    packages: "{{ __kube_lb_packages }}"
    selinux_booleans: "{{ __kube_lb_os.kube_lb_selinux_booleans }}"
    directories: "{{ __kube_lb_haproxy.directories + (__kube_lb_keepalived.directories if kube_lb_serves_vip | bool else []) }}"
    files: "{{ __kube_lb_haproxy.files + (__kube_lb_keepalived.files if kube_lb_serves_vip | bool else []) }}"
    units: >-
      {{ [] if kube_lb_staged | bool
         else __kube_lb_haproxy.units + (__kube_lb_keepalived.units if kube_lb_serves_vip | bool else []) }}
  register: __kube_lb_config
  notify:
    - Reload HAProxy
    - Reload keepalived

- name: Load balancer | Reload now, before anything relies on it
  ansible.builtin.meta: flush_handlers
