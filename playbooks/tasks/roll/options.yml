---
# Validates the pool and task file options of each host, for the plan. Changes nothing.
#   roll_default_batch   optional: the batch size of a host whose pool has no entry in roll_batches
- name: roll | options | Read the pools and task files
  quorum.kubeadm.step:
    name: roll_options
    args:
      pools: "{{ lookup('quorum.kubeadm.option', 'roll_pools', default=omit) }}"
      only: "{{ lookup('quorum.kubeadm.option', 'roll_only', default=omit) }}"
      batches: "{{ lookup('quorum.kubeadm.option', 'roll_batches', default=omit) }}"
      batch: "{{ roll_default_batch | default(omit) }}"
      before_tasks: "{{ lookup('quorum.kubeadm.option', 'roll_before_tasks', default=omit) }}"
      drained_tasks: "{{ lookup('quorum.kubeadm.option', 'roll_drained_tasks', default=omit) }}"
      after_tasks: "{{ lookup('quorum.kubeadm.option', 'roll_after_tasks', default=omit) }}"
  register: __roll_options
  any_errors_fatal: true

# Ansible loads the files, so an unknown module or keyword stops the run here. It skips all of their tasks.
- name: roll | options | Parse the task files
  any_errors_fatal: true
  block:
    - name: roll | options | Load the task file without running it
      ansible.builtin.include_tasks:
        file: "{{ __roll_task_file }}"
        apply:
          tags: [never]
          when: false # for tasks whose own tags override `never`
      loop: "{{ __roll_options.before_tasks + __roll_options.drained_tasks + __roll_options.after_tasks }}"
      loop_control:
        loop_var: __roll_task_file

- name: roll | options | Check whether an earlier run left roll_after_tasks incomplete
  quorum.kubeadm.host_config:
    absent: ["{{ __roll_options.pending_file }}"]
  register: __roll_pending
  check_mode: true
  changed_when: false # a dry run
  when: __roll_options.after_tasks is truthy
  ignore_unreachable: true
  ignore_errors: true # noqa: ignore-errors - the plan reports an unreachable host with everything else
