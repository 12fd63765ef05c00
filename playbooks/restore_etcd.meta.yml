---
short_description: Roll etcd back to a snapshot
description: >-
  Restores a snapshot on all etcd members, or on those that remain. Everything written after the snapshot is lost.
  Without the confirmation, it only reports what it found, how old the snapshot is, and what would be lost.
argument_specs:
  restore_etcd:
    short_description: Options of the restore_etcd playbook
    topic: Backup and recovery
    position: 3
    guide: disaster-recovery.md#restore-a-snapshot
    changes: Nothing without the confirmation. With it, etcd and all control plane nodes at once.
    check_mode: Same as a run without the confirmation.
    notes: >-
      Before anything is stopped, the snapshot is verified, copied to every member, and restored next to the current
      data. If the run is interrupted, run the same command again to resume.
    examples: ansible-playbook quorum.kubeadm.restore_etcd -i cluster -e snapshot=PATH
    option_sets: [restore, serving]
    options:
      snapshot:
        description: Path of the snapshot on the Ansible host, a control plane node or an etcd host.
        type: str
        required: true
        metavar: PATH
      snapshot_host:
        description: If several hosts have different files at that path, the host whose file to use. V(localhost) means the Ansible host.
        type: str
        metavar: HOST
      lost_nodes:
        aliases: [restore_lost]
      confirm:
        description: Confirmation text, printed by a run without this option.
        metavar: TEXT
        aliases: [restore_acknowledge]
