---
# Internal: the start of reboot and maintain. The records tell a second run which machines are left.

- name: Queue | Record the run on its machines
  hosts: "{{ groups['kube_reboot_queued'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Queue | Record that the machine is due
      quorum.kubeadm.machine_step:
        step: record
        stage: queued
        selection: "{{ __plan.plan.selection }}"
        tasks: "{{ __inputs.tasks }}"
        kind: "{{ __plan.plan.kind }}"
