---
# Rebuilds etcd as a single-member cluster from a surviving member or a snapshot, after a majority of members is permanently lost.
# Without the confirmation, it only reports what it found, how old that data is, and what would be lost.
# Changes: Without the confirmation, it only starts static pods that an interrupted restart has stopped. With it, etcd and the
# control plane on one machine.
#   --check                         Same as a run without the confirmation
#   -e survivor=HOST                The member to rebuild from (the member with the newest data)
#   -e snapshot=PATH                Path of a snapshot on the survivor, to restore instead of the survivor's data
#   -e lost_nodes=HOST,HOST         Machines that will never return with their data, including workers and load balancers
#   -e confirm=TEXT                 Confirmation text, printed by a run without this option
#   -e restore_min_revision=N       Resume above this etcd revision, even if the clock suggests a lower one
#   -e restore_ignore_keys=KEY,KEY  Restore even though these encryption keys are lost
# If the run is interrupted, run the same command again to resume. Afterwards, join the other control plane nodes again.
# `make docs` generates this comment from recover_quorum.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: recover_quorum
    version_unused: true # until the API is back

- name: Plan | Examine the remaining etcd members
  hosts: "{{ ['kube_control_plane', 'etcd'] | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}"
  gather_facts: false
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Plan | Take the run lock
      ansible.builtin.import_tasks: tasks/cluster/take_run_lock.yml

    - name: Plan | Examine the etcd data and services, and verify the snapshot
      quorum.kubeadm.etcd_restore:
        state: examined
        others: "{{ __cluster.etcd_urls + __cluster.etcd_peer_urls }}"
        snapshot: "{{ lookup('quorum.kubeadm.option', 'snapshot') }}"
      register: __recover_data
      ignore_unreachable: true
      failed_when: false # the snapshot is on one host and missing on the others
      ignore_errors: true # noqa: ignore-errors - the plan must also see unreachable hosts

    # This loses nothing, and may bring the quorum back. Pods that a restore or a recovery has fenced stay stopped.
    - name: Plan | Start the static pods that an interrupted restart has stopped
      quorum.kubeadm.static_pods_hold:
        state: recovered
        timeout: 60
      register: __recover_pods
      when: __recover_data.restart_interrupted | default(false)

    - name: Plan | Read the state of the etcd member
      quorum.kubeadm.etcd_info:
        hashes: false # comparing hashes needs quorum, so it would only time out
        # A slow majority is safe: the plan also refuses if most members have their data, or a lost one accepts connections.
        timeout: 1
      register: __recover_etcd
      when: inventory_hostname in __cluster.etcd_hosts and __recover_data is reachable
      # Wait for a member that has just started on restored data: if it responds, only an interrupted run is left to finish.
      until: >-
        __recover_etcd.etcd.linearizable | default(false)
        or not (__recover_data.etcd | default({'runs': false})).runs
        or not __recover_data.etcd.was_restored
      retries: 5
      delay: 2
      ignore_unreachable: true
      failed_when: false
      ignore_errors: true # noqa: ignore-errors - members that do not respond are expected here

    - name: Plan | Plan the run
      quorum.kubeadm.step:
        name: recover_plan
        args:
          hosts: "{{ __cluster.etcd_hosts }}"
          control_planes: "{{ __cluster.control_planes }}"
          workers: "{{ __cluster.workers }}"
          balancers: "{{ __cluster.load_balancers }}"
          addresses: "{{ __cluster.addresses }}"
          survivor: "{{ lookup('quorum.kubeadm.option', 'survivor') }}"
          snapshot: "{{ lookup('quorum.kubeadm.option', 'snapshot') }}"
          lost: "{{ lookup('quorum.kubeadm.option', 'lost_nodes') }}"
          acknowledge: "{{ lookup('quorum.kubeadm.option', 'confirm') }}"
          min_revision: "{{ lookup('quorum.kubeadm.option', 'restore_min_revision') | string }}"
          ignore_keys: "{{ lookup('quorum.kubeadm.option', 'restore_ignore_keys') }}"
      register: __recover
      run_once: true

    - name: Plan | Group the hosts by the plan
      ansible.builtin.import_tasks: tasks/schedule.yml
      vars:
        schedule_members: "{{ __recover.members }}"

- name: Keys | Add the retired encryption keys that the snapshot needs
  hosts: "{{ groups['kube_recover_keys'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    __added_keys: "{{ __recover.plan.added_keys[inventory_hostname] }}"
  tasks:
    - name: Keys | Add the keys
      ansible.builtin.import_tasks: tasks/restore/keys.yml

