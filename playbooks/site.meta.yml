---
short_description: Build a cluster, or join new machines to it
description: >-
  Turns fresh machines into a cluster and joins machines that are new in the inventory. Applies labels, taints and
  add-ons, then runs C(verify).
argument_specs:
  site:
    short_description: Options of the site playbook
    topic: Build and inspect
    position: 1
    guide: install.md#build-the-cluster
    changes: >-
      Only what is missing, and the add-ons in C(kube_addons), which it updates and prunes. It never upgrades, removes or
      resets a node, and never restarts one that is in service.
    check_mode: Print all findings and the plan. If machines are new, the run ends there. Otherwise it also shows what would change.
    imports: [verify, monitoring]
    examples: ansible-playbook quorum.kubeadm.site -i cluster
    option_sets: [serving]
    options:
      roll_batch:
        description: Number or percentage of workers that join in parallel.
        default: 100
        aliases: [kube_worker_batch]
      addon_wait_seconds:
        description: How long to wait for an add-on that makes no progress.
        type: int
        default: 600
        minimum: 1
        metavar: SECONDS
