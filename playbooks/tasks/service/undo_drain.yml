---
# Re-enables this host's API server wherever an interrupted run left it drained, because the safety check counts those in service.
#   service_undo_servers   the control planes (this host)
#   service_undo_seconds   how long to wait until HAProxy finds it healthy (0)
- name: service | undo_drain | Read HAProxy's backends
  quorum.kubeadm.lb_backend:
    state: queried
  loop: "{{ __cluster.load_balancers | sort }}"
  loop_control:
    loop_var: __service_balancer
  register: __service_backends
  delegate_to: "{{ __service_balancer }}"
  run_once: true
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - the safety check reports a load balancer that is down

- name: service | undo_drain | Re-enable the API server
  quorum.kubeadm.lb_backend:
    state: ready
    server: "{{ __service_backend[1] }}"
    wait_seconds: "{{ service_undo_seconds | default(0) }}"
  loop: "{{ __service_backends.results | product(service_undo_servers | default([inventory_hostname])) }}"
  loop_control:
    loop_var: __service_backend
    label: "{{ __service_backend[1] }} on {{ __service_backend[0].__service_balancer }}"
  register: __service_enabled
  delegate_to: "{{ __service_backend[0].__service_balancer }}"
  when: __service_backend[0].servers[__service_backend[1]].admin | default('') == 'drain'
