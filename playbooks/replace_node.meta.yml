---
short_description: Replace a machine, running or dead
description: >-
  Replaces a machine of any kind, running or dead. The new machine is prepared while the old one is still in service.
argument_specs:
  replace_node:
    short_description: Options of the replace_node playbook
    topic: Add and remove machines
    position: 2
    guide: nodes.md#replace-machines
    changes: The same as C(add_nodes) and C(remove_node), in whichever order is safer.
    check_mode: Print all findings and the plan.
    notes: If the new machine has a different name, remove the old one from the inventory afterwards.
    imports: [site, verify]
    examples: ansible-playbook quorum.kubeadm.replace_node -i cluster -e nodes=cp1
    option_sets: [drain, gates]
    unused_options: [remove_confirm_even, remove_confirm_no_tolerance]
    options:
      nodes:
        description: The machine to replace. A fresh machine may already be running under its name.
        required: true
        metavar: cp1
        aliases: [node]
      replacement:
        description: The new machine, if it has a different name. It must be in the same inventory groups.
        type: str
        metavar: cp4
      replace_anew:
        description: Rebuild a machine that is still in service. Otherwise it is left alone.
        type: bool
        default: false
      remove_confirm_local_volumes:
        description: Continue even if node-local PersistentVolumes or the last copies in Ceph are left behind.
        type: bool
        default: false
        skips_check: true
