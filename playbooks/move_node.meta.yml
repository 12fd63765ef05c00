---
short_description: Change a node's address in place
description: >-
  Moves a worker or a control plane to the address that the inventory has for it. The node keeps its name, its local data
  and its etcd member.
argument_specs:
  move_node:
    short_description: Options of the move_node playbook
    changes: >-
      The node's kubelet, certificates, static pods, etcd peer URL and host-network pods, and the load balancers. It then
      runs C(site) without the add-ons.
    check_mode: Print all findings and the plan.
    notes: >-
      First give the machine its new address, and put that into the inventory. Remove the old address afterwards. If the
      run is interrupted, run the same command again to resume.
    imports: [site, verify]
    examples: ansible-playbook quorum.kubeadm.move_node -i INVENTORY -e node=w1
    options:
      node:
        description: The node to move.
        type: str
        required: true
        metavar: w1
        selects: machines
      move_allow_downtime:
        description: Accept API downtime on a cluster with one control plane, or two with stacked etcd.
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
