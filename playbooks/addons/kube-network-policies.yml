---
name: kube-network-policies
version: 1.1.1
description: Enforces NetworkPolicies on a cluster with flannel.
namespace: kube-system
kubernetes: {oldest: "1.34", tested: "1.37"}
kernel_modules: [nfnetlink_queue, nft_queue, nft_ct, nf_conntrack_netlink]

images:
  registry.k8s.io/networking/kube-network-policies:v1.1.1: sha256:fa4a8a823da474dd6efa3bb80347b5ac58376370e1c179c5d3fa462e14b0e465

manifest: https://raw.githubusercontent.com/kubernetes-sigs/kube-network-policies/v1.1.1/install.yaml
sha256: 5491e0364d32e74807bc80abcf4264a2e9b9a98c6d4a96cf55dc7770fae1aa19
patches:
  - kind: DaemonSet
    name: kube-network-policies
    merge:
      spec:
        template:
          spec:
            # A node without the agent enforces nothing.
            priorityClassName: system-node-critical
            tolerations: [{operator: Exists}]
            containers:
              - name: kube-network-policies
                # The manifest of each release names the image of the previous one.
                image: registry.k8s.io/networking/kube-network-policies:v1.1.1
                args:
                  - /bin/netpol
                  - --hostname-override=$(MY_NODE_NAME)
                  - --v=2
                  - --nfqueue-id=98
                  # By default, it serves its metrics on all of the node's addresses, without authentication.
                  - --metrics-bind-address=127.0.0.1:9080

proofs:
  - {type: network-policy}
