---
short_description: Join specific new machines
description: >-
  Joins machines that are new in the inventory. It runs C(site) on only those machines and the hosts that they affect.
argument_specs:
  add_nodes:
    short_description: Options of the add_nodes playbook
    topic: Add and remove machines
    position: 1
    guide: nodes.md#add-machines
    changes: >-
      The new machines, the load balancers and local proxies if a control plane node joins, and the API servers if an etcd machine joins.
    check_mode: Print all findings and the plan.
    imports: [site]
    without_run_lock: only validates before it imports site, which takes the lock
    examples: ansible-playbook quorum.kubeadm.add_nodes -i cluster -e nodes=w4,w5
    options:
      nodes:
        description: Exact inventory names of the new machines, separated by commas.
        required: true
        metavar: w4,w5
        source: any
