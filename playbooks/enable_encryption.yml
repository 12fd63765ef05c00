---
# Enables encryption at rest on a cluster that was created without it: gives every API server the key, switches them to encrypted
# writes, rewrites every Secret, and checks the result in etcd. The API servers restart one at a time, twice.
# Changes: The API server manifests, the encryption configuration, kubeadm-config, and the Secrets in etcd.
#   --check                 Print the state of each API server and the steps
#   -e allow_downtime=true  Accept API downtime on a cluster with one control plane node, or two with stacked etcd
# It also accepts the options of verify. First set kube_control_plane_encryption_at_rest to true in the inventory. If the run is
# interrupted, run the same command again to resume. Encryption cannot be disabled again.
# `make docs` generates this comment from enable_encryption.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: enable_encryption

- name: Check | Read the state of every API server
  hosts: "{{ ['kube_control_plane'] | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}"
  gather_facts: false
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Check | Inspect the cluster
      ansible.builtin.import_tasks: tasks/encryption/inspect.yml

    - name: Check | Read the state
      ansible.builtin.import_tasks: tasks/encryption/read.yml

    - name: Check | Plan the run
      quorum.kubeadm.step:
        name: encryption_plan
        args:
          operation: enable
          stage: begin
          hosts: "{{ __cluster.control_planes }}"
          cluster: "{{ __encryption_cluster.cluster }}"
      register: __enable
      run_once: true

    - name: Check | Check that it is safe to stop each API server
      ansible.builtin.include_tasks: tasks/service/check.yml
      vars:
        service_stops: [api_server]
      when: inventory_hostname in __enable.plan.checked

    - name: Check | Check that every local proxy keeps an API server
      ansible.builtin.include_tasks: tasks/cluster/check_proxies.yml
      vars:
        proxies_stopping: "{{ __enable.plan.restarting }}"
      when: __cluster.local_proxies is truthy and proxies_stopping is truthy

    - name: Check | Check that kubeadm-config can be updated
      quorum.kubeadm.encryption_enable:
        state: checked
      run_once: true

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
        schedule_members: "{{ __enable.members }}"

- name: Decrypt | Give every API server the key
  hosts: "{{ groups['kube_encryption_decrypt'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    __encryption_step: decrypting
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Decrypt | Give the key to one control plane node
      ansible.builtin.include_tasks: tasks/encryption/node.yml

- name: Encrypt | Check that every API server can decrypt
  hosts: "{{ groups['kube_encryption_all'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Encrypt | Read the state
      ansible.builtin.import_tasks: tasks/encryption/read.yml

    - name: Encrypt | Check the state
      quorum.kubeadm.step:
        name: encryption_plan
        args:
          operation: enable
          stage: promote
          hosts: "{{ __cluster.control_planes }}"
      run_once: true

    - name: Encrypt | Store the settings for control plane nodes that join later
      quorum.kubeadm.encryption_enable:
        state: stored
      run_once: true

- name: Encrypt | Switch every API server to encrypted writes
  hosts: "{{ groups['kube_encryption_encrypt'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    __encryption_step: encrypting
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Encrypt | Switch one control plane node
      ansible.builtin.include_tasks: tasks/encryption/node.yml

- name: Rewrite | Encrypt the stored Secrets
  hosts: "{{ groups['kube_encryption_all'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Rewrite | Read the state
      ansible.builtin.import_tasks: tasks/encryption/read.yml

    - name: Rewrite | Check that every API server encrypts
      quorum.kubeadm.step:
        name: encryption_plan
        args:
          operation: enable
          stage: rewrite
          hosts: "{{ __cluster.control_planes }}"
      run_once: true

    - name: Rewrite | Write every object again
      ansible.builtin.import_tasks: tasks/encryption/rewrite.yml

    - name: Rewrite | Check that no Secret is left in plaintext
      quorum.kubeadm.step:
        name: encryption_plan
        args:
          operation: enable
          stage: finish
          hosts: "{{ __cluster.control_planes }}"
          stored: "{{ __encryption_stored.counts }}"
          names: "{{ __encryption_stored.names }}"
      run_once: true

    - name: Rewrite | Remove the marker of an unfinished run
      quorum.kubeadm.encryption_enable:
        state: finished

- name: Verify
  ansible.builtin.import_playbook: verify.yml
  vars:
    __imported: true
    verify_skipped: "{{ ansible_check_mode }}"
    verify_running_version: true

- name: End | Show the result
  hosts: "{{ groups['kube_encryption_all'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: End | Show the result
      quorum.kubeadm.step:
        name: message
        args:
          what: >-
            Encrypted values in etcd: {{ __encryption_stored.counts.values() | sum }}. No Secret is left in plaintext.
            Earlier snapshots, and etcd's history until it is compacted and defragmented, still contain plaintext Secrets
          next: ["Take a backup now, because earlier ones lack the key: ", {playbook: backup_etcd}]
          fail: false
      run_once: true

# Deprecated names that still work. `make docs` generates this comment too.
#   -e upgrade_allow_downtime=true  Old name of allow_downtime
