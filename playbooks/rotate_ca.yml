---
# Replaces the cluster CA, the front-proxy CA, the etcd CA and the service account key without restarting your workloads. The old
# keys keep working until a second run drops them.
# Changes: The CAs, certificates and kubeconfigs on every machine, and the CAs in the cluster. Control plane nodes and etcd
# members restart one at a time in each stage, and so do the kubelets. No node is drained. A drop or an extension also restarts
# kube-proxy, CoreDNS and the pod network.
#   --check                          Print the plan, and what still depends on the old keys
#   -e rotate=NAMES                  What to rotate, separated by commas, from ca, front-proxy, etcd and service-account (all)
#   -e rotate_mode=MODE              extend reissues the CAs with their keys (rotate)
#   -e rotate_drop=true              Stop trusting the old keys, unless something still depends on them
#   -e rotate_force=true             Drop the old keys even if something depends on them
#   -e rotate_watch_minutes=MINUTES  A client blocks the drop if it has used an old certificate within this many minutes (1440)
#   -e rotate_rollback=true          Return to the old keys
#   -e rotate_token_secrets=true     Reissue the tokens in service account token Secrets
#   -e rotate_leak_days=DAYS         After a leak, list the objects that were written in this many days (30)
#   -e allow_downtime=true           Accept API downtime on a cluster with one control plane node, or with fewer than three etcd members
#   -e roll_batch=N                  Number or percentage of kubelets that restart at a time, after the first one (20%)
# It also accepts the options of verify. If the run is interrupted, run the same command again to resume.
# `make docs` generates this comment from rotate_ca.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: rotate_ca

