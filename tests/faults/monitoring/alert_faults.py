# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The faults that trigger each alert, as shell scripts for the lab's machines. Add new ones to FAULTS."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field

from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.run import MARKER
from tests.faults.diagnosis.diagnosis_faults import MANIFESTS
from tests.faults.support.cases import ETCDCTL

# Where a fault saves the files that it moves or changes.
KEPT = "/var/tmp/alerts"
PKI = "/etc/kubernetes/pki"
BACKUPS = "/var/lib/quorum-kubeadm/etcd-backup.json"
RENEWAL = "/etc/quorum-kubeadm/certificate-renewal.json"
# The collection stops a static pod by moving its manifest here. An interrupted operation leaves it behind.
STOPPED = "/var/lib/quorum-kubeadm/manifests"


@dataclass(frozen=True)
class AlertFault:
    """One fault. `cause` and `fix` map machines to the script that each runs, for example {"cp2 cp3": "..."}."""

    name: str
    alerts: tuple[str, ...]
    cause: Mapping[str, str] = field(default_factory=dict)
    fix: Mapping[str, str] = field(default_factory=dict)
    # Slow preparation that is not part of the fault itself.
    before: Mapping[str, str] = field(default_factory=dict)
    # Machines to power off.
    power: tuple[str, ...] = ()
    # Machines whose host metrics reveal the fault. These are normally written every five minutes; the campaign
    # refreshes them immediately.
    told_by: str = ""
    # Alerts that must not fire during or after the fault.
    never: tuple[str, ...] = ()


def _pods(name: str, alerts: tuple[str, ...], pod: str, machines: str) -> AlertFault:
    """A fault that stops static pods by moving their manifests away."""
    take = f"mkdir -p {KEPT}; mv {MANIFESTS}/{pod}.yaml {KEPT}/"
    return AlertFault(name, alerts, {machines: take}, {machines: f"mv {KEPT}/{pod}.yaml {MANIFESTS}/"})


def _file(path: str, change: str) -> tuple[str, str]:
    """Scripts that change a file and restore it. The original is saved as $kept."""
    kept = f"{KEPT}/{path.rpartition('/')[2]}"
    return f"mkdir -p {KEPT}; kept={kept}; cp -p {path} $kept\n{change}", f"mv {kept} {path}"


