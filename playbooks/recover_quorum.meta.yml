---
short_description: Recover from permanent loss of etcd quorum
description: >-
  Rebuilds etcd as a single-member cluster from a surviving member or a snapshot, after a majority of members is
  permanently lost. Without the confirmation, it only reports what it found, how old that data is, and what would be
  lost.
argument_specs:
  recover_quorum:
    short_description: Options of the recover_quorum playbook
    topic: Backup and recovery
    position: 4
    guide: disaster-recovery.md#recover-quorum
    changes: Without the confirmation, it only starts static pods that an interrupted restart has stopped. With it, etcd and the control plane on one machine.
    check_mode: Same as a run without the confirmation.
    notes: >-
      If the run is interrupted, run the same command again to resume. Afterwards, join the other control plane nodes again.
    examples: ansible-playbook quorum.kubeadm.recover_quorum -i cluster
    option_sets: [restore]
    options:
      survivor:
        description: The member to rebuild from.
        type: str
        default_text: the member with the newest data
        metavar: HOST
      snapshot:
        description: Path of a snapshot on the survivor, to restore instead of the survivor's data.
        type: str
        metavar: PATH
      lost_nodes:
        aliases: [recover_lost]
      confirm:
        description: Confirmation text, printed by a run without this option.
        metavar: TEXT
        aliases: [recover_acknowledge]
