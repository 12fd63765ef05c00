# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build a cluster without the collection, with the commands of the kubeadm guide.

It has one control plane, one worker, no controlPlaneEndpoint, manual edits, and the workloads of adoption_workload.
With the oldest version, it also has kubeadm's default etcd and Debian's containerd.
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import release_for
from lab import packages
from lab.components import components
from lab.debian import SUITES
from lab.images import Image, base_layer, write_archive
from lab.podman import exec_argv
from lab.releases import release
from lab.settings import CHECKOUT
from lab.shell import run, wait_for
from tests.e2e.observer import ADMIN_CONF
from tests.e2e.support import Site
from tests.faults.adoption import adoption_workload

PLANE, WORKER = "cp1", "w1"
MACHINES = (PLANE, WORKER)
API_MANIFEST = "/etc/kubernetes/manifests/kube-apiserver.yaml"
EDITED_FLAG, KUBELET_FLAG = "--event-ttl=2h0m0s", "--max-pods=90"
OLDEST, OLD_ETCD = "1.32.3", "3.5.16"
EXTRAS = "/var/cache/extras"
PREFLIGHT = "--ignore-preflight-errors=SystemVerification,NumCPU"
WAIT_SECONDS = 600
# On a busy host, a leader that misses its renewal would restart, and hide what adopt does to containers.
# A much longer lease would outlast the wait of verify after a restart.
PATIENT = {
    "extraArgs": [
        {"name": "leader-elect-lease-duration", "value": "30s"},
        {"name": "leader-elect-renew-deadline", "value": "25s"},
    ]
}


def shell(site: Site, node: str, script: str, text: str = "") -> None:
    """text: the script's standard input."""
    command = ["bash", "-euo", "pipefail", "-c", script]
    run(["podman", "exec", "-i", site.settings.container(node), *command], stdin=text.encode())


def init_documents(version: str) -> list[dict[str, Any]]:
    """The pod network's range, and what lab containers need."""
    lab = yaml.safe_load((CHECKOUT / "inventories/lab/group_vars/all.yml").read_text(encoding="utf-8"))
    return [
        {
            "apiVersion": "kubeadm.k8s.io/v1beta4",
            "kind": "ClusterConfiguration",
            "kubernetesVersion": f"v{version}",
            "networking": {"podSubnet": "10.244.0.0/16"},
            "controllerManager": PATIENT,
            "scheduler": PATIENT,
            # The bundle has only this etcd image.
            **({} if version == OLDEST else {"etcd": {"local": {"imageTag": f"{release_for(version).etcd}-0"}}}),
        },
        {
            "apiVersion": "kubelet.config.k8s.io/v1beta1",
            "kind": "KubeletConfiguration",
            **lab["kube_control_plane_kubelet_config"],
        },
        {
            "apiVersion": "kubeproxy.config.k8s.io/v1alpha1",
            "kind": "KubeProxyConfiguration",
            **lab["kube_control_plane_kube_proxy_config"],
        },
    ]


def flannel(version: str) -> str:
    """Like upstream's manifest, it reaches the API through the `kubernetes` Service."""
    text = (CHECKOUT / "bench/baseline/flannel.yaml").read_text(encoding="utf-8")
    documents = list(yaml.safe_load_all(text.replace("@FLANNEL_VERSION@", release_for(version).flannel)))
    for document in (one for one in documents if one["kind"] == "DaemonSet"):
        main = document["spec"]["template"]["spec"]["containers"][0]
        main["env"] = [one for one in main["env"] if not one["name"].startswith("KUBERNETES_SERVICE_")]
    return yaml.safe_dump_all(documents)


