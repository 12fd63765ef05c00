---
short_description: Remove an add-on
description: >-
  Deletes the objects of an add-on that is no longer in C(kube_addons). Refuses while another add-on requires it, or while
  your objects depend on it. Keeps and lists its CustomResourceDefinitions, namespaces and claims.
argument_specs:
  remove_addon:
    short_description: Options of the remove_addon playbook
    topic: Add-ons
    position: 1
    guide: addons.md#remove-an-add-on
    changes: Only the add-on's objects.
    check_mode: Print what depends on the add-on, or what would be deleted and kept.
    notes: If the run is interrupted, run the same command again to resume.
    one_stage: one action, which plans before it deletes
    examples: ansible-playbook quorum.kubeadm.remove_addon -i cluster -e addon=metallb -e confirm=CLUSTER
    options:
      addon:
        description: The name of the add-on.
        type: str
        required: true
        metavar: metallb
      confirm:
        description: The cluster name, C(kube_cluster_name), as confirmation. Without it, the run stops after the plan.
        aliases: [addon_confirm]
      addon_wait_seconds:
        description: How long to wait for an add-on that makes no progress.
        type: int
        default: 600
        minimum: 1
        metavar: SECONDS
