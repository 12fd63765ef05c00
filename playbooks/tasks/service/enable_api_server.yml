---
- name: service | enable_api_server | Re-enable the API server in HAProxy
  ansible.builtin.include_role:
    name: quorum.kubeadm.kube_lb
    tasks_from: restore
    apply:
      delegate_to: "{{ __service_balancer }}"
    rolespec_validate: false
  vars:
    kube_lb_server: "{{ inventory_hostname }}"
  loop: "{{ __service.restore_on }}"
  loop_control:
    loop_var: __service_balancer
