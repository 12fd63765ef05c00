---
kube_version: 1.37.3
kube_containerd_version: "{{ lookup('quorum.kubeadm.renamed', 'kube_bundle_containerd_version', default='') }}"
kube_runc_version: ""
kube_etcd_version: ""
kube_flannel_version: ""
kube_cluster_name: kubernetes
kube_vip: ""
kube_vip_interface: ""
kube_api_port: 6443
kube_api_bind_port: 6443
kube_local_proxy: false
kube_local_proxy_port: 7445
kube_node_ip: "{{ ansible_host | default(inventory_hostname) }}"
kube_node_address: "{{ kube_node_ip | quorum.kubeadm.as_list | first }}"
kube_node_network: auto
kube_node_client_address: ""
kube_node_labels: {}
kube_node_taints: []
kube_node_serving_names: []
kube_kubelet_serving_certificates: false
kube_pod_cidr: 10.244.0.0/16
kube_service_cidr: 10.96.0.0/12
kube_dns_domain: cluster.local
kube_certificate_valid_days: 365
kube_ca_valid_days: 3650
kube_ca_cert: ""
kube_ca_key: ""
kube_ca_chain: ""
kube_front_proxy_ca_cert: ""
kube_front_proxy_ca_key: ""
kube_image_repository: registry.k8s.io
kube_cni: flannel
kube_proxy: "{{ kube_cni != 'cilium' }}"
kube_addons: []
kube_source: public
kube_source_packages: true
kube_source_repository: ""
kube_source_key: ""
kube_source_key_fingerprint: DE15B14486CD377B9E876E1A234654DA9A296436
kube_source_files: ""
kube_source_checksums: {}
kube_source_ca: ""
kube_source_logins: {}
kube_source_proxy: ""
kube_source_no_proxy: []
kube_bundle_dir: /srv/bundles/{{ kube_version | quorum.kubeadm.as_version }}
kube_kubeconfig: "{{ lookup('quorum.kubeadm.kubeconfig_path', kube_vip | default(''), kube_api_endpoint) }}"
kube_api_endpoint: "{{ kube_control_plane_endpoint | default('') }}"
kube_api_reached_from: localhost
kube_api_via: "{{ kube_api_reached_from }}"
kube_ignore_preflight_errors: []
kube_timeout_factor: 1
kube_receipts: {}
