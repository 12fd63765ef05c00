# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Adopt a cluster with kubespray's layout, roll that back, and move it off the local API proxy.

kubeadm builds the cluster, so this is an imitation of the layout and not kubespray. It has flannel, iptables and
kubeadm's CoreDNS instead of Calico, IPVS and nodelocaldns. socat and an idle static pod stand in for nginx.

    python3 -m tests.faults adoption-kubespray --keep --points 1-4
"""

from __future__ import annotations

import json
from collections.abc import Collection, Iterator, Mapping
from functools import partial
from pathlib import Path
from typing import Any

import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import release_for
from tests.e2e.observer import ADMIN_CONF
from tests.e2e.support import Site
from tests.faults import adoption, adoption_cluster, numbered_steps, report_rows
from tests.faults.adoption import play, unchanged
from tests.faults.adoption_cluster import MACHINES, PLANE, PREFLIGHT, WAIT_SECONDS, WORKER, shell
from tests.faults.killing import Point, kill_at
from tests.faults.numbered_steps import NumberedStep, Steps
from tests.faults.steps import problem_of

Document = dict[str, Any]
VERSION, ETC = "1.33.4", "/etc/kubernetes"
SSL, SCHEDULER_FILE = f"{ETC}/ssl", f"{ETC}/kubescheduler-config.yaml"
KUBECTL = f"kubectl --kubeconfig {ADMIN_CONF}"
SHARED_FLAGS = {"bind-address": "::", "profiling": "False"}
# Both nodes are converted, and the worker still runs with kubespray's unit for the kubelet.
KILL = Point("on the worker", r"TASK \[.*Kubelet \| Configure the service")
PROXY = {"hostnameOverride": PLANE, "clientConnection": {"burst": 10, "qps": 5}, "configSyncPeriod": "15m0s"}
SCHEDULER_CONFIG = {
    "apiVersion": "kubescheduler.config.k8s.io/v1",
    "kind": "KubeSchedulerConfiguration",
    "clientConnection": {"kubeconfig": f"{ETC}/scheduler.conf"},
    "leaderElection": {"leaseDuration": "30s", "renewDeadline": "25s"},
}


def _args(flags: Mapping[str, str]) -> list[dict[str, str]]:
    return [{"name": name, "value": value} for name, value in flags.items()]


def _cluster_settings(address: str) -> Document:
    names = ["etcd.kube-system.svc.cluster.local", "etcd.kube-system.svc", "etcd.kube-system", "etcd"]
    tuning = {"election-timeout": "5000", "heartbeat-interval": "250", "auto-compaction-retention": "8"}
    etcd = {
        "imageRepository": "quay.io/coreos",
        "imageTag": f"v{release_for(VERSION).etcd}",
        "extraArgs": _args(tuning | {"metrics": "basic", "quota-backend-bytes": "2147483648", "log-level": "info"}),
        "serverCertSANs": names,
        "peerCertSANs": names,
    }
    api = {"anonymous-auth": "True", "apiserver-count": "1", "service-account-lookup": "True", "event-ttl": "1h0m0s"}
    volume = {"name": "kubescheduler-config", "hostPath": SCHEDULER_FILE, "mountPath": SCHEDULER_FILE, "readOnly": True}
    return {
        "clusterName": "cluster.local",
        "certificatesDir": SSL,
        "controlPlaneEndpoint": f"{address}:6443",
        "etcd": {"local": etcd},
        "apiServer": {
            "extraArgs": _args(SHARED_FLAGS | api),
            "certSANs": [
                "kubernetes",
                "localhost",
                "127.0.0.1",
                "::1",
                "lb-apiserver.kubernetes.local",
                address,
                PLANE,
            ],
        },
        "controllerManager": {"extraArgs": _args(SHARED_FLAGS) + adoption_cluster.PATIENT["extraArgs"]},
        "scheduler": {"extraArgs": _args(SHARED_FLAGS | {"config": SCHEDULER_FILE}), "extraVolumes": [volume]},
    }


def _kubelet_config(shared: Document, address: str) -> Document:
    return shared | {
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
        "clusterDNS": ["10.96.0.10"],
        "rotateCertificates": True,
        "kubeReserved": {"cpu": "100m", "memory": "256Mi", "pid": "1000"},
        "podPidsLimit": -1,
        "resolvConf": "/etc/resolv.conf",
        "shutdownGracePeriod": "60s",
        "shutdownGracePeriodCriticalPods": "20s",
        "maxParallelImagePulls": 1,
    }


def _use_local_proxies(site: Site, address: str) -> None:
    container = {"name": "nginx-proxy", "image": f"registry.k8s.io/pause:{release_for(VERSION).pause}"}
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "nginx-proxy", "namespace": "kube-system"},
        "spec": {"hostNetwork": True, "containers": [container]},
    }
    shell(site, WORKER, f"cat >{ETC}/manifests/nginx-proxy.yml", yaml.safe_dump(pod))
    shell(site, WORKER, f"systemd-run -q socat TCP-LISTEN:6443,bind=127.0.0.1,fork,reuseaddr TCP:{address}:6443")
    edit = "sed 's|server: .*|server: https://{}:6443|'"
    for node, host, files in ((WORKER, "localhost", "kubelet"), (PLANE, "127.0.0.1", "{admin,kubelet}")):
        shell(site, node, f"{edit.format(host)} -i {ETC}/{files}.conf; systemctl restart kubelet")
    kubectl = f"{KUBECTL} -n kube-system"
    shell(site, PLANE, f"{kubectl} get cm kube-proxy -o yaml | {edit.format('127.0.0.1')} | {kubectl} replace -f -")
    site.kubectl("-n", "kube-system", "delete", "pod", "-l", "k8s-app=kube-proxy")


def build(site: Site) -> str:
    site.cluster.recreate()
    (site.inventory / "adopted.yml").unlink(missing_ok=True)
    address, (cluster, kubelet, proxy) = site.settings.node(PLANE).address, adoption_cluster.init_documents(VERSION)
    script = (Path(__file__).parent / "adoption_kubespray_node.sh").read_text(encoding="utf-8")
    for node in MACHINES:
        own = site.settings.node(node).address
        shell(site, node, f"cat >/run/node.sh; bash /run/node.sh /srv/bundles/{VERSION} {VERSION} {own}", script)
        shell(site, node, f"cat >{ETC}/kubelet-config.yaml", yaml.safe_dump(_kubelet_config(kubelet, own)))
    shell(site, PLANE, f"cat >{SCHEDULER_FILE}", yaml.safe_dump(SCHEDULER_CONFIG))
    cluster |= _cluster_settings(address)
    proxy |= PROXY
    kubeadm = "cat >/run/kubeadm.yaml; kubeadm {} --config /run/kubeadm.yaml"
    documents = [cluster, kubelet, proxy]
    shell(site, PLANE, kubeadm.format(f"init --skip-token-print {PREFLIGHT}"), yaml.safe_dump_all(documents))
    cluster["dns"] = {"disabled": True, "imageRepository": "registry.k8s.io/coredns", "imageTag": "v1.12.0"}
    shell(site, PLANE, kubeadm.format("init phase upload-config kubeadm"), yaml.safe_dump_all(documents))
    shell(site, PLANE, f"{KUBECTL} apply -f -", adoption_cluster.flannel(VERSION))
    join = json.dumps(json.loads(adoption_cluster.join_document(site)) | {"caCertPath": f"{SSL}/ca.crt"})
    shell(site, WORKER, f"umask 077; {kubeadm.format(f'join {PREFLIGHT}')}; rm /run/kubeadm.yaml", join)
    _use_local_proxies(site, address)
    shell(site, PLANE, f"{KUBECTL} apply -f -", json.dumps(adoption_cluster.workload(VERSION)))
    site.kubectl("rollout", "status", "deployment/ledger", f"--timeout={WAIT_SECONDS}s")
    site.kubectl("wait", "--for=condition=Ready", "pods", "--all", "--all-namespaces", f"--timeout={WAIT_SECONDS}s")
    return ""


def write_proxy_settings(site: Site) -> None:
    """The lab's group variables would hide the kube-proxy settings in adopted.yml."""
    settings = {"conntrack": adoption_cluster.init_documents(VERSION)[2]["conntrack"], **PROXY}
    (site.inventory / "host_vars").mkdir(exist_ok=True)
    for node in MACHINES:
        text = yaml.safe_dump({"kube_control_plane_kube_proxy_config": settings})
        (site.inventory / "host_vars" / f"{node}.yml").write_text(text, encoding="utf-8")


