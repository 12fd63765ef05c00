---
short_description: Patch and reboot machines, one at a time
description: >-
  Drains, optionally patches, reboots and checks every kind of machine, with the same safety checks as an upgrade. etcd
  leadership and the VIP move away first. A second run resumes an interrupted one.
argument_specs:
  reboot:
    short_description: Options of the reboot playbook
    changes: Every machine, or every machine that you select, is taken out of service and rebooted in turn.
    check_mode: Print all findings and the plan.
    imports: [verify]
    changes_all_machines: true
    examples: ansible-playbook quorum.kubeadm.reboot -i INVENTORY -e reboot_upgrade_packages=true -e reboot_only_if_needed=true
    options:
      reboot_hosts:
        description: Reboot only these machines, separated by commas. A name that starts with V(!) is excluded.
        type: list
        elements: str
        default_text: all
        metavar: cp1,w1
        selects: machines
      reboot_only_if_needed:
        description: Reboot only machines on which installed updates are waiting for it.
        type: bool
        default: false
      reboot_upgrade_packages:
        description: Upgrade the OS packages after the drain. Kubernetes and containerd keep their versions.
        type: bool
        default: false
      reboot_batch:
        description: Number or percentage of workers to take out of service at a time.
        type: raw
        default: 1
        format: batch
        metavar: N
      reboot_allow_downtime:
        description: Accept API downtime with one control plane, one load balancer, or fewer than three etcd members.
        type: bool
        default: false
      reboot_resume:
        description: Skip the machines that an interrupted run has rebooted.
        type: bool
        default: true
      reboot_timeout:
        description: How long a machine may take to reboot and become healthy.
        type: int
        default: 1200
        minimum: 1
        metavar: SECONDS
      reboot_stable_seconds:
        description: How long a machine must stay healthy before it returns to service.
        type: float
        default: 15
        minimum: 0
        metavar: SECONDS
      roll_pools:
        description: Inventory groups to process in this order, separated by commas. Other nodes go last.
        type: list
        elements: str
        metavar: ingress,general
      roll_only:
        description: Change only the machines in these inventory groups, separated by commas.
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
