---
# Runs the user's task files while the machine is out of service. Part of leave_steps.yml, whose rescue handles a failure.
- name: service | drained_tasks | Run roll_drained_tasks
  block:
    - name: service | drained_tasks | Include the task file
      ansible.builtin.include_tasks: "{{ __roll_task_file }}"
      loop: "{{ __roll_options.drained_tasks }}"
      loop_control:
        loop_var: __roll_task_file
        extended: true # as in leave_steps.yml
  rescue:
    # A failure also stops the tasks on the other machines of the batch. The result tells abort.yml to keep each of them out.
    - name: service | drained_tasks | Stop because a task failed
      quorum.kubeadm.step:
        name: message
        args:
          what: >-
            roll_drained_tasks did not finish on {{ inventory_hostname }}, so it stays out of service, and no further machine was
            changed. Where: {{ __roll_options.drained_tasks | join(', ') }}.
            Found: {{ 'the task "%s" failed with the error above' % ansible_failed_task.name if ansible_failed_task is defined
                      else 'a machine has failed or become unreachable, with the error above' }}
          next: ["Fix the problem, then ", {rerun: {}}, ". It repeats these tasks on {{ inventory_hostname }}"]
      register: __service_change

# The tasks may have taken an hour, started keepalived, or restarted HAProxy, which forgets a drain.
- name: service | drained_tasks | Repeat the safety check, and withdraw the machine again
  ansible.builtin.include_tasks: "{{ __service_repeated_step }}.yml"
  loop: "{{ __service_repeated_order | select('in', __service.steps + ['safety_checks']) }}"
  loop_control:
    loop_var: __service_repeated_step
    extended: true # as in leave_steps.yml
  vars:
    __service_repeated_order:
      - undo_drain # so that the check counts this API server, as it did before. HAProxy sends it requests only if it is ready
      - safety_checks
      - release_kubeconfig # its new control plane may have failed since
      - drain_api_server
      - release_etcd
      - release_vip
