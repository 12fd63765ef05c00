#!/usr/bin/env bash
# Prepares a lab machine as the kubeadm guide does: packages, containerd's default configuration, sysctls and holds.
# The packages are built here from the lab's bundle, with the names and file layout of pkgs.k8s.io and of Docker.
# EXTRAS is a directory. Its packages replace Docker's containerd, and its image archives are imported too.
#
#   adoption_node.sh BUNDLE VERSION EXTRAS
set -euo pipefail

BUNDLE=$1
VERSION=$2
EXTRAS=$3
shopt -s nullglob
DEBS=("$EXTRAS"/*.deb)
WORK=$(mktemp -d)
trap 'rm -rf "$WORK"' EXIT

# put PACKAGE PATH: a file of a package, from standard input.
put() { install -D -m 0644 /dev/stdin "$WORK/$1$2"; }

# package NAME VERSION DIRECTORY BINARIES...
package() {
    local name=$1 version=$2 directory=$3
    shift 3
    install -D -m 0755 -t "$WORK/$name$directory" "$@"
    put "$name" /DEBIAN/control <<CONTROL
Package: $name
Version: $version
Architecture: $(dpkg --print-architecture)
Maintainer: lab <lab@example.com>
Description: stand-in for the upstream package
CONTROL
    dpkg-deb -Znone --build "$WORK/$name" "$WORK/$name.deb" >/dev/null
    dpkg --install "$WORK/$name.deb" >/dev/null
    rm -rf "${WORK:?}/$name" "$WORK/$name.deb"
}

put containerd.io /usr/lib/systemd/system/containerd.service <<'UNIT'
[Unit]
Description=containerd from a package
After=network.target

[Service]
ExecStartPre=-/sbin/modprobe overlay
ExecStart=/usr/bin/containerd
Type=notify
Delegate=yes
KillMode=process
Restart=always
RestartSec=5
TasksMax=infinity

[Install]
WantedBy=multi-user.target
UNIT
put kubelet /usr/lib/systemd/system/kubelet.service <<'UNIT'
[Unit]
Description=kubelet from a package
Wants=network-online.target
After=network-online.target

[Service]
ExecStart=/usr/bin/kubelet
Restart=always
StartLimitInterval=0
RestartSec=10

[Install]
WantedBy=multi-user.target
UNIT
put kubeadm /usr/lib/systemd/system/kubelet.service.d/10-kubeadm.conf <<'UNIT'
[Service]
Environment="KUBELET_KUBECONFIG_ARGS=--bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf --kubeconfig=/etc/kubernetes/kubelet.conf"
Environment="KUBELET_CONFIG_ARGS=--config=/var/lib/kubelet/config.yaml"
EnvironmentFile=-/var/lib/kubelet/kubeadm-flags.env
EnvironmentFile=-/etc/default/kubelet
ExecStart=
ExecStart=/usr/bin/kubelet $KUBELET_KUBECONFIG_ARGS $KUBELET_CONFIG_ARGS $KUBELET_KUBEADM_ARGS $KUBELET_EXTRA_ARGS
UNIT
echo 'KUBELET_EXTRA_ARGS=' | put kubelet /etc/default/kubelet

if ((${#DEBS[@]})); then
    # Only the lab needs this drop-in: its containers lack CAP_SYS_RESOURCE.
    printf '%s\n' '[Service]' LimitNOFILE=20000 LimitNPROC=32768 OOMScoreAdjust=0 |
        install -D -m 0644 /dev/stdin /etc/systemd/system/containerd.service.d/lab.conf
    dpkg --install "${DEBS[@]}" >/dev/null
else
    package containerd.io "$("$BUNDLE/bin/containerd" --version | awk '{sub(/^v/, "", $3); print $3}')-1" /usr/bin \
        "$BUNDLE"/bin/{containerd,containerd-shim-runc-v2,ctr,runc}
fi
package kubernetes-cni 1.0.0-1.1 /opt/cni/bin "$BUNDLE"/cni/*
for name in kubelet kubeadm kubectl; do
    package "$name" "$VERSION-1.1" /usr/bin "$BUNDLE/bin/$name"
done
apt-mark hold kubelet kubeadm kubectl >/dev/null

printf '%s\n' 'net.ipv4.ip_forward = 1' 'net.bridge.bridge-nf-call-iptables = 1' >/etc/sysctl.d/k8s.conf
sysctl -q -p /etc/sysctl.d/k8s.conf

PAUSE=$(kubeadm config images list --kubernetes-version "$VERSION" | grep /pause:)
# Debian's containerd looks for CNI plugins in /usr/lib/cni, where no pod network installs them.
# Only the lab needs the last edit: its containers lack CAP_SYS_RESOURCE.
mkdir -p /etc/containerd
containerd config default |
    sed -e 's/SystemdCgroup = false/SystemdCgroup = true/' \
        -e "s|registry.k8s.io/pause:[0-9.]*|$PAUSE|" \
        -e 's|/usr/lib/cni|/opt/cni/bin|' \
        -e 's/restrict_oom_score_adj = false/restrict_oom_score_adj = true/' >/etc/containerd/config.toml
systemctl daemon-reload
systemctl enable -q containerd.service kubelet.service
systemctl restart containerd.service

# This replaces the pulls from the registry.
for archive in "$BUNDLE"/images/*.tar "$EXTRAS"/*.tar; do
    ctr -n k8s.io images import --local "$archive" >/dev/null
done
