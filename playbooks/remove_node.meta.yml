---
short_description: Remove machines permanently
description: >-
  Permanently removes machines of any kind, running or dead. Refuses to break etcd quorum, or to remove the last control
  plane or the only load balancer.
argument_specs:
  remove_node:
    short_description: Options of the remove_node playbook
    changes: The removed machines, etcd membership and the load balancers.
    check_mode: Print all findings and the plan.
    notes: Remove the machines from the inventory afterwards, or C(site) will join them again.
    imports: [verify, monitoring]
    examples: ansible-playbook quorum.kubeadm.remove_node -i INVENTORY -e node=cp2,cp3
    options:
      node:
        description: Exact inventory names of the machines, separated by commas.
        type: str
        required: true
        metavar: cp2,cp3
        selects: machines
      remove_confirm_even:
        description: Continue even if an even number of etcd voters remains.
        type: bool
        default: false
      remove_confirm_no_tolerance:
        description: Continue even if etcd cannot tolerate another failure afterwards.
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
