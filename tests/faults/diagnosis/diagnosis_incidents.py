# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Faults from on-call incidents, for incidents.py."""

from __future__ import annotations

from tests.faults.diagnosis.diagnosis_faults import KUBECTL, MANIFESTS, Fault, kubectl, on

KEYS, RESTART_API = "cd /etc/kubernetes/pki; ", "pkill -KILL -x kube-apiserver"
NEW_KEY = "cp -p sa.* /var/tmp; openssl genrsa -out sa.key; openssl rsa -in sa.key -pubout -out sa.pub"
FORWARD_CHAIN = "forward { type filter hook forward priority 10; policy drop; }"
CONFIG, RESTART_KUBELET = "/var/lib/kubelet/config.yaml", "systemctl restart kubelet"
STORE = "/var/lib/containerd/io.containerd.metadata.v1.bolt/meta.db"
PROXY_CONFIG = "-n kube-system get configmap kube-proxy -o yaml"
REPLACE = f"{KUBECTL} replace -f - && {KUBECTL} -n kube-system delete pod -l k8s-app=kube-proxy"

INCIDENTS = (
    Fault(
        "one control plane has another service account key",
        on("cp3", f"{KEYS}{NEW_KEY}; {RESTART_API}"),
        ("agreement", "sa.key"),
        on("cp3", f"{KEYS}cmp sa.key /var/tmp/sa.key || {{ cp /var/tmp/sa.* .; {RESTART_API}; }}; rm /var/tmp/sa.*"),
        seconds=20,
    ),
    Fault(
        "a firewall drops forwarded packets",
        on("w2", f"nft 'add table inet oncall; add chain inet oncall {FORWARD_CHAIN}'"),
        ("pod network", "`inet oncall forward` on w2"),
        on("w2", "nft delete table inet oncall"),
    ),
    Fault(
        "kube-proxy's ConfigMap has an old API address",
        kubectl(
            f"{PROXY_CONFIG} | grep -v resourceVersion | tee /var/tmp/fault-edit"
            f" | sed 's#server: https://.*#server: https://127.0.0.1:6444#' | {REPLACE}"
        ),
        ("", "ConfigMap kube-system/kube-proxy has `server: https://127.0.0.1:6444`"),
        on("cp2", f"if {KUBECTL} {PROXY_CONFIG} | grep :6444; then </var/tmp/fault-edit {REPLACE}; fi"),
    ),
    Fault(
        "a wrong copy overrides the API server's manifest",
        on(
            "cp3",
            f"cd {MANIFESTS}; sed 's#--etcd-servers=.*#--etcd-servers=https://127.0.0.1:23790#' kube-apiserver.yaml"
            " >/var/tmp/fault-edit; mv /var/tmp/fault-edit kube-apiserver.yaml.bak",
        ),
        ("manifests", "kube-apiserver.yaml.bak"),
        on("cp3", f"rm -f {MANIFESTS}/kube-apiserver.yaml.bak /etc/kubernetes/kube-apiserver.yaml.bak"),
        seconds=45,
    ),
    Fault(
        "the kubelet's resolvConf does not exist",
        on("w2", f"echo 'resolvConf: /run/systemd/resolve/removed.conf' >>{CONFIG}; {RESTART_KUBELET}"),
        ("", "differs from the inventory in resolvConf"),
        on("w2", f"if grep removed.conf {CONFIG}; then sed -i /removed.conf/d {CONFIG}; {RESTART_KUBELET}; fi"),
    ),
    Fault(
        "containerd's database is damaged",
        on(
            "w2",
            f"systemctl stop containerd; dd if=/dev/urandom of={STORE} bs=4096 seek=2 conv=notrunc"
            f" count=$(($(stat -c %s {STORE}) / 4096 - 2)); systemctl start --no-block containerd",
        ),
        ("services", "panic"),
    ),
)
