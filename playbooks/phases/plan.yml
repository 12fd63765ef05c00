---
# Internal: inspects every machine, plans the run, and groups the machines by the plan. Changes nothing.
#   plan_step   the step in plugins/plugin_utils/steps/ that makes the plan

- name: Plan | Check every machine
  hosts: >-
    {{ ['kube_control_plane', 'kube_node', 'kube_lb', 'etcd', 'kube_monitor']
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

    - name: Plan | Plan the run
      quorum.kubeadm.step:
        name: "{{ plan_step }}"
      register: __plan
      run_once: true

    - name: Plan | Group the machines
      ansible.builtin.import_tasks: ../tasks/schedule.yml
