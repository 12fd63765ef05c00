---
# Three control plane nodes with stacked etcd and two workers, in different subnets. There is no VIP and no load balancer.
all:
  children:
    kube_control_plane:
      hosts:
        cp1: {ansible_host: 192.0.2.21, kube_node_labels: {topology.kubernetes.io/zone: zone-a}}
        cp2: {ansible_host: 198.51.100.22, kube_node_labels: {topology.kubernetes.io/zone: zone-b}}
        cp3: {ansible_host: 203.0.113.23, kube_node_labels: {topology.kubernetes.io/zone: zone-c}}
    kube_node:
      hosts:
        w1: {ansible_host: 192.0.2.41, kube_node_labels: {topology.kubernetes.io/zone: zone-a}}
        w2: {ansible_host: 198.51.100.42, kube_node_labels: {topology.kubernetes.io/zone: zone-b}}
