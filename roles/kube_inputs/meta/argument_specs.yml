---
argument_specs:
  main:
    short_description: The cluster's shared inputs
    description:
      - What more than one role needs to know. Set these in the inventory.
      - This role runs nothing. The defaults are in the role C(kube), on which every role depends.
    options:
      kube_version:
        description:
          - Kubernetes version without C(v). C(site) never upgrades a running cluster to it.
          - The playbooks use the default only for a new cluster. An existing cluster keeps its version, C(restore_cluster) uses
            the backup's, and C(upgrade) and C(upgrade_etcd) require this variable.
        type: str
        default: 1.37.3
      kube_cluster_name:
        description: Name in the kubeconfig and in kubeadm's configuration.
        type: str
        default: kubernetes
      kube_vip:
        description:
          - Virtual IP address of the API, on the network of the load balancers. There is no safe default.
          - Without hosts in C(kube_lb), the address or DNS name of another load balancer, or a single control plane's own address.
        type: str
        required: true
      kube_vip_interface:
        description: Interface that carries the VIP; empty means the one whose network holds it.
        type: str
        default: ""
      kube_api_port:
        description: Port of the API at the VIP. Another one than O(kube_api_bind_port) when the load balancers run on the control planes.
        type: int
        default: 6443
      kube_api_bind_port:
        description: Port of each API server on its own machine.
        type: int
        default: 6443
      kube_node_ip:
        description:
          - Address of the machine inside the cluster. In a cluster with both families two of them, like V(192.0.2.11,fd00::11);
            the first one has the family of the virtual address.
        type: str
        default: "{{ ansible_host | default(inventory_hostname) }}"
      kube_node_address:
        description: Set by the roles; the first address of O(kube_node_ip).
        type: str
        default: "{{ kube_node_ip | quorum.kubeadm.as_list | first }}"
      kube_node_labels:
        description: Labels of the Node, for example the zone. Kept by C(site); a label taken out here is taken off the Node.
        type: dict
        default: {}
      kube_node_taints:
        description: Taints of the Node, kept by C(site) as labels are.
        type: list
        elements: dict
        default: []
        options:
          key:
            description: Key of the taint.
            type: str
            required: true
          value:
            description: Value of the taint.
            type: str
          effect:
            description: What happens to pods that do not tolerate it.
            type: str
            required: true
            choices: [NoSchedule, PreferNoSchedule, NoExecute]
      kube_node_serving_names:
        description:
          - More names and addresses that this machine's kubelet may have in its serving certificate, beside its name and
            O(kube_node_ip). For O(kube_kubelet_serving_certificates).
        type: list
        elements: str
        default: []
      kube_kubelet_serving_certificates:
        description:
          - Whether kubelets serve with certificates of the cluster's CA, which the API servers then verify. Kubernetes approves
            none of them by itself, so C(site) does it, by the inventory; when they are renewed, once a year, somebody has to
            run C(approve_serving_certificates).
          - Without it each kubelet signs its own, and the API servers verify none.
        type: bool
        default: false
      kube_pod_cidr:
        description:
          - Network of the pods. It must not touch the other networks. For both families two of them, like
            V(10.244.0.0/16,fd00:10:244::/56).
        type: str
        default: 10.244.0.0/16
      kube_service_cidr:
        description:
          - Network of the Services. It must not touch the other networks. For both families two of them, like
            V(10.96.0.0/12,fd00:10:96::/112).
        type: str
        default: 10.96.0.0/12
      kube_dns_domain:
        description: Domain of the cluster's Services.
        type: str
        default: cluster.local
      kube_image_repository:
        description: Where kubeadm's images are named from.
        type: str
        default: registry.k8s.io
      kube_cni:
        description:
          - The pod network. V(manifest) applies a file of your own, V(none) nothing. Nodes are not ready before they have one.
        type: str
        default: flannel
        choices: [flannel, cilium, calico, manifest, none]
      kube_proxy:
        description:
          - V(true) or V(false), whether kube-proxy runs on the nodes. Without it the pod network has to serve the Services,
            as Cilium does.
        type: str # the default of a bool cannot be a template
        default: "{{ kube_cni != 'cilium' }}"
      kube_addons:
        description:
          - Add-ons that C(site) installs and keeps up to date, for example V(metrics-server). An entry is a name, the path of a
            file of your own, or a mapping with C(name), C(args) (more arguments of the program) and C(manifest) (the
            published manifest on the controller, if it cannot download it).
        type: list
        elements: raw
        default: []
      kube_source:
        description:
          - Where the software comes from. V(public), the publishers' repositories, files and registries. V(mirror), the same
            from the company's own mirrors. V(bundle), files that are on the hosts already, or are brought there from
            the controller (C(kube_bundle_file)); nothing on a host asks a network.
        type: str
        default: public
        choices: [public, mirror, bundle]
      kube_source_repository:
        description:
          - URL of a mirror of Kubernetes' package repositories, with C({series}) where V(1.36) belongs and C({kind}) where
            V(deb) or V(rpm) does. Required for V(mirror).
        type: str
        default: ""
      kube_source_key:
        description: The repository's public key, armored. Empty takes the one that lies in the repository.
        type: str
        default: ""
      kube_source_key_fingerprint:
        description: Fingerprint of the repository's primary key; another one is refused. Empty accepts any that O(kube_source_key) gives.
        type: str
        default: DE15B14486CD377B9E876E1A234654DA9A296436
      kube_source_files:
        description:
          - Base URL of a file server that keeps the publishers' files below their host and path, as
            V(https://files.example.com/github.com/containerd/...). Required for V(mirror).
        type: str
        default: ""
      kube_source_checksums:
        description: The publisher's URL of a file to its SHA-256, for files that the collection's own table does not have.
        type: dict
        default: {}
      kube_source_ca:
        description: Certificates (PEM) to trust for the repository and the file server, besides the system's.
        type: str
        default: ""
      kube_source_logins:
        description: Host, with its port where its URL has one, to a dictionary with C(username) and C(password).
        type: dict
        default: {}
        no_log: true
      kube_source_proxy:
        description:
          - URL of the HTTP proxy through which software is fetched, like V(http://proxy.example.com:3128). It may have a login.
          - The collection's downloads, containerd and the kubelet use it. Static pods do not.
        type: str
        default: ""
        no_log: true
      kube_source_no_proxy:
        description:
          - Hosts, domains and networks that are reached without the proxy, such as mirrors with public names.
          - The cluster's own addresses, networks and names, and mirrors with private addresses, are always added.
        type: list
        elements: str
        default: []
      kube_bundle_dir:
        description: Directory on each host that holds the release's bundle (C(manifest.json) and what it names).
        type: str
        default: /srv/bundles/{{ kube_version }}
      kube_kubeconfig:
        description:
          - Where the administrator's kubeconfig is stored on the controller, with mode 0600. A file of another cluster is never overwritten.
          - By default C(.kube/config) next to the inventory, or C(.kube/prod.config) for an inventory given as C(-i prod.yml).
          - Inside an inventory directory, use a hidden name. Ansible would read a visible file as an inventory.
        type: str
        default: "{{ lookup('quorum.kubeadm.kubeconfig_path', kube_vip | default(''), kube_api_endpoint) }}"
      kube_api_via:
        description:
          - Host that asks the API. If it is not set, playbooks choose V(localhost), or a control plane when the controller reaches
            the machines through SSH only.
        type: str
        default: "{{ kube_api_reached_from }}"
      kube_api_endpoint:
        description: Set by the plays; C(kube_control_plane_endpoint), if the inventory has it.
        type: str
        default: ""
      kube_api_reached_from:
        description: Set by the plays; the host that C(kube_api_via) is if nobody sets it.
        type: str
        default: localhost
      kube_ignore_preflight_errors:
        description: Names of the preflight checks of C(kubeadm init) and C(kubeadm join) that only warn.
        type: list
        elements: str
        default: []
      kube_timeout_factor:
        description:
          - Multiplies the timeouts that a slow machine can hit, including kubeadm's own and those that you set with other variables.
            An integer from 1 to 100. Set it for all hosts, because some tasks wait for the whole cluster. It changes nothing on the machines.
        type: int
        default: 1
      kube_receipts:
        description: Set by the plays; C(proven), what M(quorum.kubeadm.node_info) has proven to be in place, and C(inputs), see M(quorum.kubeadm.site_plan).
        type: dict
        default: {}
