---
short_description: Inject one failure and measure its effect on clients
description: >-
  Injects one failure, measures what clients notice, and then reverts it. If the drill is not safe right now, it refuses
  and shows why. Writes a report, and fails if clients waited longer than expected.
argument_specs:
  drill:
    short_description: Options of the drill playbook
    topic: Build and inspect
    position: 7
    guide: drills.md
    changes: >-
      One machine, for about a minute. The machine reverts the failure itself if the run is killed or the machine
      reboots.
    check_mode: >-
      Print the target machine, every safety check, the expected client wait, and how the failure is reverted.
    imports: [verify]
    examples: ansible-playbook quorum.kubeadm.drill -i cluster -e drill=NAME
    options:
      drill:
        description: The failure to inject. Start with V(api_server).
        type: str
        required: true
        choices: [api_server, control_plane, load_balancer, worker_drained, worker_lost, ingress, partition]
        metavar: NAME
      confirm:
        description: The cluster name, C(kube_cluster_name), as confirmation. Not needed with C(--check).
        aliases: [drill_confirm]
      nodes:
        description: >-
          The target machine. By default, a control plane node that is not the etcd leader, the load balancer that holds the
          VIP, the node that holds the ingress address, or the first worker.
        metavar: HOST
        aliases: [drill_host]
      drill_service:
        description: For V(ingress), the Service of the ingress controller.
        type: str
        default_text: detected
        metavar: NS/NAME
      addon_gates_skip: {}
      drill_seconds:
        description: Duration of the failure, from 10 to 300, or 0 for as long as the drill needs.
        type: int
        default: 0
        metavar: SECONDS
      drill_rate:
        description: Probe requests of each kind per second, from 3 to 10. Use fewer on small machines.
        type: int
        default: 10
        metavar: N
      drill_directory:
        description: Directory on the Ansible host for the reports.
        type: path
        default_text: C(.drills) next to the inventory
        format: output_directory
        metavar: DIR
      kube_drill_allowed:
        description: Allow drills on this cluster. Set it in the cluster's inventory.
        type: bool
        default: false
