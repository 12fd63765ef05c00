---
# An unused address in the load balancers' subnet.
kube_vip: 192.0.2.10
# Rook and cert-manager do not support a newer minor version yet.
kube_version: 1.36.8

# metrics-server verifies these certificates. The renewal timer approves their renewals.
kube_kubelet_serving_certificates: true
kube_certificates_renewal_timer: true

# Cloud images disable root login. Use the image's user (debian, ubuntu, rocky) and add `ansible_become: true`.
ansible_user: root
