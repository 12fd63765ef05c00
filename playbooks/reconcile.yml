---

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: reconcile

- name: Reconcile | Make the cluster's objects match the hosts
  hosts: "{{ ['kube_control_plane', 'kube_node'] | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}"
  gather_facts: false
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Reconcile | Take the run lock
      ansible.builtin.import_tasks: tasks/cluster/take_run_lock.yml

    - name: Reconcile | Update the objects
      ansible.builtin.import_tasks: tasks/restore/reconcile.yml
      vars:
        reconcile_source: "{{ lookup('quorum.kubeadm.option', 'nodes') }}"
