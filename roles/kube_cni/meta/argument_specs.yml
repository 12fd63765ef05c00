---
argument_specs:
  main:
    short_description: Install the pod network
    description: Applies flannel, Cilium, Calico or a manifest of your own. C(kube_cni) selects which.
    options: &options
      kube_cni_kubeconfig:
        description: Path of the administrator's kubeconfig on the host C(kube_api_via).
        type: path
        default: "{{ kube_kubeconfig }}"
      kube_cni_api_urls:
        description: URLs of API servers, tried in order. Empty for the one in the kubeconfig.
        type: list
        elements: str
        default: []
      kube_cni_manifest:
        description: Path of your own manifest on the controller, for C(kube_cni=manifest).
        type: str
        default: ""
      kube_cni_flannel_image:
        description: Image of flannel.
        type: str
        default: ghcr.io/flannel-io/flannel:v{{ kube_version | quorum.kubeadm.release_component('flannel') }}
      kube_cni_flannel_backend:
        description: How flannel transports packets between the nodes.
        type: str
        default: vxlan
        choices: [vxlan, host-gw, wireguard]
      kube_cni_release_file:
        description:
          - Path of the published chart of Cilium or manifest of Calico on the controller, for controllers that cannot download
            it. Its checksum is verified.
        type: str
        default: ""
      kube_cni_nodes:
        description: How many nodes the cluster has. With several, Cilium's operator runs twice.
        type: int
        default: 2
      kube_cni_cilium_routing:
        description:
          - How Cilium transports packets between the nodes. V(native) sends them as they are, by routes, which needs all nodes
            in one network segment.
        type: str
        default: vxlan
        choices: [vxlan, native]
      kube_cni_cilium_hubble:
        description: Whether Cilium's agents record connections for C(hubble observe).
        type: bool
        default: false
      kube_cni_cilium_l7:
        description: Whether Cilium enforces policies for HTTP and DNS. This needs an Envoy on every node.
        type: bool
        default: false
      kube_cni_cilium_values:
        description: More values for Cilium's chart. They are merged with those of this collection, and the plan shows them.
        type: dict
        default: {}
      kube_cni_cilium_pod_cidr:
        description:
          - Network of the pods, if Cilium does not take that of C(kube_pod_cidr). A cluster that comes from flannel has one, and
            Cilium's packets then use port 8473/udp. It cannot be changed later.
        type: str
        default: ""
      kube_cni_is_second:
        description: Whether Cilium starts beside another pod network, and serves no pod until it is given nodes.
        type: bool
        default: false
      kube_cni_calico_backend:
        description:
          - How Calico transports packets between the nodes. V(bgp) sends them as they are and needs a network that knows the
            routes, or all nodes in one segment.
        type: str
        default: vxlan
        choices: [vxlan, bgp]
      kube_cni_upgrades:
        description: Whether to put the collection's release of Cilium or Calico in place of another one that runs.
        type: bool
        default: false
  plan:
    short_description: Plan the upgrade of the pod network
    description: Compares the running release with that of the collection, prints the plan, and fails if its publisher does not support it.
    options: *options
  watched:
    short_description: Install the pod network while clients are measured
    description:
      - Like C(main), and waits until it runs on all nodes. Meanwhile the API and a small workload are asked, and no more nodes are
        changed if they do not answer.
    options:
      <<: *options
      kube_cni_client_rate:
        description: Requests of each kind in a second while the pod network of a running cluster changes; 2 for small machines.
        type: int
        default: 4
      kube_cni_client_seconds:
        description: How many seconds a client may wait while the pod network of a running cluster changes.
        type: int
        default: 10
      kube_cni_workload_image:
        description: Image of the workload (agnhost). Empty to ask only the API.
        type: str
        default: ""
  inputs:
    short_description: Load the variables
    description: Runs nothing. For plays that use the variables of this role.
    options: {}
  remove:
    short_description: Remove a pod network that no pod uses any more
    description: The end of a migration. Refuses while the network is still used.
    options:
      <<: *options
      kube_cni_removed:
        description: The pod network to remove.
        type: str
        required: true
        choices: [flannel, cilium]
