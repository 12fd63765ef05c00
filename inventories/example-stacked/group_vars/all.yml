---
# A free address on the network of the load balancers.
kube_vip: 192.0.2.10
kube_version: 1.37.3

# Cloud images refuse root. Use the image's user (debian, ubuntu, rocky) and add `ansible_become: true`.
ansible_user: root
