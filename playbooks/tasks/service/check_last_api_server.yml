---
# The quorum that must remain after a removal is checked when the member is removed.
- name: service | check_last_api_server | Probe the control plane nodes that stay
  quorum.kubeadm.control_plane_info:
    name: "{{ __service_peer }}"
  loop: "{{ __service.other_control_planes }}"
  loop_control:
    loop_var: __service_peer
  register: __service_staying
  delegate_to: "{{ __service_peer }}"
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - the check below counts a host without a result as down

- name: service | check_last_api_server | Stop if none of their API servers responds
  quorum.kubeadm.step:
    name: last_api_server_check
    args:
      others: "{{ __service_staying.results | map(attribute='control_plane', default={}) }}"
