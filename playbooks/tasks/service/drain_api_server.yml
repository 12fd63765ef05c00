---
- name: service | drain_api_server | Drain the API server in HAProxy
  ansible.builtin.include_role:
    name: quorum.kubeadm.kube_lb
    tasks_from: drain
    apply:
      delegate_to: "{{ __service_balancer }}"
    rolespec_validate: false
  vars:
    kube_lb_server: "{{ inventory_hostname }}"
    # A removal does not stop the API server before its etcd member, so requests on open connections would hang.
    kube_lb_close_sessions: "{{ inventory_hostname in __cluster.leaving }}"
  loop: "{{ __service.drain_on }}"
  loop_control:
    loop_var: __service_balancer
