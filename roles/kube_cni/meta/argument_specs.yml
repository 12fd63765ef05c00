---
argument_specs:
  main:
    short_description: Install the pod network
    description: Applies flannel, Cilium, Calico or a custom manifest, as selected by C(kube_cni).
    options: &options
      kube_cni_kubeconfig:
        description: Path of the administrator's kubeconfig on the host C(kube_api_via).
        type: path
        default: "{{ kube_kubeconfig }}"
      kube_cni_api_urls:
        description: API server URLs, tried in order. If empty, the server in the kubeconfig is used.
        type: list
        elements: str
        default: []
      kube_cni_manifest:
        description: Path of a custom manifest on the Ansible host, for C(kube_cni=manifest).
        type: str
        default: ""
      kube_cni_flannel_image:
        description: The flannel image. Unlike C(kube_flannel_version), a change of it is also applied by C(site).
        type: str
        default: ghcr.io/flannel-io/flannel:v{{ kube_version | quorum.kubeadm.release_component('flannel', kube_flannel_version) }}
      kube_cni_flannel_backend:
        description:
          - The flannel backend that carries traffic between nodes. The C(upgrade_cni) playbook switches a running cluster between
            V(vxlan) and V(wireguard).
        type: str
        default: vxlan
        choices: [vxlan, host-gw, wireguard]
      kube_cni_flannel_port:
        description: The UDP port of flannel's C(vxlan) backend. Choose another one if VMware NSX drops the default.
        type: int
        default: 8472
      kube_cni_release_file:
        description:
          - Path of the upstream Cilium chart or Calico manifest on the Ansible host, for use when it cannot be downloaded. Its
            checksum is verified.
        type: str
        default: ""
      kube_cni_nodes:
        description: Number of nodes in the cluster. With more than one, the Cilium operator runs two replicas.
        type: int
        default: 2
      kube_cni_cilium_routing:
        description:
          - How Cilium carries traffic between nodes. V(native) routes packets without encapsulation, and requires all nodes to be
            on one network segment.
        type: str
        default: vxlan
        choices: [vxlan, native]
      kube_cni_cilium_hubble:
        description: Record flows in the Cilium agents for C(hubble observe).
        type: bool
        default: false
      kube_cni_cilium_l7:
        description: Enforce HTTP and DNS policies in Cilium. This runs Envoy on every node.
        type: bool
        default: false
      kube_cni_cilium_values:
        description: Additional Helm values for the Cilium chart. They are merged with the collection's values and shown in the plan.
        type: dict
        default: {}
      kube_cni_cilium_pod_cidr:
        description:
          - A separate pod CIDR for Cilium, instead of C(kube_pod_cidr). A cluster that migrates from flannel needs one, and
            Cilium then uses port 8473/udp. It cannot be changed later.
        type: str
        default: ""
      kube_cni_is_second:
        description: Start Cilium alongside another pod network. It serves no pods until nodes are migrated to it.
        type: bool
        default: false
      kube_cni_calico_backend:
        description:
          - How Calico carries traffic between nodes. V(bgp) routes packets without encapsulation, and requires either a network
            that knows the routes or all nodes on one segment.
        type: str
        default: vxlan
        choices: [vxlan, bgp]
      kube_cni_calico_mtu:
        description:
          - The MTU of Calico's pod interfaces and tunnels. Use the MTU of the nodes' network, minus 50 with V(vxlan).
          - With V(0), Calico derives it from interfaces with names like C(eth0) and C(ens3), and ignores all others.
          - A change restarts Calico one node at a time. Running pods keep their MTU until they are recreated.
        type: int
        default: 0
      kube_cni_restored:
        description:
          - The cluster comes from a restored snapshot. A pod network is then removed although pods have its addresses, and flannel
            gets the inventory's version.
        type: bool
        default: false
      kube_cni_upgrades:
        description: Replace a different running release of flannel, Cilium or Calico with the collection's release.
        type: bool
        default: false
      kube_cni:
        description: Shared variable. See the C(kube_inputs) role.
        type: str
        choices: [flannel, cilium, calico, manifest, none]
      kube_local_proxy:
        description: Shared variable. See the C(kube_inputs) role.
        type: bool
      kube_local_proxy_port:
        description: Shared variable. See the C(kube_inputs) role.
        type: int
      kube_api_port:
        description: Shared variable. See the C(kube_inputs) role.
        type: int
      kube_source:
        description: Shared variable. See the C(kube_inputs) role.
        type: str
        choices: [public, mirror, bundle]
      kube_source_checksums:
        description: Shared variable. See the C(kube_inputs) role.
        type: dict
      kube_source_logins:
        description: Shared variable. See the C(kube_inputs) role.
        type: dict
        no_log: true
  plan:
    short_description: (Internal) Plan the pod network upgrade
    description:
      - Compares the running release with the collection's release and prints the plan. Fails if upstream does not support that
        upgrade.
    options: *options
  watched:
    short_description: (Internal) Install the pod network while probing clients
    description:
      - Does the same as C(main), and waits for the rollout to finish on all nodes. The API and a small workload are probed
        throughout, and the rollout stops if they do not respond.
    options:
      <<: *options
      kube_cni_client_rate:
        description: Probe requests of each kind per second while a running cluster's pod network changes. Use 2 on small machines.
        type: int
        default: 4
      kube_cni_client_seconds:
        description: Longest acceptable client wait, in seconds, while a running cluster's pod network changes.
        type: int
        default: 10
      kube_cni_workload_image:
        description: Image of the probe workload (agnhost). If empty, only the API is probed.
        type: str
        default: ""
  inputs:
    short_description: (Internal) Load the role's variables
    description: Runs no tasks. For plays that only need the variables.
    options: {}
  remove:
    short_description: (Internal) Remove an unused pod network
    description: The last step of a migration. Refuses while any pod still uses the network.
    options:
      <<: *options
      kube_cni_removed:
        description: The pod network to remove.
        type: str
        required: true
        choices: [flannel, cilium]
