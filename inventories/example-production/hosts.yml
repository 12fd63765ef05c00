---
# A cluster for applications: three control plane nodes, three workers, and two load balancers that are also the monitors.
# docs/applications.md#production explains how to create the backup key and the vault that this inventory refers to.
all:
  children:
    kube_lb:
      hosts:
        lb1: {ansible_host: 192.0.2.11}
        lb2: {ansible_host: 192.0.2.12}
    kube_monitor:
      children:
        kube_lb:
    kube_control_plane:
      hosts:
        cp1: {ansible_host: 192.0.2.21, kube_node_labels: {topology.kubernetes.io/zone: zone-a}}
        cp2: {ansible_host: 192.0.2.22, kube_node_labels: {topology.kubernetes.io/zone: zone-b}}
        cp3: {ansible_host: 192.0.2.23, kube_node_labels: {topology.kubernetes.io/zone: zone-c}}
    kube_node:
      hosts:
        w1: {ansible_host: 192.0.2.41, kube_node_labels: {topology.kubernetes.io/zone: zone-a}}
        w2: {ansible_host: 192.0.2.42, kube_node_labels: {topology.kubernetes.io/zone: zone-b}}
        w3: {ansible_host: 192.0.2.43, kube_node_labels: {topology.kubernetes.io/zone: zone-c}}
