---
# Internal: the play of every rolling operation. Takes the plan's machines out of service in turn, and changes each.
#   roll_change    the task file that changes a machine, relative to tasks/ and without its suffix
#   roll_wrapper   optional: a task file that imports tasks/roll/machine.yml, to add tasks around it
#   roll_phase     optional: the name of the phase in the output
# The variables of tasks/service/ apply too. By default, the whole machine stops and keeps its kubelet version.

- name: "{{ roll_phase | default('Roll') }} | Change the machines in turn" # noqa: name[template] - the phase comes first
  # The group itself may still have the hosts of an earlier playbook in the same run, in their order.
  hosts: "{{ __planned.members | default([]) | selectattr('groups', 'contains', 'kube_roll') | map(attribute='name') }}"
  gather_facts: false
  serial: "{{ __planned.plan.serial | default(1) }}"
  any_errors_fatal: true
  vars:
    # Every control plane has the plan, even one that is down.
    __planned: "{{ hostvars[groups['kube_control_plane'][0]].__plan | default({}) }}"
    service_stops: [machine]
    service_version: "{{ __kube_preflight_node.node.kubernetes.kubelet_version | default('', true) }}"
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Roll | Process the machine
      ansible.builtin.import_tasks: ../tasks/{{ roll_wrapper | default('roll/machine') }}.yml
