---
short_description: Rotate or extend the CAs and the service account key
description: >-
  Replaces the cluster CA, the front-proxy CA, the etcd CA and the service account key without restarting your workloads. The
  old keys keep working until a second run drops them.
argument_specs:
  rotate_ca:
    short_description: Options of the rotate_ca playbook
    topic: Certificates and keys
    position: 2
    guide: ca-rotation.md
    changes: >-
      The CAs, certificates and kubeconfigs on every machine, and the CAs in the cluster. Control plane nodes and etcd members
      restart one at a time in each stage, and so do the kubelets. No node is drained. A drop or an extension also restarts
      kube-proxy, CoreDNS and the pod network.
    check_mode: Print the plan, and what still depends on the old keys.
    notes: If the run is interrupted, run the same command again to resume.
    imports: [backup_etcd, verify]
    changes_all_machines: true
    examples: |-
      ansible-playbook quorum.kubeadm.rotate_ca -i cluster
      ansible-playbook quorum.kubeadm.rotate_ca -i cluster -e rotate_drop=true
    options:
      rotate:
        description: What to rotate, separated by commas, from V(ca), V(front-proxy), V(etcd) and V(service-account).
        type: list
        elements: str
        default_text: all
        metavar: NAMES
      rotate_mode:
        description: >-
          V(extend) reissues the CAs with their keys. V(leak) shuts out a leaked admin.conf first, and drops the old keys in
          the same run.
        type: str
        choices: [rotate, extend, leak]
        default_text: rotate
        metavar: MODE
      rotate_drop:
        description: Stop trusting the old keys, unless something still depends on them.
        type: bool
        default: false
      rotate_force:
        description: Drop the old keys even if something depends on them.
        type: bool
        default: false
        skips_check: true
      rotate_watch_minutes:
        description: A client blocks the drop if it has used an old certificate within this many minutes.
        type: int
        default: 1440
        metavar: MINUTES
      rotate_rollback:
        description: Return to the old keys. This is possible until the drop.
        type: bool
        default: false
      rotate_token_secrets:
        description: Reissue the tokens in service account token Secrets.
        type: bool
        default: false
      rotate_leak_days:
        description: After a leak, list the objects that were written in this many days.
        type: int
        default: 30
        metavar: DAYS
      allow_downtime:
        description: Accept API downtime on a cluster with one control plane node, or with fewer than three etcd members.
        aliases: [rotate_allow_downtime]
      roll_batch:
        description: Number or percentage of kubelets that restart at a time, after the first one.
        default: "20%"
        aliases: [rotate_batch]
