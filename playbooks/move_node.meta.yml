---
short_description: Change a node's address in place
description: >-
  Moves a worker or a control plane node to the address that the inventory has for it. The node keeps its name, its local data
  and its etcd member.
argument_specs:
  move_node:
    short_description: Options of the move_node playbook
    topic: Add and remove machines
    position: 3
    guide: endpoint.md#change-a-nodes-address
    changes: >-
      The node's kubelet, certificates, static pods, etcd peer URL and host-network pods, and the load balancers. It then
      runs C(site) without the add-ons.
    check_mode: Print all findings and the plan.
    notes: >-
      First give the machine its new address, and put that into the inventory. Remove the old address afterwards. If the
      run is interrupted, run the same command again to resume.
    imports: [site, verify]
    examples: ansible-playbook quorum.kubeadm.move_node -i cluster -e nodes=w1
    option_sets: [drain, drain_aliases, gates, daemon_sets]
    options:
      nodes:
        description: The node to move.
        required: true
        metavar: w1
        aliases: [node]
      allow_downtime:
        aliases: [move_allow_downtime]
