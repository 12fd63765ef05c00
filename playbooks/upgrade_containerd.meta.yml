---
short_description: Upgrade containerd and runc
description: >-
  Upgrades containerd and runc to the versions pinned for C(kube_version), one node at a time, with the same safety
  checks as an upgrade. Skips nodes that are up to date. Kubernetes is not upgraded, so C(kube_version) must be the
  running version.
argument_specs:
  upgrade_containerd:
    short_description: Options of the upgrade_containerd playbook
    changes: The container runtime.
    check_mode: Print all findings and the plan.
    imports: [verify]
    changes_all_machines: true
    examples: ansible-playbook quorum.kubeadm.upgrade_containerd -i INVENTORY
    options:
      kube_bundle_containerd_version:
        description: Version of containerd to install, as an intermediate step.
        type: str
        default_text: the one pinned for C(kube_version)
        metavar: VERSION
      upgrade_until:
        description: Stop after this node.
        type: str
        metavar: HOST
        selects: last
      upgrade_batch:
        description: Number or percentage of workers to take out of service at a time.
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
      upgrade_worker_stable_seconds:
        description: How long a worker must stay healthy before the next one starts.
        type: float
        default: 5
        minimum: 0
        metavar: SECONDS
      upgrade_allow_downtime:
        description: Accept API downtime on a cluster with one control plane, or two with stacked etcd.
        type: bool
        default: false
      upgrade_allow_deprecated_apis:
        description: Continue even if clients still use APIs that the target version removes.
        type: bool
        default: false
      upgrade_record_directory:
        description: Directory on the controller for the record of the run.
        type: path
        default_text: C(.upgrades) next to the inventory
        format: output_directory
        metavar: DIR
      upgrade_availability_file:
        description: JSON output of an availability prober, to include in the record.
        type: path
        metavar: FILE
