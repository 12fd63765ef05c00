---
- name: drain | Send no new connections to the API server
  quorum.kubeadm.lb_backend:
    state: drained
    server: "{{ kube_lb_server }}"
    wait_seconds: "{{ kube_lb_drain_seconds }}"
    close_sessions: "{{ kube_lb_close_sessions }}"
  register: __kube_lb_drain
