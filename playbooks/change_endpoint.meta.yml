---
short_description: Move a running cluster to another VIP, port or DNS name, or to local proxies
description: >-
  Moves a running cluster to the endpoint in the inventory: from a control plane node's own address to a VIP, to another VIP or
  port, to a DNS name, or to local proxies and back. The old endpoint keeps working until a second run retires it.
argument_specs:
  change_endpoint:
    short_description: Options of the change_endpoint playbook
    topic: Upgrade and reconfigure
    position: 7
    guide: endpoint.md#change-the-api-endpoint
    changes: >-
      The API server certificates, the load balancers and proxies, the kubeconfigs, kubeadm-config and cluster-info. The kubelets,
      kube-proxy and the pod network restart. No node is drained.
    check_mode: Print all findings and the plan.
    notes: >-
      First change kube_vip, kube_api_port, kube_control_plane_endpoint or kube_local_proxy in the inventory. To resume, run
      the same command again. To roll back, restore the old values and run it again.
    imports: [site, verify]
    changes_all_machines: true
    examples: |-
      ansible-playbook quorum.kubeadm.change_endpoint -i cluster
      ansible-playbook quorum.kubeadm.change_endpoint -i cluster -e endpoint_retire=true
    options:
      endpoint_retire:
        description: Stop serving the old endpoint, unless something still uses it.
        type: bool
        default: false
      endpoint_force:
        description: Retire the old endpoint even if clients or objects still use it.
        type: bool
        default: false
        skips_check: true
      endpoint_balancers:
        description: With endpoint_retire, also stop these dedicated load balancers, which have left kube_lb.
        type: list
        elements: str
        default: []
        metavar: HOST,HOST
      endpoint_watch_seconds:
        description: How long to watch for clients of the old endpoint before it is retired.
        type: int
        default: 15
        metavar: SECONDS
      roll_batch:
        description: Number or percentage of kubelets that restart at a time, after the first one.
        default: "20%"
        aliases: [endpoint_batch]
