---
# Compacts etcd, defragments one member at a time with the leader last, clears the alarms, and shows how much space was freed.
# Works for stacked and external etcd, even when the quota is full and etcd rejects all writes.
# Changes: Old revisions and unused space in the etcd databases. No Kubernetes object changes.
#   --check                 Show what would be done
#   -e allow_downtime=true  Accept a few seconds of etcd downtime with one or two members
# `make docs` generates this comment from free_etcd_space.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: free_etcd_space

- name: Check | Find an etcd member that has quorum
  hosts: "{{ ['kube_control_plane', 'etcd'] | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}"
  gather_facts: false
  roles: [quorum.kubeadm.kube]
  tasks:
    # While etcd refuses writes, the lock is only valid on this controller.
    - name: Check | Take the run lock
      ansible.builtin.import_tasks: tasks/cluster/take_run_lock.yml

    - name: Check | Read the state of etcd
      quorum.kubeadm.etcd_info:
        hashes: false
      register: __space_etcd
      when: inventory_hostname in __cluster.etcd_hosts
      ignore_unreachable: true
      failed_when: false # another member may respond

    - name: Check | Choose a member that has quorum
      quorum.kubeadm.step:
        name: etcd_space_plan
        args:
          hosts: "{{ __cluster.etcd_hosts }}"
      register: __space
      run_once: true

    - name: Check | Group the chosen member
      ansible.builtin.import_tasks: tasks/schedule.yml
      vars:
        schedule_members: "{{ __space.members }}"

- name: Space | Compact and defragment etcd
  hosts: "{{ groups['kube_etcd_space'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Space | Free space and clear the alarms
      ansible.builtin.import_tasks: tasks/restore/free_etcd_space.yml

    - name: Space | Defragment if there was no alarm
      quorum.kubeadm.etcd_maintenance:
        action: defragment
        allow_downtime: "{{ lookup('quorum.kubeadm.option', 'allow_downtime') }}"
        wait_seconds: 900
      register: __etcd_unused
      when: __etcd_space is not changed

    - name: Space | Show what was freed
      ansible.builtin.debug:
        msg: "{{ __done.steps + __done.summary if __done is changed else 'etcd has no alarms and no space to reclaim' }}"
      vars:
        __done: "{{ __etcd_space if __etcd_space is changed else __etcd_unused }}"

# Deprecated names that still work. `make docs` generates this comment too.
#   -e free_allow_downtime=true  Old name of allow_downtime
