---
# Cloud images disable root login. Use the image's user (debian, ubuntu, rocky) and add `ansible_become: true`.
ansible_user: root

# An unused address in the machines' subnet.
kube_vip: 192.0.2.10
kube_version: 1.37.3

# HAProxy listens on all addresses, so it needs a different port than the API server on the same machine.
kube_api_port: 8443
kube_api_bind_port: 6443
