---
kube_cni_kubeconfig: "{{ kube_kubeconfig }}"
kube_cni_api_urls: []
kube_cni_manifest: ""
kube_cni_flannel_image: ghcr.io/flannel-io/flannel:v{{ kube_version | quorum.kubeadm.release_component('flannel', kube_flannel_version) }}
kube_cni_flannel_backend: vxlan
kube_cni_flannel_port: 8472
kube_cni_release_file: ""
kube_cni_nodes: 2
kube_cni_cilium_routing: vxlan
kube_cni_cilium_hubble: false
kube_cni_cilium_l7: false
kube_cni_cilium_values: {}
kube_cni_cilium_pod_cidr: ""
kube_cni_is_second: false
kube_cni_calico_backend: vxlan
kube_cni_calico_mtu: 0
kube_cni_client_rate: 4
kube_cni_client_seconds: 10
kube_cni_restored: false
kube_cni_upgrades: false
kube_cni_workload_image: ""
