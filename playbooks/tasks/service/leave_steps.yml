---
# The steps of leave.yml, in their order. Each is a file in this directory, and maintenance.yml has selected those that apply.
# Ansible runs no rescue for an unreachable host. With ignore_unreachable, the play's any_errors_fatal turns it into a failure.
- name: service | leave_steps | Take the machine out of service, or put it back
  ignore_unreachable: true
  block:
    - name: service | leave_steps | Run the steps that apply
      ansible.builtin.include_tasks: "{{ __service_leave_step }}.yml"
      loop: "{{ __service_leave_order | select('in', __service.steps) }}"
      loop_control:
        loop_var: __service_leave_step
        extended: true # hosts with different steps then share no include, which would change their order
      vars:
        __service_leave_order:
          - addon_gates
          - silence
          - before_tasks # the user's
          - undo_drain # of an interrupted run, in HAProxy
          - first_checks
          - await_proxies
          - before_drain # the operation's
          - drain # before HAProxy, so that the API server stays in service if a PodDisruptionBudget blocks it
          - after_drain # the operation's
          - safety_checks # again: a drain can take an hour, during which another machine may have failed
          - release_kubeconfig
          - drain_api_server
          - release_etcd
          - release_vip
          - drained_tasks # the user's
  rescue:
    - name: service | leave_steps | Put the machine back, and stop
      ansible.builtin.include_tasks: abort.yml
      vars:
        service_changes: ["{{ __service_change | default({}) }}"]
        service_rebooted: false
