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
    changes: The pod network. Each node is drained and its pods get new addresses. No machine reboots.
    check_mode: Print all findings and the plan.
    notes: If the run is interrupted, run the same command again to resume.
    imports: [verify]
    changes_all_machines: true
    examples: ansible-playbook quorum.kubeadm.migrate_cni -i INVENTORY
    options:
      migrate_until:
        description: Stop after this node, and leave the rest unchanged.
        type: str
        default_text: all
        metavar: NODE
        selects: last
      migrate_batch:
        description: Number or percentage of nodes to migrate at a time.
        type: raw
        default: 1
        format: batch
        metavar: N
      roll_pools:
        description: Inventory groups to process in this order, separated by commas. Other nodes go last.
        type: list
        elements: str
        metavar: ingress,general
      roll_only:
        description: Change only the nodes in these inventory groups, separated by commas.
        type: list
        elements: str
        default_text: all
        metavar: ingress
        selects: groups
      roll_batches:
        description: "Batch size of each inventory group, as a mapping. For example, C({ingress: 1, general: 25%})."
        type: raw
        format: batch_by_pool
        metavar: MAPPING
      roll_before_tasks:
        description: Task files to run on each machine before it is taken out of service, separated by commas.
        type: list
        elements: str
        metavar: FILE
      roll_after_tasks:
        description: Task files to run on each machine after it has returned to service, separated by commas.
        type: list
        elements: str
        metavar: FILE
      kube_cni_client_seconds:
        description: Longest acceptable client wait, from 2 to 3600.
        type: int
        default: 10
        metavar: SECONDS
      kube_cni_client_rate:
        description: Probe requests of each kind per second, from 1 to 10. Use 2 on small machines.
        type: int
        default: 4
        metavar: N
      kube_verify_image:
        description: Probe pod image, for registries that lack the Kubernetes test images.
        type: str
        default_text: agnhost
        metavar: IMAGE
      drain_policy:
        description: >-
          What to do when a PodDisruptionBudget blocks an eviction: V(fail), V(wait) or V(force).
        type: str
        default: fail
        choices: [fail, wait, force]
        metavar: POLICY
        aliases: [upgrade_drain_policy]
      drain_seconds:
        description: Timeout for draining one node.
        type: int
        default: 300
        minimum: 0
        metavar: SECONDS
        aliases: [upgrade_drain_seconds]
      drain_wait_seconds:
        description: Drain timeout with O(drain_policy=wait), and for Rook and Longhorn pods.
        type: int
        default: 3600
        minimum: 0
        metavar: SECONDS
        aliases: [upgrade_drain_wait_seconds]
      drain_unmanaged:
        description: >-
          What to do with pods that no controller would recreate: V(fail) or V(delete).
        type: str
        default: fail
        choices: [fail, delete]
        metavar: delete
        aliases: [upgrade_drain_unmanaged]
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
