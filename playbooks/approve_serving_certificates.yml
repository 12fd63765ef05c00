---
# Approves the serving certificate requests that kubelets send when they renew, if the names and addresses match the inventory.
# Only needed with kube_kubelet_serving_certificates. Schedule it if the cluster has no renewal timer.
# Changes: Those requests, and the list of node names that the renewal timer uses.
#   --check                      Show what would be approved
#   -e serving_deny_others=true  Deny kubelet serving certificate requests that do not match the inventory
# `make docs` generates this comment from approve_serving_certificates.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: approve_serving_certificates

- name: Certificates | Approve
  hosts: "{{ ['kube_control_plane'] | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}"
  gather_facts: false
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Certificates | Take the run lock
      ansible.builtin.import_tasks: tasks/cluster/take_run_lock.yml

    - name: Certificates | Approve requests that match the inventory
      ansible.builtin.import_tasks: tasks/cluster/approve_serving.yml

    - name: Certificates | Report requests that were not approved
      ansible.builtin.assert:
        that: __serving_approved.refused | length == 0
        fail_msg: "{{ __serving_approved.refused | map(attribute='why') | join('; ') }}"
        quiet: true
      run_once: true
