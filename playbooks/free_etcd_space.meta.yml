---
short_description: Reclaim space in etcd
description: >-
  Compacts etcd, defragments one member at a time with the leader last, clears the alarms, and shows how much space was
  freed. Works for stacked and external etcd, even when the quota is full and etcd rejects all writes.
argument_specs:
  free_etcd_space:
    short_description: Options of the free_etcd_space playbook
    topic: Backup and recovery
    position: 1
    guide: troubleshooting.md#no-space-in-etcd
    changes: Old revisions and unused space in the etcd databases. No Kubernetes object changes.
    check_mode: Show what would be done.
    changes_all_machines: true
    one_stage: one module call, which plans all of its steps
    examples: ansible-playbook quorum.kubeadm.free_etcd_space -i cluster
    options:
      allow_downtime:
        description: >-
          Accept a few seconds of etcd downtime with one or two members. Only needed before the quota is reached.
        aliases: [free_allow_downtime]
