# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build a cluster with kubespray's default layout. etcd is a host service on the lab's etcd machines or control planes.

kubeadm builds the cluster, so this is an imitation of the layout and not kubespray. It has flannel, iptables and
kubeadm's CoreDNS instead of Calico, IPVS and nodelocaldns. HAProxy and an idle static pod stand in for nginx.
"""

from __future__ import annotations

import json
import secrets
from collections.abc import Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any

import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import release_for
from lab.shell import parallel
from tests.e2e.observer import ADMIN_CONF
from tests.e2e.support import Site
from tests.faults.adoption import adoption_cluster
from tests.faults.adoption.adoption_cluster import PLANE, PREFLIGHT, WAIT_SECONDS, WORKER, shell
from tests.faults.adoption.adoption_ha_cluster import HAPROXY, PORT

Document = dict[str, Any]
ETC, ETCD_SSL = "/etc/kubernetes", "/etc/ssl/etcd/ssl"
SSL, SCHEDULER_FILE, PROXY_POD = f"{ETC}/ssl", f"{ETC}/kubescheduler-config.yaml", f"{ETC}/manifests/nginx-proxy.yml"
KUBECTL = f"kubectl --kubeconfig {ADMIN_CONF}"
SHARED_FLAGS = {"bind-address": "::", "profiling": "False"}
# These are among kubespray's defaults, and differ from those of kubeadm and etcd or are absent there.
API_FLAGS = {
    "bind-address": "::",
    "enable-aggregator-routing": "False",
    "event-ttl": "1h0m0s",
    "kubelet-preferred-address-types": "InternalDNS,InternalIP,Hostname,ExternalDNS,ExternalIP",
    "request-timeout": "1m0s",
    "service-account-lookup": "True",
    "service-node-port-range": "30000-32767",
}
MANAGER_FLAGS = {"configure-cloud-routes": "false", "node-cidr-mask-size-ipv4": "24", "node-monitor-period": "5s"}
SERVICE_CIDR, DNS_ADDRESS = "10.96.0.0/18", "10.96.0.3"
DNS_SERVICE = {
    "apiVersion": "v1",
    "kind": "Service",
    "metadata": {"name": "coredns", "namespace": "kube-system"},
    "spec": {
        "clusterIP": DNS_ADDRESS,
        "selector": {"k8s-app": "kube-dns"},
        "ports": [{"name": protocol.lower(), "port": 53, "protocol": protocol} for protocol in ("UDP", "TCP")],
    },
}
# The ConfigMap has only these settings. All others, even evictionHard, are in the nodes' own files.
SHARED_KUBELET = {
    "apiVersion": "kubelet.config.k8s.io/v1beta1",
    "kind": "KubeletConfiguration",
    "failCgroupV1": False,
    "clusterDNS": [DNS_ADDRESS],
}
ETCD_TUNING = {
    "election-timeout": "5000",
    "heartbeat-interval": "250",
    "auto-compaction-retention": "8",
    "snapshot-count": "100000",
}
ETCD_OTHERS = {
    "data-dir": "/var/lib/etcd", "initial-cluster-state": "new", "initial-cluster-token": "k8s_etcd", "proxy": "off",
    "metrics": "basic", "log-level": "info", "max-snapshots": "5", "max-wals": "5", "max-request-bytes": "1572864",
    "quota-backend-bytes": "2147483648", "client-cert-auth": "true", "peer-client-cert-auth": "True",
    "experimental-initial-corrupt-check": "True", "experimental-watch-progress-notify-interval": "5s",
}  # fmt: skip
ETCD_NAMES = ("localhost", "etcd.kube-system.svc.cluster.local", "etcd.kube-system.svc", "etcd.kube-system", "etcd")
ETCD_UNIT = """[Service]
Type=notify
NotifyAccess=all
EnvironmentFile=/etc/etcd.env
ExecStart=/usr/local/bin/etcd
Restart=always
RestartSec=10s

