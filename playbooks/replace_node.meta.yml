---
short_description: Replace a machine, running or dead
description: >-
  Replaces a machine of any kind, running or dead. The new machine is prepared while the old one is still in service.
argument_specs:
  replace_node:
    short_description: Options of the replace_node playbook
    changes: The same as C(add_nodes) and C(remove_node), in whichever order is safer.
    check_mode: Print all findings and the plan.
    notes: If the new machine has a different name, remove the old one from the inventory afterwards.
    imports: [site, verify]
    examples: ansible-playbook quorum.kubeadm.replace_node -i INVENTORY -e node=cp1
    options:
      node:
        description: The machine to replace. A fresh machine may already be running under its name.
        type: str
        required: true
        metavar: cp1
        selects: machines
      replacement:
        description: The new machine, if it has a different name. It must be in the same inventory groups.
        type: str
        metavar: cp4
      replace_anew:
        description: Rebuild a machine that is still in service. Otherwise it is left alone.
        type: bool
        default: false
      remove_confirm_local_volumes:
        description: Continue even if node-local PersistentVolumes are left behind.
        type: bool
        default: false
      drain_policy:
        description: >-
          What to do when a PodDisruptionBudget blocks an eviction: V(fail), V(wait) or V(force).
        type: str
        default: fail
        choices: [fail, wait, force]
        metavar: POLICY
      drain_seconds:
        description: Timeout for draining one node.
        type: int
        default: 300
        minimum: 0
        metavar: SECONDS
      drain_wait_seconds:
        description: Drain timeout with O(drain_policy=wait), and for Rook and Longhorn pods.
        type: int
        default: 3600
        minimum: 0
        metavar: SECONDS
      drain_unmanaged:
        description: >-
          What to do with pods that no controller would recreate: V(fail) or V(delete).
        type: str
        default: fail
        choices: [fail, delete]
        metavar: delete
      addon_gate_seconds:
        description: How long to wait before each drain for the add-ons' gates, such as a healthy Ceph or a finished backup.
        type: int
        default: 3600
        minimum: 0
        metavar: SECONDS
      addon_gates_skip:
        description: Drain without waiting for the gates of these add-ons, separated by commas.
        type: list
        elements: str
        metavar: rook-ceph
