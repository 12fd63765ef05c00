---
short_description: Make the settings in etcd match the hosts
description: >-
  Runs the last step of every restore again. It stores the settings that a control plane node is running with, so that a machine that
  joins gets the same ones. It works while machines are down, and restarts no control plane node.
argument_specs:
  reconcile:
    short_description: Options of the reconcile playbook
    topic: Backup and recovery
    position: 6
    changes: >-
      kubeadm-config, kubelet-config, the published CAs, the state of their rotation and flannel's annotations of the
      Nodes. After the restore of a snapshot from before C(change_endpoint) or C(migrate_cni), also kube-proxy and the pod
      network. After one from before a node's replacement, that node's pods restart.
    check_mode: Show what would be stored.
    one_stage: one plan, and then one module call that compares each object
    examples: ansible-playbook quorum.kubeadm.reconcile -i cluster
    options:
      nodes:
        description: The control plane node whose settings are stored.
        default_text: the first one with the newest version
        metavar: cp1
