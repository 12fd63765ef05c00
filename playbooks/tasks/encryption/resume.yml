---
# Starts an API server that an interrupted run has stopped, and re-enables its HAProxy backends.
- name: encryption | resume | Find an API server that an interrupted run has stopped
  quorum.kubeadm.static_pods_hold:
    state: queried
  register: __rotate_pods
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - without it, an unreachable host ends the play
  failed_when: false # the plan reports this with everything else

- name: encryption | resume | Lock the host of the only API server
  quorum.kubeadm.run_lock:
    state: host_locked
  when: __cluster.control_planes | length == 1 and __rotate_pods.held | default([]) == ['kube-apiserver']

- name: encryption | resume | Restart the stopped API server with its current keys
  quorum.kubeadm.static_pods_hold:
    state: started
    components: [kube-apiserver]
  when: __rotate_pods.held | default([]) == ['kube-apiserver']

- name: encryption | resume | Read the state of the load balancers
  quorum.kubeadm.lb_backend:
    state: queried
  loop: "{{ __cluster.load_balancers }}"
  loop_control:
    loop_var: __rotate_balancer
  register: __rotate_balancers
  delegate_to: "{{ __rotate_balancer }}"
  run_once: true
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - without it, an unreachable host ends the play

- name: encryption | resume | Re-enable HAProxy backends that an interrupted run drained
  quorum.kubeadm.lb_backend:
    state: ready
    server: "{{ inventory_hostname }}"
    wait_seconds: 60
  loop: "{{ __rotate_balancers.results }}"
  loop_control:
    loop_var: __rotate_balancer_state
    label: "{{ __rotate_balancer_state.__rotate_balancer }}"
  delegate_to: "{{ __rotate_balancer_state.__rotate_balancer }}"
  when: __rotate_balancer_state.servers[inventory_hostname].admin | default('') == 'drain'