def _old_software(site: Site) -> list[Path]:
    """Debian's containerd and runc, and the image of kubeadm's default etcd."""
    cache = site.settings.cache
    debian = packages.repository(site.settings, SUITES[0], ("containerd", "runc"))
    built = components(replace(release(OLDEST), etcd=OLD_ETCD))["etcd"].build(cache)
    image = Image(f"registry.k8s.io/etcd:{OLD_ETCD}-0", {f"usr/local/bin/{one.name}": one for one in built.iterdir()})
    write_archive([image], base_layer(cache), site.work / "etcd.tar")
    return [*debian.glob("containerd_*.deb"), *debian.glob("runc_*.deb"), site.work / "etcd.tar"]


def _has_edited_flag(site: Site) -> bool:
    command = ["kubectl", "--kubeconfig", ADMIN_CONF, "-n", "kube-system", "get", "pod", f"kube-apiserver-{PLANE}"]
    return EDITED_FLAG in run(exec_argv(site.settings, PLANE, [*command, "-o", "json"]), check=False).stdout


def install(site: Site, node: str, extras: Sequence[Path] = ()) -> None:
    """Install the packages and images of site.version."""
    version, script = site.version, (Path(__file__).parent / "adoption_node.sh").read_text(encoding="utf-8")
    site.on(node, "mkdir", "-p", EXTRAS)
    for path in extras:
        run(["podman", "cp", path, f"{site.settings.container(node)}:{EXTRAS}/"])
    shell(site, node, f"cat >/run/node.sh; bash /run/node.sh /srv/bundles/{version} {version} {EXTRAS}", script)


def build(site: Site) -> str:
    """Build the cluster with site.version on fresh machines."""
    site.admin, version = PLANE, site.version
    extras = _old_software(site) if version == OLDEST else []
    for node in MACHINES:
        install(site, node, extras)
    shell(site, WORKER, f"echo KUBELET_EXTRA_ARGS={KUBELET_FLAG} >/etc/default/kubelet")
    init = f"cat >/run/kubeadm.yaml; kubeadm init --config /run/kubeadm.yaml --skip-token-print {PREFLIGHT}"
    shell(site, PLANE, init, yaml.safe_dump_all(init_documents(version)))
    apply = f"kubectl --kubeconfig {ADMIN_CONF} apply -f -"
    shell(site, PLANE, apply, flannel(version))
    # A configuration file keeps the token out of the command line.
    shell(
        site,
        WORKER,
        f"umask 077; cat >/run/join.yaml; kubeadm join --config /run/join.yaml {PREFLIGHT}",
        join_document(site),
    )
    shell(site, WORKER, "rm /run/join.yaml")
    site.kubectl("wait", "--for=condition=Ready", "nodes", "--all", f"--timeout={WAIT_SECONDS}s")
    shell(site, PLANE, apply, yaml.safe_dump_all(adoption_workload.documents(release(version).test_image, WORKER)))
    site.kubectl("wait", "--for=condition=Available", "deployments", "--all", f"--timeout={WAIT_SECONDS}s")
    shell(site, PLANE, f"sed -i '/^    - kube-apiserver$/a\\    - {EDITED_FLAG}' {API_MANIFEST}")
    wait_for("The API server with the edited flag", lambda: _has_edited_flag(site), WAIT_SECONDS, pause=2)
    site.kubectl("wait", "--for=condition=Ready", "pods", "--all", "--all-namespaces", f"--timeout={WAIT_SECONDS}s")
    return ""


def join_document(site: Site) -> str:
    token = site.on(PLANE, "kubeadm", "token", "create", "--ttl", "10m").strip()
    digest = "openssl x509 -pubkey -noout -in /etc/kubernetes/pki/ca.crt | openssl pkey -pubin -outform der | sha256sum"
    discovery = {
        "apiServerEndpoint": f"{site.settings.node(PLANE).address}:6443",
        "token": token,
        "caCertHashes": [f"sha256:{site.on(PLANE, 'sh', '-c', digest).split()[0]}"],
    }
    return json.dumps(
        {
            "apiVersion": "kubeadm.k8s.io/v1beta4",
            "kind": "JoinConfiguration",
            "discovery": {"bootstrapToken": discovery},
        }
    )
