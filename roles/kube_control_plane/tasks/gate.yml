---
- name: gate | Check the components of every other control plane node
  quorum.kubeadm.control_plane_info:
    name: "{{ __kube_control_plane_peer }}"
  loop: "{{ kube_control_plane_peers | quorum.kubeadm.as_list }}"
  loop_control:
    loop_var: __kube_control_plane_peer
  register: __kube_control_plane_peers_seen
  delegate_to: "{{ __kube_control_plane_peer }}"
  # A control plane that cannot be reached counts as one without running components.
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - the safety check below counts a host without a result as down

- name: gate | Read the backends of every load balancer
  quorum.kubeadm.lb_backend:
    state: queried
  loop: >-
    {{ [] if kube_control_plane_backends_up | quorum.kubeadm.as_list else kube_control_plane_balancers | quorum.kubeadm.as_list }}
  loop_control:
    loop_var: __kube_control_plane_balancer
  register: __kube_control_plane_balancers_seen
  delegate_to: "{{ __kube_control_plane_balancer }}"
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - the safety check below counts a host without a result as down

- name: gate | Check whether it is safe to stop this control plane node
  quorum.kubeadm.etcd_gate:
    action: take_down
    name: "{{ inventory_hostname }}"
    control_planes: >-
      {{ [{'name': inventory_hostname}]
         + (__kube_control_plane_peers_seen.results | map(attribute='control_plane', default={}) | select) }}
    backends_up: >-
      {{ __kube_control_plane_served | min
         if kube_control_plane_balancers | quorum.kubeadm.as_list else (kube_control_plane_peers | quorum.kubeadm.as_list | length + 1) }}
    load_balancer: >-
      {{ __kube_control_plane_served | zip(kube_control_plane_balancers | quorum.kubeadm.as_list) | sort | map('last') | first | default('') }}
    endpoints: "{{ kube_control_plane_etcd_urls }}"
    allow_downtime: "{{ kube_control_plane_allow_downtime }}"
    moves_leader: true
    wait_seconds: "{{ kube_control_plane_gate_seconds }}"
  vars:
    __kube_control_plane_served: >-
      {{ kube_control_plane_backends_up | quorum.kubeadm.as_list
         or __kube_control_plane_balancers_seen.results | map(attribute='backends_up', default=0) | list }}
  register: __kube_control_plane_gate
  delegate_to: "{{ kube_control_plane_gate_host }}"
