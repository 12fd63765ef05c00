---
# Deletes the objects of an add-on that is no longer in kube_addons. Refuses while another add-on requires it, or while your
# objects depend on it. Keeps and lists its CustomResourceDefinitions, namespaces and claims.
# Changes: Only the add-on's objects.
#   --check                        Print what depends on the add-on, or what would be deleted and kept
#   -e addon=metallb               The name of the add-on (required)
#   -e confirm=CLUSTER             The cluster name, kube_cluster_name, as confirmation
#   -e addon_wait_seconds=SECONDS  How long to wait for an add-on that makes no progress (600)
# If the run is interrupted, run the same command again to resume.
# `make docs` generates this comment from remove_addon.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: remove_addon

- name: Add-on | Check what depends on it, and remove it
  hosts: "{{ ['kube_control_plane'] | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}"
  gather_facts: false
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Add-on | Take the run lock
      ansible.builtin.import_tasks: tasks/cluster/take_run_lock.yml

    - name: Add-on | Remove the add-on
      quorum.kubeadm.addon_remove:
        kubeconfig: "{{ __kube_api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
        name: "{{ lookup('quorum.kubeadm.option', 'addon') }}"
        cluster: "{{ kube_cluster_name }}"
        confirm: "{{ lookup('quorum.kubeadm.option', 'confirm', default=omit) }}"
        wait_seconds: "{{ lookup('quorum.kubeadm.option', 'addon_wait_seconds') }}"
      delegate_to: "{{ kube_api_via }}"
      run_once: true

# Deprecated names that still work. `make docs` generates this comment too.
#   -e addon_confirm=CLUSTER  Old name of confirm
