---
kube_monitor_peers: []
kube_monitor_installed_packages: []
kube_monitor_http2_option: true
kube_monitor_haproxy_port: 8405
kube_monitor_server: true
kube_monitor_exporter: true
kube_monitor_retention: 30d
kube_monitor_receivers: {}
kube_monitor_rule_files: []
kube_monitor_extra_metrics: {}
kube_monitor_gossip_tls: false
kube_monitor_renew_within_days: 90.0
kube_monitor_thanos: false
kube_monitor_thanos_s3: {}
kube_monitor_thanos_retention: {}
kube_monitor_thanos_file: ""
kube_monitor_thanos_setup: {}
