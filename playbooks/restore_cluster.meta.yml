---
short_description: Rebuild a cluster that lost all control plane nodes
description: >-
  Rebuilds the control plane nodes on fresh machines from the original CAs and an etcd snapshot. An external etcd cluster is
  rebuilt too. Workers are not reset; only their kubelets restart. If the control plane nodes still exist, use
  C(restore_etcd).
argument_specs:
  restore_cluster:
    short_description: Options of the restore_cluster playbook
    topic: Backup and recovery
    position: 5
    guide: disaster-recovery.md#restore-all-control-planes
    changes: The fresh control plane nodes and etcd machines, and then everything that C(site) changes.
    check_mode: Check the files and the machines, and print the plan.
    notes: >-
      If the run is interrupted, run the same command again to resume.
    imports: [site]
    examples: ansible-playbook quorum.kubeadm.restore_cluster -i cluster -e snapshot=PATH -e pki_archive=PATH
    option_sets: [restore]
    options:
      snapshot:
        description: Path of the snapshot on the Ansible host.
        type: str
        required: true
        metavar: PATH
      pki_archive:
        description: Path of a control plane node's decrypted PKI archive on the Ansible host.
        type: str
        required: true
        metavar: PATH
      restore_host:
        description: The control plane node to restore first.
        type: str
        default_text: the first in the inventory
        metavar: HOST
      confirm:
        description: >-
          Confirmation text, printed by a run without this option. It names all control plane nodes, such as
          V(lost-cp1,cp2,cp3).
        metavar: TEXT
        aliases: [restore_acknowledge]
