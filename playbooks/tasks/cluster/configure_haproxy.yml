---
# Configures HAProxy on a load balancer or a node with a local proxy, and keepalived on a load balancer.
#   haproxy_ca                the cluster's CA
#   haproxy_second_endpoint   the previous endpoint, while change_endpoint has not retired it
#   haproxy_local_port        optional: the port of the local proxy, if it is not the inventory's
#   haproxy_tasks             optional: another entry point of the role
- name: cluster | configure_haproxy | Configure HAProxy and keepalived
  ansible.builtin.include_role:
    name: quorum.kubeadm.kube_lb
    tasks_from: "{{ haproxy_tasks | default('main') }}"
    rolespec_validate: false
  vars:
    kube_lb_os_family: "{{ __kube_preflight_node.node.os.family }}"
    kube_lb_ca: "{{ haproxy_ca }}"
    kube_lb_backends: "{{ __cluster.control_plane_addresses }}"
    kube_lb_serves_vip: "{{ inventory_hostname in __cluster.load_balancers }}"
    kube_lb_local_port: "{{ haproxy_local_port | default(kube_local_proxy_port) if inventory_hostname in __cluster.local_proxies else 0 }}"
    # On a control plane, the API server has its own port.
    kube_lb_other_local_ports: >-
      {{ (haproxy_second_endpoint | default({})).local_ports | default([])
         | reject('eq', kube_api_bind_port | int if inventory_hostname in __cluster.control_planes else 0) | list
         if inventory_hostname in __cluster.nodes else [] }}
    kube_lb_check_seconds: "{{ 1 if inventory_hostname in __cluster.load_balancers else __cluster.local_proxy_check_seconds }}"
    kube_lb_second_endpoint: "{{ haproxy_second_endpoint | default({}) }}"
    kube_lb_peers: "{{ __cluster.vrrp_peers[inventory_hostname] | default([]) }}"
    kube_lb_keepalived_subsecond_checks: "{{ __kube_preflight_node.node.keepalived_subsecond_checks | default(false) }}"
    kube_lb_interface: >-
      {{ kube_vip | quorum.kubeadm.vip_interface(__kube_preflight_node.node.addresses, kube_vip_interface)
         if inventory_hostname in __cluster.load_balancers else '' }}
