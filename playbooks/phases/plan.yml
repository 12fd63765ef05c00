---
# Internal: inspects every machine, plans the run, and groups the machines by the plan. Changes nothing.
#   plan_step        the step in plugins/plugin_utils/steps/ that makes the plan
#   plan_arguments   optional: the options of that step
#   plan_groups      optional: the inventory groups to inspect, if the operation does not concern every machine
#   plan_facts       optional: a task file that reads the operation's own facts, relative to tasks/ and without its suffix
#   plan_checks      optional: such a file with checks that need the plan

- name: Plan | Check every machine
  hosts: >-
    {{ plan_groups | default(['kube_control_plane', 'kube_node', 'kube_lb', 'etcd', 'kube_monitor'])
       | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}
  gather_facts: false
  vars:
    kube_preflight_upgrade: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Plan | Take the run lock
      ansible.builtin.import_tasks: ../tasks/cluster/take_run_lock.yml

    - name: Plan | Inspect the cluster
      ansible.builtin.import_tasks: ../tasks/inspect.yml

    - name: Plan | Read the operation's own facts
      ansible.builtin.import_tasks: ../tasks/{{ plan_facts | default('none') }}.yml

    - name: Plan | Plan the run
      quorum.kubeadm.step:
        name: "{{ plan_step }}"
        args: "{{ plan_arguments | default({}) }}"
      register: __plan
      run_once: true

    - name: Plan | Run the operation's own checks
      ansible.builtin.import_tasks: ../tasks/{{ plan_checks | default('none') }}.yml

    - name: Plan | Group the machines
      ansible.builtin.import_tasks: ../tasks/schedule.yml
