---
short_description: Upgrade an external etcd cluster
description: >-
  Upgrades external etcd members to C(kube_etcd_version) or the version pinned for O(kube_version), one at a time, with
  the leader last. Run it before C(upgrade), because a newer etcd works with an older Kubernetes. C(upgrade) handles
  stacked members itself.
argument_specs:
  upgrade_etcd:
    short_description: Options of the upgrade_etcd playbook
    topic: Upgrade and reconfigure
    position: 5
    guide: upgrade.md#component-order
    changes: Members that run a different version.
    check_mode: Print all findings and the plan.
    imports: [verify]
    changes_all_machines: true
    examples: ansible-playbook quorum.kubeadm.upgrade_etcd -i cluster -e kube_version=VERSION
    unused_options:
      [roll_pools, roll_batch, roll_batches, drain_policy, drain_seconds, drain_wait_seconds, drain_unmanaged, addon_gate_seconds,
       addon_gates_skip, daemon_set_seconds]
    options:
      kube_version:
        description: Target Kubernetes version. Required unless the inventory sets it.
        type: str
        default_text: from the inventory
        metavar: VERSION
      nodes:
        description: Upgrade only these members, separated by commas. A name that starts with V(!) is excluded.
        default_text: all
        metavar: etcd1
        source: extra_vars
      roll_until:
        description: Stop after this member, and leave the rest unchanged.
      allow_downtime:
        description: Accept API downtime with fewer than three members.
        aliases: [etcd_allow_downtime]
      roll_only:
        description: Upgrade only the members in these inventory groups, separated by commas.
        metavar: zone_a
      roll_before_tasks: {}
      roll_drained_tasks: {}
      roll_after_tasks: {}