[Install]
WantedBy=multi-user.target
"""
# Its standard input has the extensions. Every certificate names all members. MACHINES is a list with spaces.
ETCD_CERTIFICATES = f"""
cat >/run/extensions; mkdir -p {ETCD_SSL}; cd {ETCD_SSL}
openssl req -x509 -newkey rsa:2048 -nodes -days 36500 -subj /CN=etcd-ca -keyout ca-key.pem -out ca.pem
for name in $(printf '%s\\n' MACHINES | sed 's/.*/member-& admin-& node-&/'); do
    openssl req -newkey rsa:2048 -nodes -subj "/CN=etcd-$name" -keyout "$name-key.pem" |
        openssl x509 -req -CA ca.pem -CAkey ca-key.pem -days 36500 -extfile /run/extensions -out "$name.pem"
done
"""
# Like the real proxy, it has the port for as long as the static pod exists.
STAND_IN = f"""
while :; do
    until test -e {PROXY_POD}; do sleep 0.5; done
    haproxy -db -f /run/proxy.cfg &
    while test -e {PROXY_POD}; do sleep 0.5; done
    kill $!; wait
done
"""
PROXY = {"hostnameOverride": PLANE, "clientConnection": {"burst": 10, "qps": 5}, "configSyncPeriod": "15m0s"}
SCHEDULER_CONFIG = {
    "apiVersion": "kubescheduler.config.k8s.io/v1",
    "kind": "KubeSchedulerConfiguration",
    "clientConnection": {"kubeconfig": f"{ETC}/scheduler.conf"},
    "leaderElection": {"leaseDuration": "30s", "renewDeadline": "25s"},
}


def _args(flags: Mapping[str, str]) -> list[dict[str, str]]:
    return [{"name": name, "value": value} for name, value in flags.items()]


def _volume(name: str, path: str) -> Document:
    return {"name": name, "hostPath": path, "mountPath": path, "readOnly": True}


def planes(site: Site) -> list[str]:
    return site.cluster.groups["control_plane"]


def members(site: Site) -> list[str]:
    return site.cluster.groups.get("etcd") or planes(site)


def _addresses(site: Site, machines: Sequence[str]) -> list[str]:
    return [site.settings.node(name).address for name in machines]


def _etcd_environment(site: Site, node: str) -> str:
    address = site.settings.node(node).address
    addresses = _addresses(site, members(site))
    peers = ",".join(f"etcd{number}=https://{peer}:2380" for number, peer in enumerate(addresses, 1))
    files = {"trusted-ca-file": "ca.pem", "cert-file": f"member-{node}.pem", "key-file": f"member-{node}-key.pem"}
    settings = {
        "name": f"etcd{addresses.index(address) + 1}",
        "initial-cluster": peers,
        "advertise-client-urls": f"https://{address}:2379",
        "listen-client-urls": f"https://{address}:2379,https://127.0.0.1:2379",
        **dict.fromkeys(("initial-advertise-peer-urls", "listen-peer-urls"), f"https://{address}:2380"),
        **{prefix + flag: f"{ETCD_SSL}/{name}" for prefix in ("", "peer-") for flag, name in files.items()},
        **ETCD_TUNING,
        **ETCD_OTHERS,
    }
    return "".join(f"ETCD_{name.upper().replace('-', '_')}={value}\n" for name, value in settings.items())


def _start_etcd(site: Site) -> None:
    """A control plane without a member gets only the CA certificate and its client certificate."""
    hosts = members(site)
    names = [f"DNS:{name}" for name in (*ETCD_NAMES, *hosts)]
    names += [f"IP:{ip}" for ip in (*_addresses(site, hosts), "127.0.0.1")]
    extensions = f"extendedKeyUsage=clientAuth,serverAuth\nsubjectAltName={','.join(names)}\n"
    machines = list(dict.fromkeys([*hosts, *planes(site)]))
    shell(site, hosts[0], ETCD_CERTIFICATES.replace("MACHINES", " ".join(machines)), extensions)
    for node in machines[1:]:
        files = ETCD_SSL[1:] if node in hosts else f"{ETCD_SSL[1:]}/ca.pem {ETCD_SSL[1:]}/node-*"
        shell(site, node, "base64 -d | tar -xz -C /", site.on(hosts[0], "sh", "-c", f"cd /; tar -cz {files} | base64"))
    for node in hosts:
        shell(site, node, f"install -t /usr/local/bin /srv/bundles/{site.version}/bin/etcd*")
        shell(site, node, f"useradd --system etcd; chown -R etcd {ETCD_SSL}; chmod 0700 {ETCD_SSL}")
        shell(site, node, "cat >/etc/etcd.env", _etcd_environment(site, node))
        shell(site, node, "cat >/etc/systemd/system/etcd.service; systemctl daemon-reload", ETCD_UNIT)
    parallel(lambda node: shell(site, node, "systemctl enable -q --now etcd.service"), hosts)
    # kubespray rewrites the file once the cluster exists, and restarts nothing.
    for node in hosts:
        shell(site, node, "sed -i '/^ETCD_INITIAL_CLUSTER_STATE=/s/new/existing/' /etc/etcd.env")


def _cluster_settings(site: Site) -> Document:
    addresses = _addresses(site, planes(site))
    etcd = {
        "endpoints": [f"https://{address}:2379" for address in _addresses(site, members(site))],
        "caFile": f"{ETCD_SSL}/ca.pem",
        "certFile": f"{ETCD_SSL}/node-{PLANE}.pem",
        "keyFile": f"{ETCD_SSL}/node-{PLANE}-key.pem",
    }
    names = ["kubernetes", "kubernetes.default", "10.96.0.1", "localhost", "127.0.0.1", "::1", *addresses]
    api = {
        "extraArgs": _args(SHARED_FLAGS | API_FLAGS | {"anonymous-auth": "True"}),
        # This replaces kubeadm's volume of the same name.
        "extraVolumes": [_volume("usr-share-ca-certificates", "/usr/share/ca-certificates")],
        "certSANs": [*names, *planes(site)],
    }
    volume = _volume("kubescheduler-config", SCHEDULER_FILE)
    return {
        "clusterName": "cluster.local",
        "certificatesDir": SSL,
        "controlPlaneEndpoint": f"{addresses[0]}:{PORT}",
        "etcd": {"external": etcd},
        "networking": {"podSubnet": "10.244.0.0/16", "serviceSubnet": SERVICE_CIDR},
        "apiServer": api,
        "controllerManager": {"extraArgs": _args(SHARED_FLAGS | MANAGER_FLAGS) + adoption_cluster.PATIENT["extraArgs"]},
        "scheduler": {"extraArgs": _args(SHARED_FLAGS | {"config": SCHEDULER_FILE}), "extraVolumes": [volume]},
    }


def _kubelet_config(lab: Document, address: str) -> str:
    """lab: the settings that a kubelet needs in a container, which include evictionHard."""
    reserved = {"ephemeral-storage": "500Mi", "pid": "1000"}
    config = {
        **lab,
        **SHARED_KUBELET,
        "authentication": {
            "anonymous": {"enabled": False},
            "webhook": {"enabled": True},
            "x509": {"clientCAFile": f"{SSL}/ca.crt"},
        },
        "authorization": {"mode": "Webhook"},
        "staticPodPath": f"{ETC}/manifests",
        "cgroupDriver": "systemd",
        "containerRuntimeEndpoint": "unix:///var/run/containerd/containerd.sock",
        "address": address,
        "readOnlyPort": 0,
        "healthzPort": 10248,
        "healthzBindAddress": "127.0.0.1",
        "clusterDomain": "cluster.local",
        "kubeletCgroups": "/system.slice/kubelet.service",
        "nodeStatusUpdateFrequency": "10s",
        "rotateCertificates": True,
        "kubeReserved": {"cpu": "100m", "memory": "256Mi", **reserved},
        "systemReserved": {"cpu": "500m", "memory": "512Mi", **reserved},
        "memorySwap": {"swapBehavior": "NoSwap"},
        "podPidsLimit": -1,
        "resolvConf": "/etc/resolv.conf",
        "shutdownGracePeriod": "60s",
        "shutdownGracePeriodCriticalPods": "20s",
        "maxParallelImagePulls": 1,
    }
    # kubespray capitalizes booleans, and has a space before one colon.
    text = yaml.safe_dump(config).replace(": false\n", ": False\n").replace(": true\n", ": True\n")
    return text.replace("containerRuntimeEndpoint:", "containerRuntimeEndpoint :")


def _use_local_proxies(site: Site) -> None:
    container = {"name": "nginx-proxy", "image": f"registry.k8s.io/pause:{release_for(site.version).pause}"}
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "nginx-proxy", "namespace": "kube-system"},
        "spec": {"hostNetwork": True, "containers": [container]},
    }
    shell(site, WORKER, f"cat >{PROXY_POD}", yaml.safe_dump(pod))
    servers = "".join(f"    server {address} {address}:{PORT}\n" for address in _addresses(site, planes(site)))
    shell(site, WORKER, "cat >/run/proxy.sh", STAND_IN)
    proxy = "cat >/run/proxy.cfg; systemd-run -q --unit api-proxy sh /run/proxy.sh"
    shell(site, WORKER, proxy, HAPROXY.replace("bind *", "bind 127.0.0.1") + servers)
    edit = f"sed 's|server: .*|server: https://{{}}:{PORT}|'"
    # A control plane's kubelet keeps its own API server, and admin.conf keeps the first one.
    shell(site, WORKER, f"{edit.format('localhost')} -i {ETC}/kubelet.conf; systemctl restart kubelet")
    kubectl = f"{KUBECTL} -n kube-system"
    shell(site, PLANE, f"{kubectl} get cm kube-proxy -o yaml | {edit.format('127.0.0.1')} | {kubectl} replace -f -")
    shell(site, PLANE, f"{kubectl} delete pod -l k8s-app=kube-proxy")


def _install(site: Site, kubelet: Document, node: str) -> None:
    address, version = site.settings.node(node).address, site.version
    script = (Path(__file__).parent / "adoption_kubespray_node.sh").read_text(encoding="utf-8")
    shell(site, node, f"cat >/run/node.sh; bash /run/node.sh /srv/bundles/{version} {version} {address}", script)
    shell(site, node, f"cat >{ETC}/kubelet-config.yaml", _kubelet_config(kubelet, address))
    if node in planes(site):
        shell(site, node, f"cat >{SCHEDULER_FILE}", yaml.safe_dump(SCHEDULER_CONFIG))


def build(site: Site) -> str:
    """Build the cluster with site.version on fresh machines."""
    cluster, kubelet, proxy = adoption_cluster.init_documents(site.version)
    parallel(partial(_install, site, kubelet), [*planes(site), WORKER])
    _start_etcd(site)
    key = secrets.token_hex(32)
    init = {"apiVersion": cluster["apiVersion"], "kind": "InitConfiguration", "certificateKey": key}
    cluster |= _cluster_settings(site)
    documents = [init, cluster, SHARED_KUBELET, proxy | PROXY]
    kubeadm = "(umask 077; cat >/run/kubeadm.yaml); kubeadm {} --config /run/kubeadm.yaml; rm /run/kubeadm.yaml"
    options = f"--upload-certs --skip-certificate-key-print --skip-token-print {PREFLIGHT}"
    shell(site, PLANE, kubeadm.format(f"init {options}"), yaml.safe_dump_all(documents))
    cluster["dns"] = {"disabled": True, "imageRepository": "registry.k8s.io/coredns", "imageTag": "v1.14.2"}
    shell(site, PLANE, kubeadm.format("init phase upload-config kubeadm"), yaml.safe_dump_all(documents))
    shell(site, PLANE, f"{KUBECTL} apply -f -", adoption_cluster.flannel(site.version))
    shell(site, PLANE, f"{KUBECTL} apply -f -", json.dumps(DNS_SERVICE))
    for node in (*planes(site)[1:], WORKER):
        join = json.loads(adoption_cluster.join_document(site)) | {"caCertPath": f"{SSL}/ca.crt"}
        join |= {"controlPlane": {"certificateKey": key}} if node in planes(site) else {}
        shell(site, node, kubeadm.format(f"join {PREFLIGHT}"), json.dumps(join))
    _use_local_proxies(site)
    site.kubectl("wait", "--for=condition=Ready", "nodes", "--all", f"--timeout={WAIT_SECONDS}s")
    return ""
