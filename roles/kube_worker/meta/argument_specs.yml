---
argument_specs:
  main:
    short_description: (Internal) Fail, because this role cannot be used alone
    description: Use the C(site) playbook instead.
  join:
    short_description: (Internal) Join a worker to the cluster
    description: Runs C(kubeadm join), and pins the cluster's CA by its public key.
    options:
      kube_worker_endpoint:
        description: Host and port of the API. With C(kube_local_proxy), the node uses its proxy instead.
        type: str
        default: "{{ kube_vip | quorum.kubeadm.host_port(kube_api_port) }}"
      kube_worker_ca_pem:
        description: The cluster's CA certificate (PEM, public).
        type: str
        required: true
      kube_worker_token:
        description: A freshly created bootstrap token.
        type: str
        required: true
      kube_worker_timeout:
        description: Timeout for kubeadm, in seconds.
        type: int
        default: 300
  upgrade:
    short_description: (Internal) Upgrade the kubelet configuration of a worker
    description: Runs C(kubeadm upgrade node) with the new version's kubeadm. Upgrade all control plane nodes first.
    options:
      kube_worker_timeout:
        description: Timeout for kubeadm, in seconds.
        type: int
        default: 300
