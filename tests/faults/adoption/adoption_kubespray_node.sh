#!/usr/bin/env bash
# Gives a lab machine the paths and units of a kubespray node. It imitates the layout, and runs none of kubespray's code.
#
#   adoption_kubespray_node.sh BUNDLE VERSION ADDRESS
set -euo pipefail

BUNDLE=$1
VERSION=$2
ADDRESS=$3
export PATH=/usr/local/bin:$PATH

install -m 0755 -t /usr/local/bin "$BUNDLE"/bin/{containerd,containerd-shim-runc-v2,ctr,runc,kubelet,kubeadm,kubectl}
install -D -m 0755 -t /opt/cni/bin "$BUNDLE"/cni/*
mkdir -p /etc/kubernetes/{manifests,ssl} /etc/containerd
ln -s /etc/kubernetes/ssl /etc/kubernetes/pki

printf '%s\n' 'net.ipv4.ip_forward = 1' 'net.bridge.bridge-nf-call-iptables = 1' >/etc/sysctl.d/k8s.conf
sysctl -q -p /etc/sysctl.d/k8s.conf

cat >/etc/systemd/system/containerd.service <<'UNIT'
[Service]
ExecStart=/usr/local/bin/containerd
Type=notify
Delegate=yes
KillMode=process
Restart=always
LimitNOFILE=20000
LimitMEMLOCK=infinity

[Install]
WantedBy=multi-user.target
UNIT
cat >/etc/systemd/system/kubelet.service <<'UNIT'
[Unit]
After=containerd.service

[Service]
EnvironmentFile=-/etc/kubernetes/kubelet.env
ExecStart=/usr/local/bin/kubelet \
    $KUBELET_ADDRESS $KUBELET_HOSTNAME $KUBELET_ARGS
Restart=always
RestartSec=10s

[Install]
WantedBy=multi-user.target
UNIT
cat >/etc/kubernetes/kubelet.env <<ENV
KUBELET_ADDRESS="--node-ip=$ADDRESS"
KUBELET_HOSTNAME="--hostname-override=$(uname -n)"
KUBELET_ARGS="--v=2 --config=/etc/kubernetes/kubelet-config.yaml \\
--bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf --kubeconfig=/etc/kubernetes/kubelet.conf \\
--runtime-cgroups=/system.slice/containerd.service"
PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
ENV

# Only the lab needs restrict_oom_score_adj: its containers lack CAP_SYS_RESOURCE.
cat >/etc/containerd/config.toml <<TOML
version = 4
root = "/var/lib/containerd"
[grpc]
  max_recv_message_size = 16777216
[debug]
  level = "info"
[plugins."io.containerd.cri.v1.runtime"]
  restrict_oom_score_adj = true
  enable_unprivileged_ports = false
  enable_unprivileged_icmp = false
[plugins."io.containerd.cri.v1.runtime".containerd.runtimes.runc]
  runtime_type = "io.containerd.runc.v2"
  base_runtime_spec = "/etc/containerd/cri-base.json"
[plugins."io.containerd.cri.v1.runtime".containerd.runtimes.runc.options]
  SystemdCgroup = true
  BinaryName = "/usr/local/bin/runc"
[plugins."io.containerd.cri.v1.images"]
  image_pull_progress_timeout = "5m"
[plugins."io.containerd.cri.v1.images".registry]
  config_path = "/etc/containerd/certs.d"
[plugins."io.containerd.cri.v1.images".pinned_images]
  sandbox = "$(kubeadm config images list --kubernetes-version "$VERSION" | grep /pause:)"
TOML
echo '{}' >/etc/containerd/cri-base.json
systemctl daemon-reload
systemctl enable -q --now containerd.service
systemctl enable -q kubelet.service
# The default limit is 1024 open files, and lab containers allow at most 20000.
ctr oci spec | sed -E 's/"(hard|soft)": 1024/"\1": 20000/' >/etc/containerd/cri-base.json
systemctl restart containerd.service

# This replaces the pulls from the registries.
for archive in "$BUNDLE"/images/*.tar; do
    ctr -n k8s.io images import --local "$archive" >/dev/null
done
