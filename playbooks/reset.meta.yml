---
short_description: Remove the cluster from hosts
description: >-
  Deletes the services, configuration and credentials of this collection, kubeadm, the kubelet and the pod network.
  Keeps packages, binaries, images and backups. Works without the API, and lists the keys and cluster data that remain.
argument_specs:
  reset:
    short_description: Options of the reset playbook
    topic: Add and remove machines
    position: 6
    guide: nodes.md#reset-machines
    changes: The hosts that you name, and the monitors if you reset all hosts.
    check_mode: Show what would be done.
    notes: >-
      It refuses to reset a host that is still a node or an etcd member of a running cluster; use C(remove_node)
      instead. You can always reset all hosts of a cluster together.
    examples: ansible-playbook quorum.kubeadm.reset -i cluster -e nodes=w1,w2 -e confirm=CLUSTER
    options:
      nodes:
        description: Exact inventory names, separated by commas, or V(all) for the whole cluster.
        required: true
        aliases: [reset_hosts]
      confirm:
        description: The cluster name, C(kube_cluster_name), as confirmation.
        required: true
        aliases: [reset_confirm]
      reset_delete_data:
        description: Delete the etcd data instead of renaming it.
        type: bool
        default: false
      reset_cni_files:
        description: Files in C(/etc/cni/net.d) that a custom pod network created, separated by commas.
        type: str
        metavar: 10-own.conf
