---
# Takes one backup now: an etcd snapshot, verified by a test restore, and the PKI. Copies both to every destination and reads each
# copy back.
# Changes: The backup tool and its configuration on the etcd hosts. The timer runs only with etcd_backup_enabled.
#   --check  Show what would be done and what it requires
# Unreachable hosts are skipped. To take a backup without Ansible, run python3 /usr/local/lib/quorum-kubeadm/etcd-backup.pyz --now
# on an etcd host.
# `make docs` generates this comment from backup_etcd.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: backup_etcd

- name: Check | Find a host for the backup
  hosts: "{{ ['kube_control_plane', 'etcd'] | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}"
  gather_facts: false
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Check | Take the run lock
      ansible.builtin.import_tasks: tasks/cluster/take_run_lock.yml

    - name: Check | Read the host's facts
      quorum.kubeadm.node_info:
        packages: [openssh-client, openssh-clients, openssl, rclone]
      register: __kube_preflight_node

    - name: Check | Check the new settings before they replace the current ones
      ansible.builtin.import_tasks: tasks/cluster/check_stages.yml
      vars:
        later_stages:
          backup_destinations: "{{ ansible_play_hosts }}"
          backups: "{{ ansible_play_hosts }}"

    - name: Check | Find etcd's leader
      quorum.kubeadm.etcd_info:
        hashes: false
      register: __backup_etcd
      # Ansible resolves delegate_to even if a wrapper's `when` skips this playbook, and then there is no layout.
      delegate_to: "{{ (ansible_play_hosts | select('in', __members) + __members) | first }}"
      vars:
        __members: "{{ __cluster.etcd_hosts | default(['localhost']) }}"
      run_once: true
      failed_when: false # the host that takes the backup checks again, and reports the problem

    - name: Check | Choose the hosts that take the backup
      quorum.kubeadm.step:
        name: backup_plan
        args:
          cluster: "{{ __cluster.layout }}"
          hosts: "{{ ansible_play_hosts }}"
          followers: "{{ __backup_etcd.etcd.followers | default(omit) }}"
      register: __backup_plan
      run_once: true

    - name: Check | Group them
      ansible.builtin.import_tasks: tasks/schedule.yml
      vars:
        schedule_members: "{{ __backup_plan.members }}"

- name: Configure | Prepare the hosts for backups and copies
  hosts: "{{ ['kube_control_plane', 'etcd'] | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}"
  gather_facts: false
  tasks:
    - name: Configure | Install the backup script
      ansible.builtin.import_tasks: tasks/backup/program.yml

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
        msg: "{{ __etcd_backup_now.summary | default(__etcd_backup_now.steps) }}"
