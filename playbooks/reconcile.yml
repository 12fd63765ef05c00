---
# Runs the last step of every restore again. It stores the settings that a control plane node is running with, so that a machine
# that joins gets the same ones. It works while machines are down, and restarts no control plane node.
# Changes: kubeadm-config, kubelet-config, the published CAs, the state of their rotation and flannel's annotations of the Nodes.
# After the restore of a snapshot from before change_endpoint or migrate_cni, also kube-proxy and the pod network. After one from
# before a node's replacement, that node's pods restart.
#   --check       Show what would be stored
#   -e nodes=cp1  The control plane node whose settings are stored (the first one with the newest version)
# `make docs` generates this comment from reconcile.meta.yml.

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
      ansible.builtin.import_tasks: tasks/restore/match_hosts.yml
      vars:
        reconcile_source: "{{ lookup('quorum.kubeadm.option', 'nodes') }}"
