---
# Restores a snapshot on all etcd members, or on those that remain. Everything written after the snapshot is lost. Without the
# confirmation, it only reports what it found, how old the snapshot is, and what would be lost.
# Changes: Nothing without the confirmation. With it, etcd and all control plane nodes at once.
#   --check                         Same as a run without the confirmation
#   -e snapshot=PATH                Path of the snapshot on the Ansible host, a control plane node or an etcd host (required)
#   -e snapshot_host=HOST           If several hosts have different files at that path, the host whose file to use
#   -e lost_nodes=HOST,HOST         Machines that will never return with their data, including workers and load balancers
#   -e confirm=TEXT                 Confirmation text, printed by a run without this option
#   -e restore_min_revision=N       Resume above this etcd revision, even if the clock suggests a lower one
#   -e restore_ignore_keys=KEY,KEY  Restore even though these encryption keys are lost
#   -e serving_deny_others=true     Deny kubelet serving certificate requests that do not match the inventory
# Before anything is stopped, the snapshot is verified, copied to every member, and restored next to the current data. If the run
# is interrupted, run the same command again to resume.
# `make docs` generates this comment from restore_etcd.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: restore_etcd
    version_unused: true # until the API is back

- name: Plan | Check etcd and the snapshot
  hosts: "{{ ['kube_control_plane', 'etcd'] | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    __restore_copy: /var/lib/quorum-kubeadm/restore/snapshot.db
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Plan | Take the run lock
      ansible.builtin.import_tasks: tasks/cluster/take_run_lock.yml

    - name: Plan | Examine the etcd data and services, and verify the snapshot
      quorum.kubeadm.etcd_restore:
        state: examined
        log: beginning
        # Finds members and API servers that still respond on hosts where this run cannot stop them.
        others: "{{ __cluster.etcd_urls + __cluster.etcd_peer_urls + __cluster.control_plane_urls.values() | list }}"
        # A relative path can only be on the controller.
        snapshot: "{{ __snapshot | normpath if __snapshot is abs else '' }}"
      vars:
        __snapshot: "{{ lookup('quorum.kubeadm.option', 'snapshot') }}"
      register: __recover_data
      ignore_unreachable: true
      failed_when: false # most hosts, or all of them, do not have the snapshot
      ignore_errors: true # noqa: ignore-errors - the plan must also see unreachable hosts

    - name: Plan | Read the state of the etcd member
      quorum.kubeadm.etcd_info:
        hashes: false # the current data is about to be replaced
      register: __recover_etcd
      when: inventory_hostname in __cluster.etcd_hosts and __recover_data is reachable
      ignore_unreachable: true
      failed_when: false # a member that does not respond is stopped like all the others
      ignore_errors: true # noqa: ignore-errors - without it, any_errors_fatal ends the play if the host is unreachable

    - name: Plan | Group the members that have quorum
      ansible.builtin.group_by:
        key: kube_restore_quorum
      when: __recover_etcd.etcd.linearizable | default(false)
      changed_when: false # changes only the in-memory inventory

    # Without quorum, requests to the API would only time out.
    - name: Plan | Warn about webhooks that can block the restored cluster
      ansible.builtin.import_tasks: tasks/restore/name_webhooks.yml
      vars:
        webhooks_timeout: 0
      when: groups['kube_restore_quorum'] is defined

    - name: Plan | Plan the run
      quorum.kubeadm.step:
        name: restore_plan
        args:
          hosts: "{{ __cluster.etcd_hosts }}"
          control_planes: "{{ __cluster.control_planes }}"
          workers: "{{ __cluster.workers }}"
          balancers: "{{ __cluster.load_balancers }}"
          addresses: "{{ __cluster.addresses }}"
          snapshot: "{{ lookup('quorum.kubeadm.option', 'snapshot') }}"
          snapshot_host: "{{ lookup('quorum.kubeadm.option', 'snapshot_host') }}"
          copy_path: "{{ __restore_copy }}"
          cluster: "{{ kube_cluster_name }}"
          lost: "{{ lookup('quorum.kubeadm.option', 'lost_nodes') }}"
          acknowledge: "{{ lookup('quorum.kubeadm.option', 'confirm') }}"
          min_revision: "{{ lookup('quorum.kubeadm.option', 'restore_min_revision') | string }}"
          ignore_keys: "{{ lookup('quorum.kubeadm.option', 'restore_ignore_keys') }}"
      register: __restore
      run_once: true

    - name: Plan | Group the hosts by the plan
      ansible.builtin.import_tasks: tasks/schedule.yml
      vars:
        schedule_members: "{{ __restore.members }}"

