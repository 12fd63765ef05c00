---
short_description: Remove machines permanently
description: >-
  Permanently removes machines of any kind, running or dead. Refuses to break etcd quorum, or to remove the last control
  plane node or the only load balancer.
argument_specs:
  remove_node:
    short_description: Options of the remove_node playbook
    topic: Add and remove machines
    position: 4
    guide: nodes.md#remove-machines
    changes: The removed machines, etcd membership and the load balancers.
    check_mode: Print all findings and the plan.
    notes: Remove the machines from the inventory afterwards, or C(site) will join them again.
    imports: [verify, monitoring]
    examples: ansible-playbook quorum.kubeadm.remove_node -i cluster -e nodes=cp2,cp3
    option_sets: [drain, gates]
    unused_options: [replace_anew]
    options:
      nodes:
        description: Exact inventory names of the machines, separated by commas.
        required: true
        metavar: cp2,cp3
        aliases: [node]
      remove_confirm_even:
        description: Continue even if an even number of etcd voters remains.
        type: bool
        default: false
        skips_check: true
      remove_confirm_no_tolerance:
        description: Continue even if etcd cannot tolerate another failure afterwards.
        type: bool
        default: false
        skips_check: true
      remove_confirm_local_volumes:
        description: Continue even if node-local PersistentVolumes or the last copies in Ceph are left behind.
        type: bool
        default: false
        skips_check: true
