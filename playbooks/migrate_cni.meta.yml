---
short_description: Migrate from flannel to Cilium
description: >-
  Migrates a running cluster from flannel to Cilium, node by node, following the upstream Cilium procedure: both
  networks run at once, and pods can reach each other throughout. Set the target in the inventory with C(kube_cni),
  C(kube_proxy) and C(kube_cni_cilium_pod_cidr). Until the last node has migrated, you can roll back by setting
  C(kube_cni) to V(flannel).
argument_specs:
  migrate_cni:
    short_description: Options of the migrate_cni playbook
    topic: Upgrade and reconfigure
    position: 6
    guide: pod-network.md#migrate-from-flannel-to-cilium
    changes: The pod network. Each node is drained and its pods get new addresses. No machine reboots.
    check_mode: Print all findings and the plan.
    notes: If the run is interrupted, run the same command again to resume.
    imports: [verify]
    changes_all_machines: true
    examples: ansible-playbook quorum.kubeadm.migrate_cni -i cluster
    option_sets: [drain, drain_aliases, gates, daemon_sets, probes]
    # It drains several control planes at once, so their API servers and etcd members must keep running.
    unused_options: [roll_drained_tasks]
    options:
      roll_until:
        default_text: all
        aliases: [migrate_until]
      roll_batch:
        description: Number or percentage of nodes to migrate at a time.
        aliases: [migrate_batch]
      roll_pools: {}
      roll_only: {}
      roll_batches: {}
      roll_before_tasks: {}
      roll_after_tasks: {}
