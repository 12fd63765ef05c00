---
# Stops unless the cluster can do without the parts that maintenance.yml has selected. Changes nothing.
#   service_backends_read   optional: a current reading of HAProxy from undo_drain.yml
- name: service | safety_checks | Run the checks that apply
  ansible.builtin.include_tasks: "{{ __service_check }}.yml"
  loop: "{{ __service_check_order | select('in', __service.checks) }}"
  loop_control:
    loop_var: __service_check
    extended: true # as in leave_steps.yml
  vars:
    __service_check_order:
      - find_etcd_host
      - check_control_plane
      - check_last_api_server # instead, for a control plane that leaves the cluster
      - check_etcd
      - check_vip
