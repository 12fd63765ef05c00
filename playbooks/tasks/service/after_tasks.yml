---
# Runs the user's task files once the host is back in service. Needs ../roll/options.yml.
- name: service | after_tasks | Run roll_after_tasks
  ansible.builtin.include_tasks: task_files.yml
  vars:
    __roll_stage: after_tasks

- name: service | after_tasks | Record that roll_after_tasks have completed
  quorum.kubeadm.host_config:
    absent: ["{{ __roll_options.pending_file }}"]
