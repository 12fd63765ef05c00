---
# Each node reaches the API servers through its own HAProxy on 127.0.0.1.
kube_local_proxy: true
kube_version: 1.37.3

# Cloud images disable root login. Use the image's user (debian, ubuntu, rocky) and add `ansible_become: true`.
ansible_user: root
