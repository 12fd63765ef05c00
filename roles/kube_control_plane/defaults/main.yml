---
kube_control_plane_endpoint: "{{ kube_vip | quorum.kubeadm.host_port(kube_api_port) }}"
kube_control_plane_cert_sans: []
kube_control_plane_schedulable: false
kube_control_plane_coredns: true
kube_control_plane_coredns_repository: ""
kube_control_plane_coredns_replicas: ""
kube_control_plane_coredns_resources: {}
kube_control_plane_coredns_forward_zones: {}
kube_control_plane_coredns_patch: []
kube_control_plane_api_server_args: {}
kube_control_plane_controller_manager_args: {}
kube_control_plane_scheduler_args: {}
kube_control_plane_etcd_args: {}
kube_control_plane_files: {}
kube_control_plane_volumes: {}
kube_control_plane_patches: {}
kube_control_plane_host_files: []
kube_control_plane_audit_policy: {}
kube_control_plane_authentication: {}
kube_control_plane_authorization: {}
kube_control_plane_admission: {}
kube_control_plane_pod_security: {}
kube_control_plane_toleration_seconds: 0
kube_control_plane_eviction_guard: true
kube_control_plane_eviction_guard_seconds: 3600
kube_control_plane_restores: false
kube_control_plane_kubelet_config: {}
kube_control_plane_kube_proxy_config: {}
kube_control_plane_etcd_image_tag: "{{ kube_version | quorum.kubeadm.release_component('etcd', kube_etcd_version) }}-0"
kube_control_plane_etcd_cert_sans: []
kube_control_plane_etcd_endpoints: []
kube_control_plane_etcd_external: {}
kube_control_plane_encryption_algorithm: ECDSA-P256
kube_control_plane_encryption_at_rest: true
kube_control_plane_audit:
  max_age_days: 30
  max_backups: 10
  max_size_mb: 100
kube_control_plane_timeout: 300
kube_control_plane_credentials_minutes: 30
kube_control_plane_resumes: false
kube_control_plane_first: false
kube_control_plane_peers: []
kube_control_plane_balancers: []
kube_control_plane_backends_up: []
kube_control_plane_gate_host: "{{ inventory_hostname }}"
kube_control_plane_gate_seconds: 60
kube_control_plane_etcd_urls: []
kube_control_plane_allow_downtime: false
kube_control_plane_renew_certificates: true
kube_control_plane_renew_within_days: 90
kube_control_plane_renew_valid_days: 0
kube_control_plane_renew_all: "{{ lookup('quorum.kubeadm.renamed', 'kube_control_plane_renew_every', default=false) }}"
kube_control_plane_renew_stages: [files, pods, proof]
kube_control_plane_renew_from: "{{ inventory_hostname }}"
kube_control_plane_renew_gated: true
kube_control_plane_restart_pods: []
kube_control_plane_pods_graceful: true
kube_control_plane_pods_timeout: 120
kube_control_plane_pods_wait: true
kube_control_plane_static_pods: >-
  {{ lookup('quorum.kubeadm.renamed', 'kube_control_plane_held_pods',
  default=['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler']) }}
kube_control_plane_keys: []
kube_control_plane_keys_make: ""
kube_control_plane_keys_unused: []
kube_control_plane_keys_source_host: "{{ lookup('quorum.kubeadm.renamed', 'kube_control_plane_keys_donor', default='') }}"
