---
# node1 has 192.0.2.21, node2 has 192.0.2.22, and so on.
ansible_host: 192.0.2.2{{ inventory_hostname | last }}
# Cloud images refuse root. Use the image's user (debian, ubuntu, rocky) and add `ansible_become: true`.
ansible_user: root

# A free address on their network.
kube_vip: 192.0.2.10
kube_version: 1.37.3

# HAProxy listens on every address of a machine, so it cannot have the port of the API server beside it.
kube_api_port: 8443
kube_api_bind_port: 6443
