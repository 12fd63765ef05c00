---
# Upgrades external etcd members to kube_etcd_version or the version pinned for kube_version, one at a time, with the leader last.
# Run it before upgrade, because a newer etcd works with an older Kubernetes. upgrade handles stacked members itself.
# Changes: Members that run a different version.
#   --check                     Print all findings and the plan
#   -e kube_version=VERSION     Target Kubernetes version (from the inventory)
#   -e nodes=etcd1              Upgrade only these members, separated by commas (all)
#   -e roll_until=HOST          Stop after this member, and leave the rest unchanged
#   -e allow_downtime=true      Accept API downtime with fewer than three members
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
    version_required_on: >-
      {{ groups['etcd'] | default([]) | difference(groups['kube_control_plane'] | default([]))
         | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all,
                                        'there is no external etcd. For stacked etcd, run the upgrade playbook') }}

- name: Plan
  ansible.builtin.import_playbook: phases/plan.yml
  vars:
    plan_step: external_etcd_plan
    plan_arguments:
      version: "{{ kube_version | quorum.kubeadm.as_version }}"
      etcd: "{{ hostvars[groups['etcd'][0]].kube_etcd_version | default('') }}"
    inspect_operation: etcd
    inspect_drains: false
    inspect_gates: false
    inspect_pools: true

- name: Software | Copy the release to the etcd machines
  hosts: "{{ groups['kube_upgrade_etcd'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    kube_bundle_arch: "{{ __kube_preflight_node.node.release_arch }}"
    kube_bundle_os_family: "{{ __kube_preflight_node.node.os.family }}"
    kube_bundle_roles: [etcd]
  roles: [quorum.kubeadm.kube]
  tasks:
    - name: Software | Copy the binaries
      ansible.builtin.import_tasks: tasks/software/fetch.yml

    - name: Software | Check the version of etcd
      ansible.builtin.import_tasks: tasks/software/check_etcd.yml
      vars:
        software_etcd: "{{ kube_version | quorum.kubeadm.as_version | quorum.kubeadm.release_component('etcd') }}"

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

- name: Etcd
  ansible.builtin.import_playbook: phases/roll.yml
  vars:
    roll_phase: Etcd
    roll_change: upgrade_etcd/member
    service_stops: [etcd]
    # --limit may exclude the control planes.
    __planned: "{{ hostvars[groups['etcd'][0]].__plan | default({}) }}"

- name: Verify
  ansible.builtin.import_playbook: verify.yml
  vars:
    __imported: true
    verify_skipped: "{{ ansible_check_mode }}"
    verify_running_version: true

# Deprecated names that still work. `make docs` generates this comment too.
#   -e etcd_allow_downtime=true  Old name of allow_downtime
