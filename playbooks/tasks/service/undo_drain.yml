---
# Re-enables this host's API server wherever an interrupted run left it drained, because the safety check counts those in service.
#   service_undo_server    the control plane, if it is not this host
#   service_undo_seconds   how long to wait until HAProxy finds it healthy (0)
- name: service | undo_drain | Read HAProxy's backends
  quorum.kubeadm.lb_backend:
    state: queried
  loop: "{{ __cluster.load_balancers }}"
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
    server: "{{ service_undo_server | default(inventory_hostname) }}"
    wait_seconds: "{{ service_undo_seconds | default(0) }}"
  loop: "{{ __service_backends.results }}"
  loop_control:
    loop_var: __service_backend
    label: "{{ __service_backend.__service_balancer }}"
  register: __service_enabled
  delegate_to: "{{ __service_backend.__service_balancer }}"
  when: __service_backend.servers[service_undo_server | default(inventory_hostname)].admin | default('') == 'drain'
