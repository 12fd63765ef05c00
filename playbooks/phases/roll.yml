---
# Internal: takes the machines of a plan_roll plan out of service in turn, and runs one task file on each.
#   roll_change   the task file, relative to tasks/ and without its suffix

- name: Roll | Change the machines in turn
  hosts: "{{ groups['kube_roll'] | default([]) }}"
  gather_facts: false
  serial: "{{ hostvars[groups['kube_roll'][0] | default('localhost')].__plan.plan.serial | default(1) }}"
  any_errors_fatal: true
  vars:
    service_stops: [machine]
    service_version: "{{ __kube_preflight_node.node.kubernetes.kubelet_version | default('', true) }}"
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Roll | Take the machine out of service
      ansible.builtin.include_tasks: ../tasks/service/leave.yml
      when: __inputs.selected

    - name: Roll | Change the machine
      ansible.builtin.include_tasks: ../tasks/{{ roll_change }}.yml
      when: __inputs.selected

    - name: Roll | Return the machine to service
      ansible.builtin.include_tasks: ../tasks/service/return.yml
