---
short_description: Return the cluster to service after a shutdown or a power outage
description: >-
  Waits until the machines respond and are healthy, removes the cordons that C(shutdown) has set, and verifies the
  cluster. It does not power on machines.
argument_specs:
  startup:
    short_description: Options of the startup playbook
    topic: Reboot and power off
    position: 4
    guide: maintenance.md#start-after-a-power-outage
    changes: The cordons and records that C(shutdown) has left.
    check_mode: Print all findings and the plan, without waiting.
    imports: [verify]
    one_stage: only uncordons, after its plan and its health checks
    examples: ansible-playbook quorum.kubeadm.startup -i cluster
    option_sets: [serving]
    options:
      startup_timeout:
        description: How long to wait for the machines to respond, and then again for them to become healthy.
        type: int
        default: 600
        minimum: 1
        metavar: SECONDS
