---
short_description: Back up the cluster and power it off
description: >-
  Takes a verified backup, cordons the nodes, and powers off the workers and monitors, the control plane nodes, etcd and the
  load balancers, in this order. Pods are not evicted.
argument_specs:
  shutdown:
    short_description: Options of the shutdown playbook
    topic: Reboot and power off
    position: 3
    guide: maintenance.md#shut-down-a-cluster
    changes: Every machine is powered off.
    check_mode: Print all findings and the plan.
    imports: [backup_etcd]
    notes: To return the cluster to service, power on its machines and run C(startup).
    changes_all_machines: true
    examples: ansible-playbook quorum.kubeadm.shutdown -i cluster -e confirm=CLUSTER
    option_sets: [gates]
    options:
      confirm:
        description: The cluster name, C(kube_cluster_name), as confirmation.
        required: true
        aliases: [shutdown_confirm]
      shutdown_backup:
        description: Take a backup first, and stop if it fails.
        type: bool
        default: true
        if_false: Power off without taking a backup first.
        skips_check: true
      shutdown_skip_unreachable:
        description: Continue without the machines that do not respond.
        type: bool
        default: false
        skips_check: true
      shutdown_timeout:
        description: How long a machine may take to stop.
        type: int
        default: 600
        minimum: 1
        metavar: SECONDS
