---
short_description: Upgrade Kubernetes, one node at a time
description: >-
  Upgrades a running cluster to another Kubernetes version, one node at a time, while it stays in service. If a step is
  unsafe or fails, the run stops, and the same command resumes from there.
argument_specs:
  upgrade:
    short_description: Options of the upgrade playbook
    topic: Upgrade and reconfigure
    position: 1
    guide: upgrade.md
    changes: The versions of Kubernetes, stacked etcd, CoreDNS and kube-proxy.
    check_mode: Print all findings and the plan.
    imports: [verify]
    changes_all_machines: true
    examples: ansible-playbook quorum.kubeadm.upgrade -i cluster -e kube_version=VERSION
    option_sets: [roll, drain, drain_aliases, gates, daemon_sets, upgrade, serving]
    unused_options: [restart_pods]
    options:
      kube_version:
        description: Target Kubernetes version. Required unless the inventory sets it.
        type: str
        default_text: from the inventory
        metavar: VERSION
      nodes:
        description: >-
          Upgrade only these nodes, separated by commas. A name that starts with V(!) is excluded. A worker is refused until
          every control plane node is upgraded or selected.
        default_text: all
        metavar: cp1,w1
        source: extra_vars
      roll_until:
        aliases: [upgrade_until]
      roll_batch:
        aliases: [upgrade_batch]
      upgrade_stage_batch:
        description: Number or percentage of workers that download the new software in parallel.
        type: raw
        default: 10
        format: batch
        metavar: N
      allow_downtime:
        aliases: [upgrade_allow_downtime]
      upgrade_allow_unsupported_addons:
        description: Continue even if an installed add-on does not support the target version.
        type: bool
        default: false
        skips_check: true