- name: Plan | Read the keys' state on every machine
  hosts: &machines >-
    {{ ['kube_control_plane', 'kube_node', 'kube_lb', 'etcd', 'kube_monitor']
       | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}
  gather_facts: false
  any_errors_fatal: true
  module_defaults: &host
    quorum.kubeadm.ca_rotation_host:
      roles: "{{ __cluster.host_roles[inventory_hostname] }}"
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Plan | Take the run lock
      ansible.builtin.import_tasks: tasks/cluster/take_run_lock.yml

    - name: Plan | Read the hosts and the cluster
      quorum.kubeadm.ca_rotation_info:
        roles: "{{ __cluster.host_roles[inventory_hostname] }}"
        scope: "{{ 'cluster' if inventory_hostname in __cluster.control_planes else 'host' }}"
        watch_minutes: "{{ lookup('quorum.kubeadm.option', 'rotate_watch_minutes') }}"
      register: __rotation_host
      ignore_unreachable: true
      ignore_errors: true # noqa: ignore-errors - without it, an unreachable host ends the play
      failed_when: false # the plan reports this with everything else

    - name: Plan | Plan the first step after a leak
      quorum.kubeadm.step:
        name: ca_rotation_plan
        args:
          <<: &request
            roles: "{{ __cluster.host_roles }}"
            subjects: "{{ lookup('quorum.kubeadm.option', 'rotate') | quorum.kubeadm.as_list }}"
            mode: "{{ lookup('quorum.kubeadm.option', 'rotate_mode', default=omit) }}"
            drop: "{{ lookup('quorum.kubeadm.option', 'rotate_drop') }}"
            rollback: "{{ lookup('quorum.kubeadm.option', 'rotate_rollback') }}"
            force: "{{ lookup('quorum.kubeadm.option', 'rotate_force') }}"
            reissue_secrets: "{{ lookup('quorum.kubeadm.option', 'rotate_token_secrets') }}"
            kubeconfig: "{{ kube_kubeconfig }}"
            endpoints: "{{ [kube_vip, kube_api_endpoint] + (__cluster.api_urls if __cluster.local_proxy_url else []) }}"
          shut_out: true
      register: __rotation_leak
      run_once: true

    - name: Plan | Group the control plane nodes that take it
      ansible.builtin.import_tasks: tasks/schedule.yml
      vars:
        schedule_members: "{{ __rotation_leak.members }}"

# This comes before every other check, because a leaked administrator must not wait for a dead machine or another operation.
- name: Leak | Shut out the leaked admin.conf
  hosts: "{{ groups['kube_rotate_shut_out'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  module_defaults: *host
  tasks:
    - name: Leak | Read the private keys
      quorum.kubeadm.ca_rotation_info:
        roles: "{{ __cluster.host_roles[inventory_hostname] }}"
        scope: keys
      register: __rotation_host_keys
      no_log: true

    - name: Leak | Reissue admin.conf with a temporary group
      quorum.kubeadm.ca_rotation_host:
        step: admit
        group: "{{ __rotation_leak.plan.group }}"
      throttle: 1

    - name: Leak | Update the kubeconfig on the Ansible host
      quorum.kubeadm.kubeconfig:
        dest: "{{ __rotation_leak.plan.kubeconfig }}"
        servers: "{{ __cluster.client_servers }}"
      run_once: true
      no_log: true

    - name: Leak | Unbind the leaked group
      quorum.kubeadm.ca_rotation_host:
        step: shut_out
      run_once: true

    - name: Leak | Show the result
      ansible.builtin.debug:
        msg: The leaked admin.conf is shut out, even if this run stops now. Other stolen credentials work until the keys are replaced.
      run_once: true

- name: Plan | Check the machines and the cluster
  hosts: *machines
  gather_facts: false
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    # This comes first, because the plan would advise dropping a machine that an unfinished operation has yet to join.
    - name: Plan | Check for unfinished operations
      ansible.builtin.import_tasks: tasks/cluster/read_unfinished.yml
      when: __rotation_leak.plan.waits_for_others

    - name: Plan | Plan the run
      quorum.kubeadm.step:
        name: ca_rotation_plan
        args: *request
      register: __rotation
      run_once: true

    - name: Plan | Undo an interrupted run's drain in HAProxy
      ansible.builtin.include_tasks: tasks/service/undo_drain.yml
      when: inventory_hostname in __rotation.plan.undrained

    - name: Plan | Check that it is safe to restart each control plane node and etcd member
      ansible.builtin.include_tasks: tasks/service/check.yml
      vars:
        service_stops: [api_server, etcd]
      when: inventory_hostname in __rotation.plan.checked_planes + __rotation.plan.checked_members

    - name: Plan | Check that every local proxy keeps an API server
      ansible.builtin.include_tasks: tasks/cluster/check_proxies.yml
      vars:
        proxies_stopping: "{{ __rotation.plan.restarting }}"
      when: __cluster.local_proxies is truthy and proxies_stopping is truthy

    - name: Plan | Read the private keys
      quorum.kubeadm.ca_rotation_info:
        roles: "{{ __cluster.host_roles[inventory_hostname] }}"
        scope: keys
      register: __rotation_host_keys
      when: inventory_hostname in __rotation.plan.holders
      no_log: true

    - name: Plan | Generate the new keys in memory, or collect them
      quorum.kubeadm.step:
        name: ca_rotation_keys
        args:
          roles: "{{ __cluster.host_roles }}"
          plan: "{{ __rotation.plan }}"
          admin_group: "{{ __rotation_leak.plan.group | default('') }}"
      register: __rotation_keys
      when: __rotation.plan.holders is truthy
      run_once: true
      no_log: true

    - name: Plan | Group the hosts by the plan
      ansible.builtin.import_tasks: tasks/schedule.yml
      vars:
        schedule_members: "{{ __rotation.members }}"

- name: Back up the cluster with its old keys
  ansible.builtin.import_playbook: backup_etcd.yml
  when: groups['kube_rotate_backup_first'] is defined
  vars:
    __imported: true

- name: Prepare | Store the new keys and the record
  hosts: "{{ groups['kube_rotate_prepare'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  module_defaults: *host
  tasks:
    - name: Prepare | Lock the host, because the API is down or will be
      quorum.kubeadm.run_lock:
        state: host_locked
      when: inventory_hostname in __rotation.plan.locked

    - name: Prepare | Store them
      quorum.kubeadm.ca_rotation_host:
        step: prepare

    - name: Prepare | Record the rotation in the cluster
      quorum.kubeadm.ca_rotation_host:
        step: publish
      when: __rotation.plan.starts and not __rotation.plan.outage and inventory_hostname == __rotation.plan.api_host

- name: Revive | Replace the expired certificates of the kubelets
  hosts: "{{ groups['kube_rotate_revive'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  module_defaults: *host
  tasks:
    - name: Revive | Replace them, and restart the kubelet
      quorum.kubeadm.ca_rotation_host:
        step: apply
        stage: "{{ __rotation.plan.stages.values() | first }}"
        part: kubelet
        api_down: true

- name: Revive | Replace the expired certificates of servers that wait for a restore or a recovery
  hosts: "{{ groups['kube_rotate_files'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  module_defaults: *host
  tasks:
    - name: Revive | Replace them, without waiting for the servers
      quorum.kubeadm.ca_rotation_host:
        step: apply
        stage: "{{ __rotation.plan.stages.values() | first }}"
        part: "{{ 'control_plane' if inventory_hostname in __cluster.control_planes else 'etcd' }}"
        wait: false

- name: Trust both keys
  ansible.builtin.import_playbook: phases/rotate_ca_stage.yml
  vars:
    rotate_ca_pass: trust

- name: Sign with the new keys
  ansible.builtin.import_playbook: phases/rotate_ca_stage.yml
  vars:
    rotate_ca_pass: sign

- name: Trust only one key
  ansible.builtin.import_playbook: phases/rotate_ca_stage.yml
  vars:
    rotate_ca_pass: drop

- name: Leak | Restore the usual group of admin.conf
  hosts: "{{ groups['kube_rotate_leak'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  module_defaults: *host
  tasks:
    - name: Leak | Bind the usual group, and reissue admin.conf
      quorum.kubeadm.ca_rotation_host:
        step: readmit
      throttle: 1

    - name: Leak | Update the kubeconfig on the Ansible host
      quorum.kubeadm.kubeconfig:
        dest: "{{ __rotation.plan.kubeconfig }}"
        servers: "{{ __cluster.client_servers }}"
      run_once: true
      no_log: true

    - name: Leak | Unbind the temporary group
      quorum.kubeadm.ca_rotation_host:
        step: dismiss
      run_once: true

    - name: Leak | Find the objects that were written recently
      quorum.kubeadm.ca_rotation_host:
        step: report
        days: "{{ lookup('quorum.kubeadm.option', 'rotate_leak_days') }}"
      register: __rotation_written
      run_once: true

    - name: Leak | Show the objects to review
      ansible.builtin.debug:
        msg: "{{ ['Review these objects, which were created or changed recently:'] + __rotation_written.notes }}"
      run_once: true

    - name: Leak | Find the credentials that were requested during the rotation
      quorum.kubeadm.ca_rotation_host:
        step: audit
      register: __rotation_requested

    - name: Leak | Show the requests to review
      ansible.builtin.debug:
        msg: "{{ [__title] + __rotation_requested.notes }}"
      vars:
        __title: Review these requests to {{ inventory_hostname }}, because their tokens and certificates may have the new keys
      when: __rotation_requested.notes is truthy

- name: Finish | Delete the record and the keys that are no longer trusted
  hosts: "{{ groups['kube_rotate_finish'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  module_defaults: *host
  tasks:
    - name: Finish | Mark the rotation as finished
      quorum.kubeadm.ca_rotation_host:
        step: finish

    - name: Finish | Delete the record in the cluster
      quorum.kubeadm.ca_rotation_host:
        step: publish
      when: inventory_hostname == __rotation.plan.api_host

    - name: Finish | Delete the files
      quorum.kubeadm.ca_rotation_host:
        step: forget

- name: Back up the cluster with its new keys
  ansible.builtin.import_playbook: backup_etcd.yml
  when: groups['kube_rotate_backup_last'] is defined
  vars:
    __imported: true

- name: Verify
  ansible.builtin.import_playbook: verify.yml
  vars:
    __imported: true
    verify_skipped: "{{ groups['kube_rotate_all'] is undefined }}"
    verify_running_version: true

- name: End | Show the result
  hosts: "{{ groups['kube_rotate_all'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: End | Show the result
      ansible.builtin.debug:
        msg: "{{ __rotation.plan.summary }}"
      run_once: true

# Deprecated names that still work. `make docs` generates this comment too.
#   -e rotate_allow_downtime=true  Old name of allow_downtime
#   -e rotate_batch=N              Old name of roll_batch (20%)
