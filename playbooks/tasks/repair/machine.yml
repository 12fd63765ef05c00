---
- name: repair | machine | Carry out the repairs
  quorum.kubeadm.machine_step:
    step: repair
    repairs: "{{ __inputs.repairs }}"
  when: __inputs.repairs is defined

- name: repair | machine | Restore the named files
  ansible.builtin.include_tasks: files.yml
  when: __inputs.files is defined
