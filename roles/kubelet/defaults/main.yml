---
kubelet_os_family: Debian
kubelet_extra_args: []
kubelet_oom_score_adjust: -999
kubelet_limit_nofile: 1048576
kubelet_restart: false
kubelet_stable_seconds: 15
kubelet_settle_timeout: 180
kubelet_settle_version: "{{ kube_version }}"
kubelet_restarts: true
