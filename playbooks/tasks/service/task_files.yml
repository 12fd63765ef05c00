---
#   __roll_stage   before_tasks or after_tasks
- name: service | task_files | Run the task files
  block:
    - name: service | task_files | Include the task file
      ansible.builtin.include_tasks: "{{ __roll_task_file }}"
      loop: "{{ __roll_options[__roll_stage] }}"
      loop_control:
        loop_var: __roll_task_file
        extended: true # as in leave_steps.yml
  rescue:
    # abort.yml does this after roll_before_tasks.
    - name: service | task_files | Expire the silence, because the machine is in service
      ansible.builtin.include_tasks: silence_end.yml
      when: __roll_stage == 'after_tasks' and __cluster.monitors is truthy

    - name: service | task_files | Stop because a task failed
      quorum.kubeadm.step:
        name: message
        args:
          what: >-
            roll_{{ __roll_stage }} failed on {{ inventory_hostname }}, so no further node was taken out of service.
            Where: {{ __roll_options[__roll_stage] | join(', ') }}.
            Found: the task "{{ (ansible_failed_task | default({})).name | default('') }}" failed with the error above
          next: ["Fix the problem, then ", {rerun: {}}, ". It repeats these tasks on {{ inventory_hostname }}"]
