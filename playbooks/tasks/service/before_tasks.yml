---
# Runs the user's task files while the host is still in service. Needs ../roll/options.yml.
- name: service | before_tasks | Run roll_before_tasks
  ansible.builtin.include_tasks: task_files.yml
  vars:
    __roll_stage: before_tasks
  when: __roll_options.before_tasks is truthy

# The host will be up to date before these tasks run, so only this file tells a resumed run that they are due.
- name: service | before_tasks | Record that roll_after_tasks are due
  quorum.kubeadm.host_config:
    files:
      - path: "{{ __roll_options.pending_file }}"
        content: "roll_after_tasks have not completed on this host.\n"
  register: __service_step
  when: __roll_options.after_tasks is truthy
