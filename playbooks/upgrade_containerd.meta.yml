---
short_description: Upgrade containerd and runc
description: >-
  Upgrades containerd and runc one node at a time, with the same safety checks as an upgrade. Skips nodes that are up
  to date. Kubernetes is not upgraded, so C(kube_version) must be the running version.
argument_specs:
  upgrade_containerd:
    short_description: Options of the upgrade_containerd playbook
    topic: Upgrade and reconfigure
    position: 3
    guide: upgrade.md#upgrade-containerd
    changes: The container runtime.
    check_mode: Print all findings and the plan.
    imports: [verify]
    changes_all_machines: true
    examples: ansible-playbook quorum.kubeadm.upgrade_containerd -i cluster
    option_sets: [roll, drain, drain_aliases, gates, daemon_sets, upgrade]
    unused_options: [restart_pods]
    options:
      kube_containerd_version:
        description: Version of containerd to install, even on nodes with a newer patch.
        type: str
        default_text: from the inventory, or pinned
        metavar: VERSION
        aliases: [kube_bundle_containerd_version]
      kube_runc_version:
        description: Version of runc to install, even on nodes with a newer one.
        type: str
        default_text: from the inventory, or pinned
        metavar: VERSION
      nodes:
        description: Upgrade only these nodes, separated by commas. A name that starts with V(!) is excluded.
        default_text: all
        metavar: cp1,w1
        source: extra_vars
      roll_until:
        aliases: [upgrade_until]
      roll_batch:
        aliases: [upgrade_batch]
      allow_downtime:
        aliases: [upgrade_allow_downtime]