# The more data etcd holds, the longer the cluster can keep writing before it reaches the reduced quota.
BALLAST = f"""
head -c 1000000 /dev/zero | tr '\\0' x >/run/ballast
for number in $(seq 100); do {ETCDCTL} put "alerts/$number" </run/ballast >/dev/null; done
rm /run/ballast
"""
SMALL_QUOTA = f"""
size=$(curl -sSf http://127.0.0.1:2381/metrics | awk '/^etcd_mvcc_db_total_size_in_bytes / {{printf "%d", $2}}')
sed "/^  uid:/d; s/^    - etcd$/&\\n    - --quota-backend-bytes=$((size / 97 * 100))/" $kept >/etc/kubernetes/etcd.new
grep -q quota /etc/kubernetes/etcd.new
mv /etc/kubernetes/etcd.new {MANIFESTS}/etcd.yaml
"""
INSTALL = "apt-get install -qy {} >/dev/null"
SLOW_DISK = """
systemd-run --quiet --unit=alerts-slow-disk \
    strace -f -q -o /dev/null -e trace=fdatasync -e inject=fdatasync:delay_exit=200000 -p "$(pidof etcd)"
"""
FULL_DISK = f"""
mkdir -p {KEPT} /srv/alerts
truncate -s 64M {KEPT}/disk
mkfs.ext4 -q {KEPT}/disk
mount -o loop {KEPT}/disk /srv/alerts
cat /dev/zero >/srv/alerts/full 2>/dev/null || true
"""
# Nothing listens on the webhook's port, so every request that calls it fails with a 500.
WEBHOOK = """
export KUBECONFIG=/etc/kubernetes/admin.conf
kubectl create namespace alerts
kubectl apply -f - <<'END'
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: alerts}
webhooks:
  - name: alerts.example.com
    clientConfig: {url: "https://127.0.0.1:1/"}
    rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [configmaps]}]
    namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: alerts}}
    failurePolicy: Fail
    sideEffects: None
    admissionReviewVersions: [v1]
END
"""
REQUESTS = """
systemd-run --quiet --unit=alerts-proxy kubectl --kubeconfig /etc/kubernetes/admin.conf proxy -u /run/alerts.sock
systemd-run --quiet --unit=alerts-requests curl -s --rate 10/s -o /dev/null --unix-socket /run/alerts.sock \\
    -H 'Content-Type: application/json' \\
    -d '{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "alerts"}}' \\
    'http://localhost/api/v1/namespaces/alerts/configmaps?try=[1-10000]'
"""
NO_WEBHOOK = """
systemctl stop alerts-requests alerts-proxy || true
rm -f /run/alerts.sock
export KUBECONFIG=/etc/kubernetes/admin.conf
kubectl delete --wait=false validatingwebhookconfiguration/alerts namespace/alerts
"""
# The webhook accepts connections and never responds, so each request waits for its timeout and then succeeds.
SLOW_WEBHOOK = WEBHOOK.replace("failurePolicy: Fail", "failurePolicy: Ignore\n    timeoutSeconds: 2")
SLOW_REQUESTS = """
systemd-run --quiet --unit=alerts-webhook \\
    python3 -c 'import signal, socket; server = socket.create_server(("127.0.0.1", 1)); signal.pause()'
systemd-run --quiet --unit=alerts-requests sh -c 'while sleep 1; do kubectl --kubeconfig /etc/kubernetes/admin.conf \\
    -s https://127.0.0.1:6443 --tls-server-name kubernetes -n alerts create configmap alerts; done'
"""
# Only the leader can hand over, so the command fails on the other members.
ELECTIONS = f"""
peer=$({ETCDCTL} member list | grep -v ", $(hostname -s)," | grep -m 1 ', cp[12],' | cut -d, -f1)
systemd-run --quiet --unit=alerts-elections sh -c "while sleep 10; do {ETCDCTL} move-leader $peer; done"
"""
# This delays the member's responses to its peers, and needs no netem in the kernel.
STUTTER = """
pid=$(pidof etcd)
systemd-run --quiet --unit=alerts-stutter sh -c "while kill -STOP $pid; do sleep 0.7; kill -CONT $pid; sleep 0.2; done"
"""
DROP_PEERS = "iptables -w -{verb} INPUT -p tcp -m multiport --ports 2380 -j DROP"
WRITES = f"systemd-run --quiet --unit=alerts-writes sh -c 'while sleep 1; do {ETCDCTL} del alerts/none; done'"
SLOW_PODS = """
cat >/run/alerts-pod.yml <<END
apiVersion: v1
kind: Pod
metadata: {generateName: alerts-, namespace: default, labels: {app: alerts}}
spec:
  terminationGracePeriodSeconds: 40
  containers:
    - name: pause
      image: $(ctr -n k8s.io images list -q | grep -m 1 '/pause:')
      lifecycle: {postStart: {sleep: {seconds: 32}}}
END
systemd-run --quiet --unit=alerts-pods \\
    sh -c 'while kubectl --kubeconfig /etc/kubernetes/admin.conf create -f /run/alerts-pod.yml; do sleep 6; done'
"""
NO_PODS = """
systemctl stop alerts-pods || true
rm /run/alerts-pod.yml
kubectl --kubeconfig /etc/kubernetes/admin.conf -n default delete pods -l app=alerts --wait=false
"""
OLDER_BACKUPS = f"""
python3 - <<'END'
import json
with open("{BACKUPS}") as stream:
    status = json.load(stream)
for part in filter(None, (status, status["newest"], status["taken"])):
    part["at"] -= 14 * 3600
with open("{BACKUPS}", "w") as stream:
    json.dump(status, stream)
END
"""
ENDS_SOON = f"""
cd {PKI}
openssl x509 -x509toreq -in front-proxy-client.crt -signkey front-proxy-client.key -out /run/alerts.csr
openssl x509 -req -in /run/alerts.csr -CA front-proxy-ca.crt -CAkey front-proxy-ca.key -out /run/alerts.crt \\
    -not_before "$(date -u -d '-360 days' +%Y%m%d%H%M%SZ)" -not_after "$(date -u -d '+5 days' +%Y%m%d%H%M%SZ)"
cat /run/alerts.crt >front-proxy-client.crt
rm /run/alerts.csr /run/alerts.crt
"""
OTHER_CERTIFICATE = f"""
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 400 -subj /CN=other \\
    -keyout /dev/null -out /run/alerts.crt
cat /run/alerts.crt >{PKI}/apiserver.crt
rm /run/alerts.crt
"""
INTERRUPTED = f"""
printf '{{"action": "upgrade", "started": %s}}' "$(date +%s)" >{MARKER}
mkdir -p {STOPPED}
mv {MANIFESTS}/kube-scheduler.yaml {STOPPED}/
"""
FINISHED = f"rm {MARKER}; mv {STOPPED}/kube-scheduler.yaml {MANIFESTS}/; rmdir {STOPPED} || true"
ROTATION = "/etc/kubernetes/ca-rotation.json"
OLD_ROTATION = f"""printf '{{"stage": "sign", "started": %s}}' "$(date -d '8 days ago' +%s)" >{ROTATION}"""
MAINTENANCE = "echo 'set server kube_api/cp3 state {state}' | socat - UNIX-CONNECT:/run/haproxy/admin.sock"
GUARD_DROP_INS = "/run/systemd/system/quorum-kubeadm-eviction-guard.service.d"
HIDE_ADMIN_CONF = (
    f"mkdir -p {GUARD_DROP_INS}; "
    f"printf '[Service]\\nInaccessiblePaths=/etc/kubernetes/admin.conf\\n' >{GUARD_DROP_INS}/alerts.conf"
)
RESTART_GUARD = "systemctl daemon-reload; systemctl restart quorum-kubeadm-eviction-guard"
DROP_VRRP = "iptables -w -{verb} INPUT -p 112 -j DROP"