- name: Fence | Stop the old etcd cluster and its clients
  hosts: "{{ groups['kube_recover_stop'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Fence | Lock the host, because the API is down
      quorum.kubeadm.run_lock:
        state: host_locked

    # A control plane that stays stopped must not keep the record of an earlier restore.
    - name: Fence | Record the restore
      quorum.kubeadm.reconcile_step:
        state: "{{ 'recorded' if inventory_hostname in groups['kube_recover_serve'] else 'finished' }}"
        playbook: recover_quorum
        playbook_options:
          survivor: "{{ lookup('quorum.kubeadm.option', 'survivor') }}"
          snapshot: "{{ lookup('quorum.kubeadm.option', 'snapshot') }}"
          lost_nodes: "{{ lookup('quorum.kubeadm.option', 'lost_nodes') }}"
          confirm: "{{ lookup('quorum.kubeadm.option', 'confirm') }}"
          restore_min_revision: "{{ lookup('quorum.kubeadm.option', 'restore_min_revision') }}"
          restore_ignore_keys: "{{ lookup('quorum.kubeadm.option', 'restore_ignore_keys') }}"
      when: inventory_hostname in __cluster.control_planes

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

# This must happen before etcd starts, for the same reason as in restore_etcd.yml.
- name: Kubelets | Restart the kubelets, so that they read the restored state
  hosts: "{{ groups['kube_recover_kubelet'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: Kubelets | Restart the kubelet
      ansible.builtin.import_tasks: tasks/restore/restart_kubelet.yml

- name: Restore | Start etcd with a single member
  hosts: "{{ groups['kube_recover_survivor'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    etcd_recover_snapshot: "{{ lookup('quorum.kubeadm.option', 'snapshot') }}"
    etcd_recover_token: "{{ __recover.plan.token }}"
    etcd_recover_service: "{{ inventory_hostname in __cluster.etcd_machines }}"
  tasks:
    - name: Restore | Restore the member
      ansible.builtin.import_role:
        name: quorum.kubeadm.etcd
        tasks_from: recover
        rolespec_validate: false

    - name: Restore | Start its static pod
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube_control_plane
        tasks_from: start_static_pods
        rolespec_validate: false
      vars:
        kube_control_plane_static_pods: [etcd]
        # A snapshot may contain a CORRUPT alarm, which keeps the pod unhealthy until it is cleared below.
        kube_control_plane_pods_wait: "{{ lookup('quorum.kubeadm.option', 'snapshot') | length == 0 }}"
      when: inventory_hostname not in __cluster.etcd_machines

    - name: Restore | Wait until the single member is healthy
      quorum.kubeadm.etcd_info:
      register: __recover_etcd
      until: __recover_etcd.etcd.voters | default(0) == 1 and __recover_etcd.etcd.healthy_voters == 1
      retries: "{{ 120 * kube_timeout_factor | default(1) | int }}"
      delay: 1

    # No API server uses etcd yet.
    - name: Restore | Clear the alarms that a snapshot contains
      ansible.builtin.import_tasks: tasks/restore/free_etcd_space.yml
      vars:
        __is_restored: true
      when: __recover_etcd.etcd.findings | default(true) is truthy # every alarm is a finding

- name: Control plane nodes | Start the remaining components
  hosts: "{{ groups['kube_recover_serve'] | default([]) }}"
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

    - name: Control plane nodes | Read the state of the cluster
      quorum.kubeadm.cluster_info:
        kubeconfig: "{{ __kube_api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
      register: __recover_cluster
      until: __recover_cluster is success
      retries: "{{ 30 * kube_timeout_factor | default(1) | int }}"
      delay: 2
      delegate_to: "{{ kube_api_via }}"
      run_once: true

    - name: Control plane nodes | Warn about webhooks that can block the restored cluster
      ansible.builtin.import_tasks: tasks/restore/name_webhooks.yml

- name: External etcd | Prepare the fenced machines to rejoin
  hosts: "{{ groups['kube_recover_aside'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: External etcd | Rename the old data
      ansible.builtin.import_role:
        name: quorum.kubeadm.etcd
        tasks_from: archive_data
        rolespec_validate: false

- name: Reconcile | Make the cluster's objects match the hosts
  hosts: "{{ groups['kube_recover_kubelet'] | default([]) }}"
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

- name: Report | Show the next steps
  hosts: "{{ groups['kube_recover_serve'] | default([]) }}"
  gather_facts: false
  run_once: true
  tasks:
    - name: Report | Summarize the recovery
      quorum.kubeadm.step:
        name: restore_report
        args:
          operation: recovery
          plan: "{{ __recover.plan }}"
          cluster: "{{ __recover_cluster }}"
      register: __recover_report

    - name: Report | Show the next steps
      ansible.builtin.debug:
        # One block of text: in a list, Ansible would wrap the commands.
        msg: "{{ __recover_report.lines | join('\n') }}"

# Deprecated names that still work. `make docs` generates this comment too.
#   -e recover_lost=HOST,HOST    Old name of lost_nodes
#   -e recover_acknowledge=TEXT  Old name of confirm
