---
short_description: Back up etcd and the PKI now
description: >-
  Takes one backup now: an etcd snapshot, verified by a test restore, and the PKI. Copies both to every destination and
  reads each copy back.
argument_specs:
  backup_etcd:
    short_description: Options of the backup_etcd playbook
    topic: Backup and recovery
    position: 2
    guide: backups.md
    changes: The backup tool and its configuration on the etcd hosts. The timer runs only with C(etcd_backup_enabled).
    check_mode: Show what would be done and what it requires.
    notes: >-
      Unreachable hosts are skipped. To take a backup without Ansible, run C(python3
      /usr/local/lib/quorum-kubeadm/etcd-backup.pyz --now) on an etcd host.
    examples: ansible-playbook quorum.kubeadm.backup_etcd -i cluster
    options: {}
