---
short_description: Take over a cluster that was built with kubeadm
description: >-
  Derives the inventory from a running kubeadm cluster, takes a verified backup, and takes over the nodes one at a time.
  containerd and the kubelet restart, but no container does. The cluster keeps its settings.
  An etcd that kubeadm does not run is converted one member at a time.
argument_specs:
  adopt:
    short_description: Options of the adopt playbook
    topic: Build and inspect
    position: 2
    guide: adopt.md
    changes: >-
      adopted.yml next to the inventory, the binaries and services of every node, and the ConfigMaps kubeadm-config and
      kubelet-config.
    check_mode: Run every check, and print the inventory, the differences, and the path to a highly available cluster.
    notes: If the run is interrupted, run the same command again to resume.
    imports: [verify]
    examples: ansible-playbook quorum.kubeadm.adopt -i cluster --check
    options:
      allow_downtime:
        description: Accept API downtime while an etcd with one or two members is converted.
      adopt_vip:
        description: Put the hand-built keepalived and HAProxy of an adopted cluster under kube_lb.
        type: bool
        default: false
      adopt_vip_accept_losses:
        description: Let O(adopt_vip) drop notify scripts, restricted binds and a backend's access rules.
        type: bool
        default: false
        skips_check: true
      adopt_vip_rollback:
        description: Restore the keepalived and HAProxy from before O(adopt_vip).
        type: bool
        default: false
      adopt_rollback:
        description: Restore the files and ConfigMaps from before the adoption. Possible until the endpoint or a version changes.
        type: bool
        default: false
