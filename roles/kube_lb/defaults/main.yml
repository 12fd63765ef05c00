---
kube_lb_os_family: Debian
kube_lb_installed_packages: []
kube_lb_serves_vip: true
kube_lb_local_port: 0
kube_lb_other_local_ports: []
kube_lb_staged: false
kube_lb_check_seconds: 1
kube_lb_interface: "{{ kube_vip_interface }}"
kube_lb_advert_seconds: 0.3
kube_lb_keepalived_subsecond_checks: "{{ lookup('quorum.kubeadm.renamed', 'kube_lb_keepalived_fractions', default=false) }}"
kube_lb_vrid: 0
kube_lb_second_endpoint: {}
kube_lb_priority: 100
kube_lb_max_connections: 8000
kube_lb_health_port: 8405
kube_lb_metrics: false
kube_lb_drain_seconds: 5
kube_lb_close_sessions: false
kube_lb_restore_seconds: 30