def check(site: Site) -> str:
    write_proxy_settings(site)
    adoption.record_baseline(site)
    run = play(site, "adopt", "--check")
    missing = [text for text in ("set up with kubespray", "nginx-proxy.yml stays") if text not in run.text]
    return run.problem() or (f"not printed: {missing}" if missing else unchanged(site, "containers", "files"))


def killed(site: Site) -> str:
    run = kill_at(site, "playbooks/adopt.yml", KILL)
    return unchanged(site, "containers") if run.reached else f"not killed: {run.text[-1500:]}"


def leave_proxy(site: Site) -> str:
    """The inventory keeps the control plane's address as its endpoint."""
    if problem := problem_of(play(site, "change_endpoint")):
        return problem
    texts = (
        site.on(WORKER, "cat", f"{ETC}/kubelet.conf"),
        site.kubectl("get", "cm", "kube-proxy", "-nkube-system", "-oyaml"),
    )
    if not all(f"server: https://{site.settings.node(PLANE).address}:6443" in text for text in texts):
        return "the kubelet or kube-proxy still uses the local proxy"
    shell(site, WORKER, f"rm {ETC}/manifests/nginx-proxy.yml")
    return ""


def converge(site: Site) -> str:
    if problem := play(site, "rolling_restart", "-e", "allow_downtime=true").problem():
        return problem
    if SSL in site.on(PLANE, "sh", "-c", f"cat {ETC}/manifests/*"):
        return f"a manifest still has {SSL}"
    return play(site, "diff", "-e", "diff_fail=true").problem()


def steps(site: Site) -> Steps:
    return [
        ("kubeadm builds a cluster with kubespray's layout", partial(build, site)),
        ("`adopt` refuses an inventory that contradicts the cluster", partial(adoption.refuses, site)),
        ("`adopt --check` changes nothing", partial(check, site)),
        ("`adopt` is killed after it has converted the nodes", partial(killed, site)),
        ("`adopt` resumes, and no container restarts", partial(adoption.adopt, site)),
        ("`adopt` and `site` change nothing", partial(adoption.changes_nothing, site)),
        ("the rollback restores every file, and no container restarts", partial(adoption.roll_back, site)),
        ("`adopt` takes the cluster over again", partial(adoption.adopt, site)),
        ("`change_endpoint` moves the worker and kube-proxy off the local proxy", partial(leave_proxy, site)),
        ("`rolling_restart` leaves no difference", partial(converge, site)),
    ]


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    """`only` selects steps by number (empty means all)."""
    site.minutes, site.admin, site.version = adoption.MINUTES, PLANE, VERSION
    return numbered_steps.run(site, {1: steps(site)}, only)


def section(data: report_rows.Run) -> list[str]:
    """The campaign's section of results/details.md."""
    setup = "1 control plane and 1 worker with an imitation of kubespray's layout. The times are not a benchmark."
    return numbered_steps.section("Adoption of kubespray's layout", setup, data)
