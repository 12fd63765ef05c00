---
# Writes a kubeconfig with a short-lived token for a named user and role, in the whole cluster or in one namespace. Also lists the
# credentials that it has issued, and revokes them.
# Changes: One ServiceAccount and one role binding per credential, and the kubeconfig on the Ansible host.
#   --check                       Print what would be issued or revoked
#   -e kubeconfig_action=list     What to do (issue)
#   -e kubeconfig_user=alice      The person or pipeline
#   -e kubeconfig_role=view       A ClusterRole such as view, edit, admin or cluster-admin, or a Role in the namespace
#   -e kubeconfig_namespace=NAME  Grant the role only in this namespace (the whole cluster)
#   -e kubeconfig_duration=8h     The lifetime of a new credential, from 10m to 90d (8h)
#   -e kubeconfig_file=FILE       The kubeconfig to write on the Ansible host (.kube/USER.kubeconfig next to the inventory)
#   -e kubeconfig_merge=true      Add a context to a file that has other entries, and keep its current context
# Every run issues a new credential. It takes no run lock, so access can be revoked during an upgrade.
# `make docs` generates this comment from kubeconfig.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: kubeconfig

- name: Access | Issue, list or revoke credentials
  hosts: "{{ ['kube_control_plane'] | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}"
  gather_facts: false
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Access | Find the route to the API
      ansible.builtin.import_tasks: tasks/cluster/api_route.yml

    - name: Access | Issue, list or revoke credentials
      quorum.kubeadm.user_kubeconfig:
        kubeconfig: "{{ __kube_api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
        servers: "{{ __cluster.client_servers }}"
        action: "{{ lookup('quorum.kubeadm.option', 'kubeconfig_action') }}"
        user: "{{ lookup('quorum.kubeadm.option', 'kubeconfig_user', default=omit) }}"
        role: "{{ lookup('quorum.kubeadm.option', 'kubeconfig_role', default=omit) }}"
        namespace: "{{ lookup('quorum.kubeadm.option', 'kubeconfig_namespace', default=omit) }}"
        duration: "{{ lookup('quorum.kubeadm.option', 'kubeconfig_duration') }}"
        path: "{{ lookup('quorum.kubeadm.option', 'kubeconfig_file', default=omit) }}"
        directory: "{{ lookup('quorum.kubeadm.record_directory', '.kube', kube_cluster_name) }}"
        merge: "{{ lookup('quorum.kubeadm.option', 'kubeconfig_merge') }}"
        cluster: "{{ kube_cluster_name }}"
        admin_kubeconfig: "{{ kube_kubeconfig }}"
      delegate_to: "{{ kube_api_via }}"
      run_once: true
