---
# Runs the user's task files once the host is back in service. Needs options.yml.
- name: roll | after | Run roll_after_tasks
  ansible.builtin.include_tasks: task_files.yml
  vars:
    __roll_stage: after_tasks
  when: __roll_options.after_tasks is truthy

- name: roll | after | Record that roll_after_tasks have completed
  quorum.kubeadm.host_config:
    absent: ["{{ __roll_options.pending_file }}"]
  when: __roll_options.after_tasks is truthy