- name: Snapshot | Copy the same snapshot to every member
  hosts: "{{ groups['kube_restore_copy'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Snapshot | Copy the snapshot through the Ansible host
      ansible.builtin.include_tasks: tasks/restore/copy_snapshot.yml

- name: Snapshot | Restore the snapshot next to the current data, while the cluster is still running
  hosts: "{{ groups['kube_restore_prepare'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    etcd_initial_members: "{{ __restore.plan.members }}"
    etcd_restore_token: "{{ __restore.plan.token }}"
    etcd_restore_snapshot: "{{ __restore.plan.files[inventory_hostname] }}"
    etcd_restore_sha256: "{{ __restore.plan.sha256 }}"
  tasks:
    - name: Snapshot | Restore the snapshot, and leave no copy if that fails
      block:
        - name: Snapshot | Restore the snapshot
          ansible.builtin.import_role:
            name: quorum.kubeadm.etcd
            tasks_from: restore_prepare
            rolespec_validate: false
      always:
        - name: Snapshot | Delete the copy of the snapshot
          ansible.builtin.file:
            path: "{{ __restore.plan.copy_path | dirname }}"
            state: absent
          when: inventory_hostname in __restore.plan.copies

- name: Keys | Add the retired encryption keys that the snapshot needs
  hosts: "{{ groups['kube_restore_keys'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    __added_keys: "{{ __restore.plan.added_keys[inventory_hostname] }}"
  tasks:
    - name: Keys | Add the keys
      ansible.builtin.import_tasks: tasks/restore/keys.yml

- name: Fence | Stop the old etcd cluster and its clients
  hosts: "{{ groups['kube_restore_stop'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Fence | Lock the host, because the API is about to stop
      quorum.kubeadm.run_lock:
        state: host_locked

    - name: Fence | Record the restore
      quorum.kubeadm.reconcile_step:
        state: recorded
        playbook: restore_etcd
        playbook_options:
          snapshot: "{{ __restore.plan.path }}" # absolute, so that the run can be resumed from any directory
          snapshot_host: "{{ lookup('quorum.kubeadm.option', 'snapshot_host') }}"
          lost_nodes: "{{ lookup('quorum.kubeadm.option', 'lost_nodes') }}"
          confirm: "{{ lookup('quorum.kubeadm.option', 'confirm') }}"
          restore_min_revision: "{{ lookup('quorum.kubeadm.option', 'restore_min_revision') }}"
          restore_ignore_keys: "{{ lookup('quorum.kubeadm.option', 'restore_ignore_keys') }}"
      when: inventory_hostname in __restore.plan.serve

    - name: Fence | Stop the control plane
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: stop_static_pods
        rolespec_validate: false
      vars:
        kube_control_plane_pods_graceful: false
      when: inventory_hostname in __cluster.control_planes

    - name: Fence | Stop the etcd member
      ansible.builtin.import_role:
        name: quorum.kubeadm.etcd
        tasks_from: stop
        rolespec_validate: false
      when: inventory_hostname in __cluster.etcd_machines

# This must happen before etcd starts: a kubelet that has stopped the static pods waits up to 15 s before it starts them again.
- name: Kubelets | Restart the kubelets, so that they read the restored state
  hosts: "{{ groups['kube_restore_kubelet'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: Kubelets | Restart the kubelet
      ansible.builtin.import_tasks: tasks/restore/restart_kubelet.yml

