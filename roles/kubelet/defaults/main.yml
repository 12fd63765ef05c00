---
kubelet_os_family: Debian
kubelet_config: {}
kubelet_reserve_resources: auto
kubelet_graceful_shutdown: auto
kubelet_cloud_provider: none
kubelet_cluster_config: {}
kubelet_cluster_defaults: []
kubelet_drop_ins: []
kubelet_extra_args: []
kubelet_oom_score_adjust: -999
kubelet_limit_nofile: 1048576
kubelet_restart: false
kubelet_stable_seconds: 15
kubelet_settle_timeout: 180
kubelet_settle_version: "{{ kube_version | quorum.kubeadm.as_version }}"
kubelet_restarts: true
