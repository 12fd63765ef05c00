---
# A free address on the network of the control planes.
kube_vip: 192.0.2.10
kube_version: 1.37.3

# HAProxy listens on every address of a control plane, so it cannot have the port of the API server beside it.
kube_api_port: 8443
kube_api_bind_port: 6443

# Cloud images refuse root. Use the image's user (debian, ubuntu, rocky) and add `ansible_become: true`.
ansible_user: root