- name: Restore | Start all members as a new cluster
  hosts: "{{ groups['kube_restore_start'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    etcd_restore_token: "{{ __restore.plan.token }}"
    etcd_restore_service: "{{ inventory_hostname in __cluster.etcd_machines }}"
  tasks:
    - name: Restore | Activate the restored data
      ansible.builtin.import_role:
        name: quorum.kubeadm.etcd
        tasks_from: restore_activate
        rolespec_validate: false

    - name: Restore | Start the static pod
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: start_static_pods
        rolespec_validate: false
      vars:
        kube_control_plane_static_pods: [etcd]
        kube_control_plane_pods_wait: false
      when: inventory_hostname not in __cluster.etcd_machines

    # This runs while etcd is starting.
    - name: Restore | Delete an interrupted run's copy of the snapshot
      ansible.builtin.file:
        path: "{{ __restore.plan.copy_path | dirname }}"
        state: absent

    - name: Restore | Wait until all members are healthy and have the same data
      quorum.kubeadm.etcd_info:
      register: __recover_etcd
      until: >-
        __recover_etcd is success and __recover_etcd.etcd.voters == __restore.plan.members | length
        and __recover_etcd.etcd.healthy_voters == __recover_etcd.etcd.voters
      retries: "{{ 90 * kube_timeout_factor | default(1) | int }}"
      delay: 1
      run_once: true # one member queries all, and each call makes them hash all their data

    # No API server uses etcd yet.
    - name: Restore | Clear the alarms that the snapshot contains
      ansible.builtin.import_tasks: tasks/restore/free_etcd_space.yml
      vars:
        __is_restored: true
      when: __recover_etcd.etcd.findings | default(true) is truthy # every alarm is a finding
      run_once: true

- name: Control plane nodes | Start the remaining components
  hosts: "{{ groups['kube_restore_serve'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Control plane nodes | Start the control plane
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: start_static_pods
        rolespec_validate: false

    - name: Control plane nodes | Point the Ansible host's kubeconfig at a running control plane node
      ansible.builtin.import_tasks: tasks/cluster/update_contexts.yml

    - name: Control plane nodes | Undo an interrupted run's drain in HAProxy
      ansible.builtin.import_tasks: tasks/service/undo_drain.yml

    - name: Control plane nodes | Warn about webhooks that can block the restored cluster
      ansible.builtin.import_tasks: tasks/restore/name_webhooks.yml

    - name: Control plane nodes | Wait until the kubelets have renewed their Leases
      quorum.kubeadm.cluster_info:
        kubeconfig: "{{ __kube_api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
        leases: true
      register: __restore_cluster
      until: >-
        __restore_cluster is success
        and __restore_cluster.cluster.silent_nodes | difference(__restore.plan.lost) | length == 0
      retries: "{{ 20 * kube_timeout_factor | default(1) | int }}"
      delay: 2
      ignore_errors: true # noqa: ignore-errors - nodes that do not come back are reported at the end
      delegate_to: "{{ kube_api_via }}"
      run_once: true

- name: Reconcile | Make the cluster's objects match the hosts
  hosts: "{{ groups['kube_restore_kubelet'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Reconcile | Read the cluster's version from the hosts
      ansible.builtin.include_tasks: tasks/cluster/version.yml
      when: __cluster.hosts_without_version is truthy and __cluster.version is falsy
      run_once: true

    - name: Reconcile | Update the objects
      ansible.builtin.include_tasks: tasks/restore/match_hosts.yml

# The snapshot has the nodes' names and UIDs of its time.
- name: Approve the kubelets' serving certificates
  ansible.builtin.import_playbook: phases/approve_serving.yml
  vars:
    serving_hosts: "{{ groups['kube_restore_kubelet'] | default([]) }}"

- name: Report | Show the next steps
  hosts: "{{ groups['kube_restore_serve'] | default([]) }}"
  gather_facts: false
  run_once: true
  tasks:
    - name: Report | Summarize the restore
      quorum.kubeadm.step:
        name: restore_report
        args:
          operation: restore
          plan: "{{ __restore.plan }}"
          cluster: "{{ __restore_cluster }}"
          nodes: "{{ __cluster.nodes }}"
      register: __restore_report

    - name: Report | Show the next steps
      ansible.builtin.debug:
        # One block of text: in a list, Ansible would wrap the commands.
        msg: "{{ __restore_report.lines | join('\n') }}"

# Deprecated names that still work. `make docs` generates this comment too.
#   -e restore_lost=HOST,HOST    Old name of lost_nodes
#   -e restore_acknowledge=TEXT  Old name of confirm
