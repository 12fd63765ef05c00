---
- name: service | check_vip | Read the state of the other load balancers
  quorum.kubeadm.machine_info:
    roles: [load_balancer]
  loop: "{{ __service.vip_peers }}"
  loop_control:
    loop_var: __service_peer
  register: __service_peers
  delegate_to: "{{ __service_peer }}"
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - the check below counts a host without a result as down

- name: service | check_vip | Stop if none of them can serve the VIP
  quorum.kubeadm.machine_step:
    step: check_peers
    peers: "{{ __service_peers.results | map(attribute='machine', default={}) }}"
  register: __service_step
