---
- name: Preflight | Read the host's facts
  quorum.kubeadm.node_info:
    settled: kube_lb
    etcd: true
    receipts: true
    # Read only on control planes, and only in plays that have loaded the control plane role.
    desired: __kube_control_plane_desired
    # Variable names, not templates: Ansible would compile each template again for every host.
    variables:
      packages: [kube_preflight_packages, __kube_preflight_known_packages]
      disk_paths: [kube_preflight_min_free_mib, __kube_preflight_disk_paths]
      containerd_root: containerd_config.root
      resolv_confs: [kubelet_config.resolvConf, kube_preflight_kubelet_config.resolvConf, kube_control_plane_kubelet_config.resolvConf]
      kernel_modules: kube_preflight_addon_modules
      api_urls: kube_preflight_api_urls
      replaced: kube_preflight_replaced
      watch_ports:
        - __kube_preflight_ports
        - __kube_preflight_more_ports
        - kube_api_port
        - kube_api_bind_port
        - kube_local_proxy_port
        - kube_preflight_lb_health_port
        - kube_lb_health_port?
      arp_probe: {address: kube_preflight_arp_address}
      vrrp_listen_seconds: kube_preflight_vrrp_listen_seconds
      settle_seconds: kube_preflight_settle_seconds
      etcd_disk: kube_preflight_etcd_disk
      upgrade: kube_preflight_upgrade
  register: __kube_preflight_node
  ignore_unreachable: true
  failed_when: false # the plan reports this with everything else
