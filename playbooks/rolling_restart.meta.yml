---
short_description: Apply changed settings, one node at a time
description: >-
  Applies changed inventory settings to a running cluster, one node at a time, with the same safety checks as an
  upgrade. Covers API server, controller manager and scheduler flags, the KubeletConfiguration, and the kubelet and
  containerd services.
argument_specs:
  rolling_restart:
    short_description: Options of the rolling_restart playbook
    topic: Upgrade and reconfigure
    position: 2
    guide: upgrade.md#rolling-restart
    changes: Components that run with outdated settings. Every node, or every node that you name, is drained in turn.
    check_mode: Print all findings and the plan.
    imports: [verify]
    changes_all_machines: true
    examples: ansible-playbook quorum.kubeadm.rolling_restart -i cluster
    option_sets: [roll, drain, drain_aliases, gates, daemon_sets, upgrade, serving]
    options:
      nodes:
        description: Restart only these nodes, separated by commas. A name that starts with V(!) is excluded.
        default_text: all
        metavar: cp1,w1
        source: extra_vars
        aliases: [restart_nodes]
      restart_pods:
        description: Static pods to restart even if their manifests are unchanged, separated by commas.
        type: str
        format: static_pods
        metavar: kube-apiserver
      restart_kubelet:
        description: Restart the kubelet even if nothing changed.
        type: bool
        default: false
      restart_containerd:
        description: Restart containerd even if nothing changed.
        type: bool
        default: false
      roll_until:
        aliases: [upgrade_until]
      roll_batch:
        aliases: [upgrade_batch]
      allow_downtime:
        aliases: [upgrade_allow_downtime]
