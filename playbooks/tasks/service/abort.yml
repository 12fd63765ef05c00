---
# The rescue of leave.yml and return.yml. Returns to service what this run took out, unless the machine is unhealthy or half
# changed, and then fails with the original error.
#   service_changes      the results of the tasks that have changed the machine, or waited for it. If one has failed without
#                        returning `intact`, the machine is half changed
#   service_incomplete   true if it is half changed in any case
#   service_expects      the version of a healthy kubelet, if the operation has changed it
#   service_daemon_set_seconds   how long its DaemonSet pods may take to become Ready (60)
#   service_on_abort     a task file, relative to tasks/, that undoes service_before_drain once the machine is back in service
- name: service | abort | Decide what returns to service
  quorum.kubeadm.step:
    name: abort_plan
    args:
      drain: "{{ __service_drain | default(omit) }}"
      backend: "{{ __kube_lb_drain | default(omit) }}"
      vip: "{{ __service_vip | default(omit) }}"
      changes: "{{ service_changes }}"
      rebooting: "{{ service_rebooted | default(false) }}"
      incomplete: "{{ service_incomplete | default(false) }}"
  register: __service_abort

- name: service | abort | Undo each step, even if another one fails
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - the report lists these failures, and the original error ends the run
  block:
    - name: service | abort | Start keepalived
      quorum.kubeadm.machine_step:
        step: start_keepalived
        vip_url: "{{ __cluster.vip_url if __service_abort.plan.is_half_changed else omit }}"
      register: __service_keepalived
      when: __service_abort.plan.starts_keepalived

    - name: service | abort | Re-enable the API server in HAProxy
      ansible.builtin.include_tasks: undo_drain.yml
      when: __service_abort.plan.enables_api_server

    - name: service | abort | Check that the node is healthy
      quorum.kubeadm.machine_wait:
        state: healthy
        rebooting: "{{ __service_abort.plan.has_rebooted }}"
        # A load balancer or a monitor on the same machine does not matter to its pods.
        roles: "{{ __service.roles | intersect(['control_plane', 'worker']) }}"
        node: "{{ inventory_hostname }}"
        version: "{{ service_expects | default(__kube_preflight_node.node.kubernetes.kubelet_version) }}"
        stable_seconds: 5
        timeout: "{{ service_timeout if __service_abort.plan.has_rebooted else 120 }}"
      register: __service_health
      when: __service_abort.plan.uncordons

    - name: service | abort | Wait for the DaemonSet pods, and uncordon
      quorum.kubeadm.kube_drain:
        kubeconfig: "{{ __kube_api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
        node: "{{ inventory_hostname }}"
        state: uncordoned
        daemon_set_seconds: "{{ service_daemon_set_seconds | default(60) }}"
        rebooted: "{{ __service_abort.plan.has_rebooted }}"
      register: __service_uncordon
      delegate_to: "{{ kube_api_via }}"
      when: __service_abort.plan.uncordons and __service_health is succeeded and __service_health is reachable

    - name: service | abort | Report whether the machine is in service
      quorum.kubeadm.step:
        name: abort_report
        args:
          plan: "{{ __service_abort.plan }}"
          keepalived: "{{ __service_keepalived }}"
          backends: "{{ [__service_backends, __service_enabled] if __service_abort.plan.enables_api_server else [] }}"
          health: "{{ __service_health }}"
          uncordon: "{{ __service_uncordon }}"
      register: __service_aborted

    - name: service | abort | Undo the operation's tasks before the drain
      ansible.builtin.include_tasks: "../{{ service_on_abort }}.yml"
      when: service_on_abort is defined and __service_aborted.is_in_service and not __service_abort.plan.is_half_changed

    - name: service | abort | Expire the silence
      ansible.builtin.include_tasks: silence_end.yml
      when: __cluster.monitors is truthy and not __service_abort.plan.is_half_changed

- name: service | abort | Stop the run
  quorum.kubeadm.step:
    name: abort_error
    args:
      failure: "{{ ansible_failed_result if ansible_failed_result is defined else omit }}"
      task: "{{ ansible_failed_task.name | default(omit) }}"
      results: "{{ service_changes + __results }}"
  vars:
    __results:
      - "{{ __service_step | default({}) }}"
      - "{{ __kube_control_plane_gate | default({}) }}"
      - "{{ __etcd_moved | default({}) }}"
      - "{{ __etcd_gate | default({}) }}"
      - "{{ __service_drain | default({}) }}"
      - "{{ __kube_lb_drain | default({}) }}"
      - "{{ __kube_lb_restore | default({}) }}"
      - "{{ __service_vip | default({}) }}"
      - "{{ __service_enabled | default({}) }}"
