---
# Takes one backup now: a snapshot that an etcd has served once, the PKI, and copies at every place, each read back.
# Changes: the backup program and its configuration on etcd's hosts. The timer runs only with etcd_backup_enabled.
#   --check  say what would be done, and what it needs
# A host that does not answer is passed over. Without Ansible, on an etcd host:
# `python3 /usr/local/lib/quorum-kubeadm/etcd-backup.pyz --now`

- name: Check | Find a host for the backup
  hosts: "{{ ['kube_control_plane', 'etcd'] | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}"
  gather_facts: false
  tasks:
    - name: Check | Take the run lock
      ansible.builtin.import_tasks: tasks/take_run_lock.yml

    - name: Check | Load the cluster's inputs
      ansible.builtin.import_role:
        name: quorum.kubeadm.kube
        tasks_from: inputs
        rolespec_validate: false

    - name: Check | Read the host's facts
      quorum.kubeadm.node_info:
        packages: [openssh-client, openssh-clients, openssl, rclone]
      register: __kube_preflight_node

    - name: Check | Refuse new destinations that would receive the PKI unencrypted
      ansible.builtin.assert:
        that: __findings.refusal == ''
        fail_msg: "{{ __findings.refusal }}"
        success_msg: "{{ __findings.warnings or 'passed' }}"
        quiet: "{{ __findings.warnings | length == 0 }}"
      vars:
        __findings: "{{ ansible_play_hosts | quorum.kubeadm.backup_findings(hostvars) }}"
      run_once: true

    - name: Check | Check the settings before they replace those that work
      ansible.builtin.import_tasks: tasks/check_stages.yml
      vars:
        later_stages:
          backups: "{{ ansible_play_hosts }}"

    - name: Check | Find etcd's leader
      quorum.kubeadm.etcd_info:
        hashes: false
      register: __backup_etcd
      delegate_to: "{{ (ansible_play_hosts | select('in', __cluster.etcd_hosts) + __cluster.etcd_hosts) | first }}"
      run_once: true
      failed_when: false # the host that takes the backup checks again, and reports the problem

    # Preferably a follower. With an external etcd, every control plane also backs up its own PKI.
    - name: Check | Choose the hosts that take the backup
      ansible.builtin.add_host:
        name: "{{ __member }}"
        groups: [kube_backup_take]
      loop: "{{ [__backup_host] + (ansible_play_hosts | select('in', __cluster.control_planes) | list if __cluster.etcd_machines else []) }}"
      loop_control:
        loop_var: __member
      vars:
        __present: "{{ ansible_play_hosts | select('in', __cluster.etcd_hosts) }}"
        __backup_host: "{{ (__backup_etcd.etcd.followers | default([]) | select('in', __present) | list + __present) | first }}"
      changed_when: false # groups live in this run's memory only
      run_once: true

- name: Configure | Prepare the hosts for backups and copies
  hosts: "{{ ['kube_control_plane', 'etcd'] | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}"
  gather_facts: false
  tasks:
    - name: Configure | Install the backup program
      ansible.builtin.import_tasks: tasks/backup_program.yml

- name: Backup | Take a backup
  hosts: "{{ groups['kube_backup_take'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: Backup | Take it, copy it, and verify the copies
      ansible.builtin.import_role:
        name: quorum.kubeadm.etcd_backup
        tasks_from: now
        rolespec_validate: false

    - name: Backup | Show the backup
      ansible.builtin.debug:
        msg: "{{ __etcd_backup_now.status.taken if __etcd_backup_now.status is defined else __etcd_backup_now.steps }}"
