---
short_description: Upgrade or reconfigure the pod network
description: >-
  Upgrades the pod network to the release pinned by this collection, and applies changed settings. All nodes get the
  images and plugins first, and then the manifest is applied. The pod network's own pods are replaced one node at a
  time, and other pods keep their connectivity. The API and a small workload are probed throughout, and the rollout
  stops if they do not respond. A switch of flannel between vxlan and wireguard happens on all nodes at once instead,
  and briefly interrupts pod traffic between nodes.
argument_specs:
  upgrade_cni:
    short_description: Options of the upgrade_cni playbook
    topic: Upgrade and reconfigure
    position: 4
    guide: pod-network.md#upgrade-the-pod-network
    changes: The pod network.
    check_mode: Print the plan and validate the manifest.
    imports: [verify]
    changes_all_machines: true
    examples: ansible-playbook quorum.kubeadm.upgrade_cni -i cluster
    option_sets: [probes]
    options: {}
