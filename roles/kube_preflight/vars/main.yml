---
# Ports of the kubelet, etcd, the control plane and kube-proxy, except for those of the API servers.
__kube_preflight_ports: [2379, 2380, 2381, 10248, 10249, 10250, 10256, 10257, 10259]
# init adds the ports that it may choose.
__kube_preflight_more_ports: []
# Packages that conflict with the collection's own files, and packages that hosts need from their distribution.
__kube_preflight_known_packages:
  [containerd, containerd.io, cri-o, docker-ce, docker.io, kubeadm, kubelet,
   conntrack, conntrack-tools, container-selinux, ethtool, haproxy, iproute, iproute2, iptables, iptables-nft,
   keepalived, kmod, nftables, socat]
# In addition to the paths that need free space.
__kube_preflight_disk_paths: [/etc]
