---
# Rotates the key that encrypts Secrets at rest: adds a new key, promotes it, rewrites every encrypted object, and drops the old
# key. The API servers restart one at a time.
# Changes: The encryption configuration on the control plane nodes, and the encrypted data in etcd.
#   --check                 Print the key names and the steps
#   -e allow_downtime=true  Accept API downtime on a cluster with one control plane node, or two with stacked etcd
# It also accepts the options of verify. If the run is interrupted, run the same command again to resume. On a cluster with a
# single key, each run starts a new rotation.
# `make docs` generates this comment from rotate_encryption_key.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: rotate_encryption_key

- name: Check | Read the keys of every control plane node
  hosts: "{{ ['kube_control_plane'] | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}"
  gather_facts: false
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Check | Inspect the cluster
      ansible.builtin.import_tasks: tasks/encryption/inspect.yml

    - name: Check | Read the keys
      ansible.builtin.import_tasks: tasks/encryption/read_keys.yml

    - name: Check | Plan the run
      quorum.kubeadm.step:
        name: encryption_plan
        args:
          stage: begin
          hosts: "{{ __cluster.control_planes }}"
          cluster: "{{ __encryption_cluster.cluster }}"
      register: __rotate
      run_once: true

    # This is skipped after an interruption, because check mode does not restart the stopped API server.
    - name: Check | Check that it is safe to stop each API server
      ansible.builtin.include_tasks: tasks/service/check.yml
      vars:
        service_stops: [api_server]
      when: not __rotate.interrupted

    - name: Check | Check that every local proxy keeps an API server
      ansible.builtin.include_tasks: tasks/cluster/check_proxies.yml
      vars:
        proxies_stopping: "{{ __cluster.control_planes }}"
      when: __cluster.local_proxies is truthy

    - name: Check | Check that no admission policy denies the rewrite
      quorum.kubeadm.encryption_rewrite:
        kubeconfig: "{{ __kube_api_kubeconfig }}"
        endpoints: "{{ __cluster.api_urls }}"
        resources: "{{ __encryption_seen.resources }}"
      check_mode: true
      delegate_to: "{{ kube_api_via }}"
      run_once: true

    - name: Check | Group the control plane nodes by the plan
      ansible.builtin.import_tasks: tasks/schedule.yml
      vars:
        schedule_members: "{{ __rotate.members }}"

- name: Add | Add the new key to every API server
  hosts: "{{ groups['kube_rotate_add'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    kube_control_plane_keys: "{{ __rotate.plan['keys'][inventory_hostname] }}"
    kube_control_plane_keys_make: "{{ __rotate.plan.new if inventory_hostname == __rotate.plan.donor else '' }}"
    kube_control_plane_keys_source_host: "{{ __rotate.plan.donor }}"
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Add | Add the key on one control plane node
      ansible.builtin.include_tasks: tasks/encryption/node.yml

- name: Promote | Check that every API server can read with the new key
  hosts: "{{ groups['kube_rotate_promote_check'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Promote | Read the keys
      ansible.builtin.import_tasks: tasks/encryption/read_keys.yml

    - name: Promote | Check the keys
      quorum.kubeadm.step:
        name: encryption_plan
        args:
          stage: promote
          hosts: "{{ __cluster.control_planes }}"
          new: "{{ __rotate.plan.new }}"
      run_once: true

- name: Promote | Switch every API server to the new key
  hosts: "{{ groups['kube_rotate_promote'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    kube_control_plane_keys: "{{ __rotate.plan.promoted[inventory_hostname] }}"
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Promote | Promote the key on one control plane node
      ansible.builtin.include_tasks: tasks/encryption/node.yml

- name: Rewrite | Encrypt all stored data with the new key
  hosts: "{{ groups['kube_rotate_rewrite'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Rewrite | Read the keys
      ansible.builtin.import_tasks: tasks/encryption/read_keys.yml

    - name: Rewrite | Check that every API server writes with the new key
      quorum.kubeadm.step:
        name: encryption_plan
        args:
          stage: rewrite
          hosts: "{{ __cluster.control_planes }}"
          new: "{{ __rotate.plan.new }}"
      run_once: true

    - name: Rewrite | Write every object again
      ansible.builtin.import_tasks: tasks/encryption/rewrite.yml

    - name: Rewrite | Read the keys again
      ansible.builtin.import_tasks: tasks/encryption/read_keys.yml

    - name: Rewrite | Check that the old key is no longer needed
      quorum.kubeadm.step:
        name: encryption_plan
        args:
          stage: drop
          hosts: "{{ __cluster.control_planes }}"
          new: "{{ __rotate.plan.new }}"
          stored: "{{ __encryption_stored.counts }}"
          names: "{{ __encryption_stored.names }}"
      run_once: true

- name: Drop | Remove the old key from every API server
  hosts: "{{ groups['kube_rotate_drop'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    kube_control_plane_keys: ["{{ __rotate.plan.new }}"]
    kube_control_plane_keys_unused: "{{ __rotate.plan.old }}"
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Drop | Remove the key on one control plane node
      ansible.builtin.include_tasks: tasks/encryption/node.yml

- name: Verify
  ansible.builtin.import_playbook: verify.yml
  vars:
    __imported: true
    verify_skipped: "{{ ansible_check_mode }}"
    verify_running_version: true

- name: End | Show the result
  hosts: "{{ groups['kube_rotate_report'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: End | Show the result
      ansible.builtin.debug:
        msg:
          - "All stored data is encrypted with {{ __rotate.plan.new }}: {{ __encryption_stored.counts }}, of {{ __encryption_stored.read }} values in etcd."
          - "Objects rewritten: {{ __encryption_rewritten.counts }}"
          - >-
            Older etcd snapshots still need {{ __rotate.plan.old | join(', ') }}. It is kept on the control plane nodes in
            /etc/kubernetes/encryption/retired-*.yaml. Delete these files when you delete the last such snapshot.

# Deprecated names that still work. `make docs` generates this comment too.
#   -e upgrade_allow_downtime=true  Old name of allow_downtime
