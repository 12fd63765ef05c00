---
kube_preflight_groups: {}
kube_preflight_api_urls: []
kube_preflight_packages: []
kube_preflight_arp_address: ""
kube_preflight_vrrp_listen_seconds: 0.0
kube_preflight_lb_health_port: 8405
kube_preflight_settle_seconds: 300.0
kube_preflight_min_memory_mib_control_plane: 1700
kube_preflight_min_memory_mib_worker: 700
kube_preflight_min_memory_mib_etcd: 500
kube_preflight_min_cpus_control_plane: 2
kube_preflight_min_free_mib:
  /var/lib/containerd: 4096
  /var/lib/etcd: 2048
  /var/lib/kubelet: 1024
kube_preflight_kubelet_config: {}
kube_preflight_controller_manager_args: {}
kube_preflight_max_clock_skew_seconds: 2.0
kube_preflight_swap: "off"
kube_preflight_allow_cgroup_v1: false
kube_preflight_allow_even: false
kube_preflight_allow_no_lb: false
kube_preflight_allow_unsupported_os: false
kube_preflight_etcd_remove: []
kube_preflight_restores: ""
kube_preflight_restore_ca: ""
kube_preflight_upgrade: false