_QUOTA, _QUOTA_BACK = _file(f"{MANIFESTS}/etcd.yaml", SMALL_QUOTA)
_OLDER, _OLDER_BACK = _file(BACKUPS, OLDER_BACKUPS)
_ENDS, _ENDS_BACK = _file(f"{PKI}/front-proxy-client.crt", ENDS_SOON)
_OTHER, _OTHER_BACK = _file(f"{PKI}/apiserver.crt", OTHER_CERTIFICATE)
_NO_CONFIG, _CONFIG = _file(RENEWAL, f"rm {RENEWAL}; systemctl start quorum-kubeadm-certificates.service || true")

FAULTS = (
    AlertFault("keepalived stops on both load balancers", ("VipMissing", "ApiUnavailable", "EvictionGuardActive"),
               {"lb1 lb2": "systemctl stop keepalived"}, {"lb1 lb2": "systemctl start keepalived"}),
    AlertFault("an eviction guard cannot read admin.conf", ("EvictionGuardFailing",),
               {"cp3": f"{HIDE_ADMIN_CONF}; {RESTART_GUARD}"}, {"cp3": f"rm -r {GUARD_DROP_INS}; {RESTART_GUARD}"}),
    AlertFault("a firewall between the load balancers drops VRRP", ("VipTwice",),
               {"lb1 lb2": DROP_VRRP.format(verb="I")}, {"lb1 lb2": DROP_VRRP.format(verb="D")},
               never=("ApiUnavailable",)),
    AlertFault("HAProxy stops on one load balancer", ("LoadBalancerDown",),
               {"lb2": "systemctl stop haproxy"}, {"lb2": "systemctl start haproxy"}, never=("ApiUnavailable",)),
    _pods("two of three API servers stop", ("ApiRedundancyLost", "ApiServerDown"), "kube-apiserver", "cp2 cp3"),
    AlertFault("an API server stays in maintenance in HAProxy", ("ApiServerOutOfService",),
               {"lb1 lb2": MAINTENANCE.format(state="maint")}, {"lb1 lb2": MAINTENANCE.format(state="ready")}),
    AlertFault("a webhook does not answer", ("ApiErrors",), {"cp1": REQUESTS}, {"cp1": NO_WEBHOOK}, {"cp1": WEBHOOK}),
    _pods("one of three etcd members stops", ("EtcdMemberDown", "EtcdNoToleranceLeft"), "etcd", "cp3"),
    _pods("two of three etcd members stop", ("EtcdQuorumLost",), "etcd", "cp2 cp3"),
    AlertFault("an etcd member has a quota that is nearly used up", ("EtcdSpace", "EtcdAlmostFull"),
               {"cp3": _QUOTA}, {"cp1": f"{ETCDCTL} del alerts/ --prefix >/dev/null", "cp3": _QUOTA_BACK},
               {"cp3": BALLAST}),
    AlertFault("a disk needs 0.2 s for each write of etcd", ("EtcdSlowDisk",), {"cp3": SLOW_DISK},
               {"cp3": "systemctl stop alerts-slow-disk || true"}, {"cp3": INSTALL.format("strace")}),
    _pods("all controller managers stop", ("NobodyLeads", "ControllerDown"), "kube-controller-manager", "cp1 cp2 cp3"),
    AlertFault("both workers lose their power", ("MachineDown", "KubeletDown", "ManyNodesNotReady", "NodesNotReady"),
               power=("w1", "w2")),
    AlertFault("a disk is full", ("DiskFull",), {"w1": FULL_DISK}, {"w1": f"umount /srv/alerts; rm {KEPT}/disk"},
               {"w1": INSTALL.format("e2fsprogs")}),
    AlertFault("no backup for 14 hours", ("BackupTooOld", "BackupFailed"), {"cp1 cp2 cp3": _OLDER},
               {"cp1 cp2 cp3": _OLDER_BACK}, told_by="cp1 cp2 cp3"),
    AlertFault("a certificate ends in 5 days", ("CertificateEnds", "CertificateEndsSoon"), {"cp3": _ENDS},
               {"cp3": _ENDS_BACK}, told_by="cp3"),
    AlertFault("the API server's certificate is not the file", ("CertificateWrong",), {"cp3": _OTHER},
               {"cp3": _OTHER_BACK}, told_by="cp3"),
    AlertFault("the renewal at night fails", ("RenewalFailed",), {"cp3": _NO_CONFIG},
               {"cp3": f"{_CONFIG}; systemctl reset-failed quorum-kubeadm-certificates.service"}, told_by="cp3"),
    AlertFault("an interrupted run has left the scheduler stopped", ("OperationUnfinished",),
               {"cp3": INTERRUPTED}, {"cp3": FINISHED}, told_by="cp3"),
    AlertFault("the second monitor's Alertmanager stops", ("MonitoringBroken",),
               {"lb2": "systemctl stop quorum-kubeadm-alertmanager"},
               {"lb2": "systemctl start quorum-kubeadm-alertmanager"}),
    AlertFault("a CA rotation is left unfinished", ("CaRotationUnfinished",),
               {"cp3": OLD_ROTATION}, {"cp3": f"rm {ROTATION}"}, told_by="cp3"),
    AlertFault("a webhook delays requests", ("ApiSlow",), {"cp1": SLOW_REQUESTS},
               {"cp1": f"systemctl stop alerts-webhook || true{NO_WEBHOOK}"}, {"cp1": SLOW_WEBHOOK}),
    AlertFault("etcd's leadership keeps moving", ("EtcdLeaderChanges",), {"cp1 cp2 cp3": ELECTIONS},
               {"cp1 cp2 cp3": "systemctl stop alerts-elections || true"}),
    AlertFault("an etcd member responds late", ("EtcdSlowNetwork",), {"cp3": STUTTER},
               {"cp3": 'systemctl stop alerts-stutter || true; kill -CONT "$(pidof etcd)"'}),
    AlertFault("an isolated etcd member receives writes", ("EtcdProposalsFailing",),
               {"cp3": f"{DROP_PEERS.format(verb='I')}; {WRITES}"},
               {"cp3": f"systemctl stop alerts-writes || true; {DROP_PEERS.format(verb='D')}"}),
    AlertFault("a hook delays every new pod", ("PodStartupSlow",), {"cp1": SLOW_PODS}, {"cp1": NO_PODS}),
)  # fmt: skip
# No fault triggers these: Watchdog always fires, and ClockWrong fires if this machine's clock is not synchronized.
WATCHDOG, CLOCK = "Watchdog", "ClockWrong"
# The machines share their host's CPU and memory, so the campaign neither triggers nor counts these.
HOST_LOAD = ("CpuSaturated", "MemoryLow")
# The campaign's cluster has a VIP and no local proxies, so only promtool tests this one.
WITH_PROXIES = ("LocalProxyBroken",)
# These need add-ons or Thanos, so the add-ons campaign triggers them. See addons_thanos.py.
WITH_ADDONS = ("AddonUnhealthy", "VeleroBackupStale", "ThanosBroken", "ThanosUploadsFailing")
