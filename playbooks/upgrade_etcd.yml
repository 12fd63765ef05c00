---
# Upgrades external etcd members to the version pinned for kube_version, one at a time, with the leader last. Run it before
# upgrade, because a newer etcd works with an older Kubernetes. upgrade handles stacked members itself.
# Changes: Members that run a different version.
#   -e kube_version=VERSION     Target Kubernetes version (from the inventory)
#   -e roll_only=zone_a         Upgrade only the members in these inventory groups, separated by commas (all)
#   -e roll_before_tasks=FILE   Task files to run on each machine before it is taken out of service, separated by commas
#   -e roll_drained_tasks=FILE  Task files to run on each machine while it is out of service, separated by commas
#   -e roll_after_tasks=FILE    Task files to run on each machine after it has returned to service, separated by commas
# It also accepts the options of verify.
# `make docs` generates this comment from upgrade_etcd.meta.yml.

- name: Start
  ansible.builtin.import_playbook: phases/start.yml
  vars:
    start_playbook: upgrade_etcd
    version_required_by: upgrade_etcd
    version_required_on: &etcd_machines >-
      {{ groups['etcd'] | default([]) | difference(groups['kube_control_plane'] | default([]))
         | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all,
                                        'there is no external etcd. For stacked etcd, run the upgrade playbook') }}

- name: Plan | Check every etcd member
  hosts: *etcd_machines
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Plan | Take the run lock
      ansible.builtin.import_tasks: tasks/cluster/take_run_lock.yml

    - name: Plan | Inspect the hosts
      ansible.builtin.import_tasks: tasks/inspect/required_hosts.yml
      vars:
        inspect_operation: etcd

    - name: Plan | Read the state of etcd
      quorum.kubeadm.etcd_info:
        endpoints: "{{ __cluster.etcd_urls }}"
      register: __upgrade_etcd
      run_once: true

    - name: Plan | Check the task files
      ansible.builtin.import_tasks: tasks/roll/options.yml

    - name: Plan | Plan the upgrade
      quorum.kubeadm.step:
        name: upgrade_etcd_plan
        args:
          etcd: "{{ __upgrade_etcd.etcd }}"
          version: "{{ kube_version | quorum.kubeadm.as_version }}"
      register: __upgrade_etcd_plan
      run_once: true

    - name: Plan | Group the outdated members
      ansible.builtin.import_tasks: tasks/schedule.yml
      vars:
        schedule_members: "{{ __upgrade_etcd_plan.members }}"

- name: Software | Copy the release to the etcd machines
  hosts: "{{ groups['kube_upgrade_etcd'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    kube_bundle_arch: "{{ __kube_preflight_node.node.release_arch }}"
    kube_bundle_os_family: "{{ __kube_preflight_node.node.os.family }}"
    kube_bundle_roles: [etcd]
  tasks:
    - name: Software | Copy the binaries
      ansible.builtin.import_tasks: tasks/software/fetch.yml

- name: Snapshot | Take an etcd snapshot before the first change
  hosts: "{{ groups['kube_upgrade_etcd_snapshot'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Snapshot | Take and verify the snapshot
      ansible.builtin.import_role:
        name: quorum.kubeadm.etcd
        tasks_from: snapshot
        rolespec_validate: false

- name: Etcd | Complete the user's tasks of an interrupted run
  hosts: "{{ groups['kube_roll_resume'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Etcd | Run the user's tasks after the change
      ansible.builtin.include_tasks: tasks/service/after_tasks.yml

- name: Etcd | Upgrade one member at a time, the leader last
  hosts: "{{ groups['kube_upgrade_etcd'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    etcd_member_urls: "{{ __cluster.etcd_urls }}"
    service_stops: [] # the etcd role checks the quorum and moves the leader, if the member has to restart
  tasks:
    - name: Etcd | Take the machine out of service
      ansible.builtin.include_tasks: tasks/service/leave.yml

    - name: Etcd | Install the new binaries
      quorum.kubeadm.bundle_files:
        source: "{{ kube_bundle_dir }}"
        kube_version: "{{ kube_version | quorum.kubeadm.as_version }}"
        roles: [etcd]

    - name: Etcd | Restart the member when it is safe
      ansible.builtin.import_role:
        name: quorum.kubeadm.etcd
        tasks_from: restart
        rolespec_validate: false

    - name: Etcd | Return the machine to service
      ansible.builtin.include_tasks: tasks/service/return.yml

- name: Verify
  ansible.builtin.import_playbook: verify.yml
  vars:
    __imported: true
    verify_skipped: "{{ ansible_check_mode }}"
    verify_running_version: true
