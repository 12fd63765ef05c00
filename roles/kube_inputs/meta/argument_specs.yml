---
argument_specs:
  main:
    short_description: Validate the shared variables
    description:
      - Variables that more than one role uses. Set them in the inventory.
      - This role has no tasks. The defaults are in the C(kube) role, which every role depends on.
    options:
      kube_version:
        description:
          - Kubernetes version, with or without C(v). C(site) never upgrades a running cluster to it.
          - The playbooks use the default only for a new cluster. An existing cluster keeps its version, C(restore_cluster) uses
            the backup's, and C(upgrade) and C(upgrade_etcd) require this variable.
        type: str
        default: 1.37.3
      kube_containerd_version:
        description:
          - Version of containerd, if not the one pinned for O(kube_version). New nodes get it, and C(upgrade_containerd) applies it
            to the others.
        type: str
        default: ""
      kube_runc_version:
        description:
          - Version of runc, if not the one pinned for O(kube_version). New nodes get it, and C(upgrade_containerd) applies it to the
            others.
        type: str
        default: ""
      kube_etcd_version:
        description:
          - Version of etcd, if not the one pinned for O(kube_version). C(upgrade) applies it to stacked members, and C(upgrade_etcd)
            to external ones.
        type: str
        default: ""
      kube_flannel_version:
        description:
          - Version of flannel, if not the one pinned for O(kube_version). C(upgrade_cni) applies it to a running cluster.
        type: str
        default: ""
      kube_cluster_name:
        description: Name in the kubeconfig and in kubeadm's configuration.
        type: str
        default: kubernetes
      kube_vip:
        description:
          - The VIP of the API, on the load balancers' network. It is required unless you set O(kube_local_proxy).
          - If C(kube_lb) has no hosts, set it to the address or DNS name of an external load balancer, or to the address of a
            single control plane node.
        type: str
        default: ""
      kube_vip_interface:
        description: Interface that carries the VIP. If empty, the interface whose network contains the VIP is used.
        type: str
        default: ""
      kube_api_port:
        description:
          - API port on the VIP.
          - If the load balancers run on the control plane nodes, it must differ from O(kube_api_bind_port), and the playbooks default
            to the port of C(kube_control_plane_endpoint), or else 8443.
        type: int
        default: 6443
      kube_api_bind_port:
        description: Port that each API server listens on.
        type: int
        default: 6443
      kube_local_proxy:
        description:
          - Run HAProxy on each node's loopback address, in front of all API servers. Nodes then do not depend on O(kube_vip),
            which becomes optional and serves only clients outside the cluster.
          - On a running cluster, apply a change with C(change_endpoint).
        type: bool
        default: false
      kube_local_proxy_port:
        description:
          - Port of the local proxy on 127.0.0.1. If it equals O(kube_api_bind_port), as in clusters from kubespray, control plane nodes
            run no proxy and use their own API server.
        type: int
        default: 7445
      kube_node_ip:
        description:
          - The machine's address inside the cluster. For dual-stack, give two, such as V(192.0.2.11,fd00::11). The first must
            have the same IP family as the VIP.
          - If the default is a DNS name, an SSH alias or a loopback address, the playbooks detect the address. A machine that
            is in the cluster keeps the one that it runs with.
        type: str
        default: "{{ ansible_host | default(inventory_hostname) }}"
      kube_node_address:
        description: Set by the roles. The first address in O(kube_node_ip).
        type: str
        default: "{{ kube_node_ip | quorum.kubeadm.as_list | first }}"
      kube_node_labels:
        description:
          - Node labels, such as the zone. C(site) keeps them in sync, so a label that you remove here is removed from the Node.
          - The playbooks also accept a list such as V([pool=gpu]).
        type: dict
        default: {}
      kube_node_taints:
        description:
          - Node taints. C(site) keeps them in sync, like labels.
          - The playbooks also accept kubectl's spelling, such as V([dedicated=gpu:NoSchedule]).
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
      kube_node_network:
        description:
          - Whether strangers can reach the machine's addresses. V(auto) decides that from their ranges. On a public
            network, C(site) and C(status) warn about open ports and unencrypted pod traffic.
        type: str
        default: auto
        choices: [auto, public, private]
      kube_node_client_address:
        description:
          - The address or name of this control plane node in kubeconfigs, if clients cannot reach O(kube_node_ip), as behind NAT.
            It must also be in C(kube_control_plane_cert_sans).
        type: str
        default: ""
      kube_node_serving_names:
        description:
          - Names and addresses that this kubelet's serving certificate may contain in addition to the node name and
            O(kube_node_ip). Used with O(kube_kubelet_serving_certificates).
        type: list
        elements: str
        default: []
      kube_kubelet_serving_certificates:
        description:
          - Give kubelets serving certificates from the cluster CA, and have the API servers verify them. Kubernetes does not
            approve these requests automatically, so C(site) approves those that match the inventory. Kubelets renew them once a
            year. The renewal timer approves those requests. Without it, you must run C(approve_serving_certificates).
          - If disabled, each kubelet uses a self-signed certificate, which the API servers do not verify.
        type: bool
        default: false
      kube_pod_cidr:
        description:
          - Pod CIDR. It must not overlap the other networks. For dual-stack, give two, such as V(10.244.0.0/16,fd00:10:244::/56).
          - If C(kube_cni) is V(none), it may be empty. Your pod network then assigns addresses from its own ranges.
        type: str
        default: 10.244.0.0/16
      kube_service_cidr:
        description:
          - Service CIDR. It must not overlap the other networks. For dual-stack, give two, such as
            V(10.96.0.0/12,fd00:10:96::/112).
        type: str
        default: 10.96.0.0/12
      kube_dns_domain:
        description: Cluster DNS domain.
        type: str
        default: cluster.local
      kube_certificate_valid_days:
        description: Lifetime of new certificates in days, at least 90. Kubelets renew their own, with the controller manager's lifetime.
        type: int
        default: 365
      kube_ca_valid_days:
        description: Lifetime of new or extended CAs in days, at least 730.
        type: int
        default: 3650
      kube_ca_cert:
        description:
          - Certificate of the cluster CA, in PEM format. It may be an intermediate CA. If empty, kubeadm creates a CA.
          - C(site) installs it in a new cluster, and refuses to run if a running cluster has another CA.
        type: str
        default: ""
      kube_ca_key:
        description: Private key of O(kube_ca_cert), in PEM format and without a passphrase. Encrypt it with Ansible Vault.
        type: str
        default: ""
        no_log: true
      kube_ca_chain:
        description:
          - Certificates of the issuers above O(kube_ca_cert), in PEM format and in any order. The cluster does not trust them.
            API servers send them, so that clients that trust only the root can verify the API.
        type: str
        default: ""
      kube_front_proxy_ca_cert:
        description: Certificate of the front-proxy CA, in PEM format. If empty, kubeadm creates a CA.
        type: str
        default: ""
      kube_front_proxy_ca_key:
        description: Private key of O(kube_front_proxy_ca_cert), in PEM format and without a passphrase.
        type: str
        default: ""
        no_log: true
      kube_image_repository:
        description: Registry prefix of kubeadm's images.
        type: str
        default: registry.k8s.io
      kube_cni:
        description:
          - The pod network. V(manifest) applies a custom manifest, and V(none) installs nothing. Nodes are not Ready until they
            have a pod network.
        type: str
        default: flannel
        choices: [flannel, cilium, calico, manifest, none]
      kube_proxy:
        description: Whether to run kube-proxy, V(true) or V(false). Without it, the pod network must implement Services, as Cilium does.
        type: str # the default of a bool cannot be a template
        default: "{{ kube_cni != 'cilium' }}"
      kube_addons:
        description:
          - Add-ons that C(site) installs and keeps up to date, such as V(metallb) or V(metrics-server). Each entry is a name, the
            absolute path of a custom add-on file, or a mapping with C(name) and any of C(settings), C(values) (for its Helm chart),
            C(patches), C(exclude), C(images), C(args) (additional command-line arguments), C(files) or C(manifest) (local copies
            of the upstream files), and C(take_over) (the tools whose objects it may take over, out of V(helm), V(argocd),
            V(flux) and V(kubectl)).
          - A mapping with C(chart), C(manifest) or C(objects) can also define an add-on, with the fields of an add-on file.
          - Secret settings can be encrypted with Ansible Vault. They are never printed.
        type: list
        elements: raw
        default: []
      kube_source:
        description:
          - Where the software comes from. V(public) uses the upstream repositories, downloads and registries. V(mirror) uses your
            mirrors of them. V(bundle) is for air-gapped hosts, and uses files that are already on the hosts or are copied from
            the Ansible host (C(kube_bundle_file)).
        type: str
        default: public
        choices: [public, mirror, bundle]
      kube_source_packages:
        description:
          - Whether V(public) and V(mirror) install kubeadm, kubelet, kubectl and the CNI plugins from packages. V(false) uses the
            release binaries, which are verified with checksums and need no repository key. A node that has the packages keeps
            them until its next upgrade.
        type: bool
        default: true
      kube_source_repository:
        description:
          - URL of a mirror of the Kubernetes package repositories. C({series}) stands for the minor version, such as V(1.36), and
            C({kind}) for V(deb) or V(rpm). Required for V(mirror) with packages.
        type: str
        default: ""
      kube_source_key:
        description: The repository's public key, ASCII-armored. If empty, the key is downloaded from the repository.
        type: str
        default: ""
      kube_source_key_fingerprint:
        description:
          - Expected fingerprint of the repository's primary key. Any other key is refused. If empty, any key in
            O(kube_source_key) is accepted.
        type: str
        default: DE15B14486CD377B9E876E1A234654DA9A296436
      kube_source_files:
        description:
          - Base URL of a file server that mirrors upstream downloads under their host name and path, such as
            V(https://files.example.com/github.com/containerd/...). Required for V(mirror).
        type: str
        default: ""
      kube_source_checksums:
        description: SHA-256 checksums by upstream URL, for files that are not in the collection's checksum table.
        type: dict
        default: {}
      kube_source_ca:
        description: CA certificates (PEM) to trust for the repository and the file server, in addition to the system CAs.
        type: str
        default: ""
      kube_source_logins:
        description:
          - Credentials by host, each a dictionary with C(username) and C(password). Include the port in the key if the URL has
            one.
        type: dict
        default: {}
        no_log: true
      kube_source_proxy:
        description:
          - URL of an HTTP proxy for downloads, such as V(http://proxy.example.com:3128). It may include credentials.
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
        description: Directory on each host that holds the release bundle, which is C(manifest.json) and the files that it lists.
        type: str
        default: /srv/bundles/{{ kube_version | quorum.kubeadm.as_version }}
      kube_kubeconfig:
        description:
          - Where the administrator's kubeconfig is stored on the Ansible host, with mode 0600. A file of another cluster is never overwritten.
          - By default C(.kube/config) next to the inventory, or C(.kube/prod.config) for an inventory given as C(-i prod.yml).
          - Without a working file, a run fetches temporary credentials over SSH. In a read-only project, none are saved.
          - Inside an inventory directory, use a hidden name. Ansible would read a visible file as an inventory.
        type: str
        default: "{{ lookup('quorum.kubeadm.kubeconfig_path', kube_vip | default(''), kube_api_endpoint) }}"
      kube_api_via:
        description:
          - Host that sends requests to the Kubernetes API. By default the playbooks use V(localhost), or a control plane node if the
            Ansible host can reach the machines only over SSH.
        type: str
        default: "{{ kube_api_reached_from }}"
      kube_api_endpoint:
        description: Set by the playbooks. The value of C(kube_control_plane_endpoint), if the inventory sets it.
        type: str
        default: "{{ kube_control_plane_endpoint | default('') }}"
      kube_api_reached_from:
        description: Set by the playbooks. The default for C(kube_api_via).
        type: str
        default: localhost
      kube_ignore_preflight_errors:
        description: Preflight checks of C(kubeadm init) and C(kubeadm join) whose errors are treated as warnings.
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
        description:
          - Set by the playbooks. C(proven) lists the receipts that M(quorum.kubeadm.node_info) has verified, and C(inputs) is the
            digest from the step C(site_plan).
        type: dict
        default: {}
