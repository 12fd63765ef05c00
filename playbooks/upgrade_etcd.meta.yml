---
short_description: Upgrade an external etcd cluster
description: >-
  Upgrades external etcd members to the version pinned for O(kube_version), one at a time, with the leader last. Run it
  before C(upgrade), because a newer etcd works with an older Kubernetes. C(upgrade) handles stacked members itself.
argument_specs:
  upgrade_etcd:
    short_description: Options of the upgrade_etcd playbook
    topic: Upgrade and reconfigure
    position: 5
    changes: Members that run a different version.
    imports: [verify]
    changes_all_machines: true
    examples: ansible-playbook quorum.kubeadm.upgrade_etcd -i INVENTORY -e kube_version=VERSION
    unused_options: [roll_pools, roll_batches]
    options:
      kube_version:
        description: Target Kubernetes version. Required unless the inventory sets it.
        type: str
        default_text: from the inventory
        metavar: VERSION
      roll_only:
        description: Upgrade only the members in these inventory groups, separated by commas.
        metavar: zone_a
      roll_before_tasks: {}
      roll_drained_tasks: {}
      roll_after_tasks: {}
