# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build a highly available cluster without the collection, and check that its settings are still in effect.

It has three control planes and a worker behind a dedicated HAProxy, an endpoint name from the nodes' /etc/hosts,
encrypted Secrets, an audit log, and etcd's metrics on all addresses.
"""

from __future__ import annotations

import base64
import json
import secrets
import time
from collections.abc import Iterator
from functools import partial
from typing import Any

import yaml

from lab.podman import inside
from lab.releases import release
from lab.shell import parallel
from tests.e2e.observer import ADMIN_CONF
from tests.e2e.support import Site
from tests.faults.adoption import adoption_cluster, adoption_workload
from tests.faults.adoption.adoption_cluster import (
    EDITED_FLAG,
    KUBELET_FLAG,
    PLANE,
    PREFLIGHT,
    WAIT_SECONDS,
    WORKER,
    shell,
)
from tests.faults.operations.operations_drift import address_of

BALANCER, PLANES = "lb1", (PLANE, "cp2", "cp3")
NODES = (*PLANES, WORKER)
MACHINES = (BALANCER, *NODES)
NAME, PORT = "cluster-endpoint", 6443
ENCRYPTION, POLICY = "/etc/kubernetes/enc/enc.yaml", "/etc/kubernetes/audit-policy.yaml"
AUDIT_LOG = "/var/log/apiserver/audit.log"
KEY_NAME = "original"
OLD_SECRET, OLD_VALUE = "from-before", "written before the adoption"
HAPROXY = f"""
defaults
    mode tcp
    option redispatch 1
    retries 3
    timeout connect 2s
    timeout check 3s
    timeout client 1h
    timeout server 1h

listen apiserver
    bind *:{PORT}
    option httpchk GET /readyz
    default-server check check-ssl verify none inter 1s fall 2 rise 2 on-marked-down shutdown-sessions
"""
ETCD_RANGE = (
    "curl -fsS -m 20 --cacert {pki}/ca.crt --cert {pki}/healthcheck-client.crt --key {pki}/healthcheck-client.key "
    "https://127.0.0.1:2379/v3/kv/range -d"
).format(pki="/etc/kubernetes/pki/etcd")


def balance(site: Site) -> None:
    """Point HAProxy at the current addresses of the control planes."""
    servers = "".join(f"    server {name} {address_of(site, name).ip}:{PORT}\n" for name in PLANES)
    shell(site, BALANCER, "cat >/etc/haproxy/haproxy.cfg; systemctl reload-or-restart haproxy", HAPROXY + servers)


def add_name(site: Site, node: str) -> None:
    line = f"{site.settings.node(BALANCER).address} {NAME}"
    shell(site, node, f"grep -qxF '{line}' /etc/hosts || echo '{line}' >>/etc/hosts")


def _files() -> dict[str, dict[str, Any]]:
    """The collection's own policy never logs ConfigMaps at the level Request."""
    key = {"name": KEY_NAME, "secret": base64.b64encode(secrets.token_bytes(32)).decode()}
    rule = {"level": "Request", "namespaces": ["default"], "resources": [{"group": "", "resources": ["configmaps"]}]}
    return {
        ENCRYPTION: {
            "apiVersion": "apiserver.config.k8s.io/v1",
            "kind": "EncryptionConfiguration",
            "resources": [{"resources": ["secrets"], "providers": [{"aescbc": {"keys": [key]}}, {"identity": {}}]}],
        },
        POLICY: {"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": [rule, {"level": "None"}]},
    }


def _volume(name: str, path: str, kind: str, *, read_only: bool = True) -> dict[str, Any]:
    return {"name": name, "hostPath": path, "mountPath": path, "pathType": kind, "readOnly": read_only}


def _init_documents(site: Site, certificate_key: str) -> list[dict[str, Any]]:
    cluster, *others = adoption_cluster.init_documents(site.version)
    name, _equals, value = EDITED_FLAG.removeprefix("--").partition("=")
    flags = {
        name: value,
        "encryption-provider-config": ENCRYPTION,
        "audit-policy-file": POLICY,
        "audit-log-path": AUDIT_LOG,
    }
    cluster["controlPlaneEndpoint"] = f"{NAME}:{PORT}"
    cluster["apiServer"] = {
        # The prober runs on the controller, which cannot resolve the name.
        "certSANs": [site.settings.node(BALANCER).address],
        "extraArgs": [{"name": flag, "value": text} for flag, text in flags.items()],
        "extraVolumes": [
            _volume("enc", ENCRYPTION.rpartition("/")[0], "DirectoryOrCreate"),
            _volume("audit", POLICY, "File"),
            _volume("audit-log", AUDIT_LOG.rpartition("/")[0], "DirectoryOrCreate", read_only=False),
        ],
    }
    cluster["etcd"]["local"]["extraArgs"] = [{"name": "listen-metrics-urls", "value": "http://0.0.0.0:2381"}]
    init = {"apiVersion": cluster["apiVersion"], "kind": "InitConfiguration", "certificateKey": certificate_key}
    return [init, cluster, *others]


def _join(site: Site, node: str, certificate_key: str) -> None:
    document = json.loads(adoption_cluster.join_document(site))
    document["discovery"]["bootstrapToken"]["apiServerEndpoint"] = f"{NAME}:{PORT}"
    if node in PLANES:
        document["controlPlane"] = {"certificateKey": certificate_key}
    script = f"(umask 077; cat >/run/join.yaml); kubeadm join --config /run/join.yaml {PREFLIGHT}; rm /run/join.yaml"
    shell(site, node, script, json.dumps(document))


def build(site: Site) -> None:
    """Build the cluster with site.version on fresh machines."""
    balance(site)
    parallel(partial(adoption_cluster.install, site), NODES)
    for node in NODES:
        add_name(site, node)
    for path, content in _files().items():
        for node in PLANES:
            shell(site, node, f"mkdir -p $(dirname {path}); umask 077; cat >{path}", yaml.safe_dump(content))
    shell(site, WORKER, f"echo KUBELET_EXTRA_ARGS={KUBELET_FLAG} >/etc/default/kubelet")
    certificate_key = secrets.token_hex(32)
    options = f"--upload-certs --skip-certificate-key-print --skip-token-print {PREFLIGHT}"
    init = f"(umask 077; cat >/run/init.yaml); kubeadm init --config /run/init.yaml {options}; rm /run/init.yaml"
    shell(site, PLANE, init, yaml.safe_dump_all(_init_documents(site, certificate_key)))
    apply = f"kubectl --kubeconfig {ADMIN_CONF} apply -f -"
    shell(site, PLANE, apply, adoption_cluster.flannel(site.version))
    for node in NODES[1:]:
        _join(site, node, certificate_key)
    wait = partial(site.kubectl, "wait", f"--timeout={WAIT_SECONDS}s")
    wait("--for=condition=Ready", "nodes", "--all")
    workloads = adoption_workload.documents(release(site.version).test_image, WORKER)
    shell(site, PLANE, apply, yaml.safe_dump_all(workloads))
    site.kubectl("create", "secret", "generic", OLD_SECRET, f"--from-literal=value={OLD_VALUE}")
    wait("--for=condition=Available", "deployments", "--all")
    wait("--for=condition=Ready", "pods", "--all", "--all-namespaces")


def encryption_key(site: Site) -> str:
    providers = yaml.safe_load(site.on(site.admin, "cat", ENCRYPTION))["resources"][0]["providers"]
    return str(providers[0]["aescbc"]["keys"][0]["secret"])


def _stored_secret(site: Site, node: str, name: str) -> bytes:
    request = json.dumps({"key": base64.b64encode(f"/registry/secrets/default/{name}".encode()).decode()})
    return base64.b64decode(json.loads(site.on(node, *ETCD_RANGE.split(), request))["kvs"][0]["value"])


def _lost_on(site: Site, node: str) -> Iterator[str]:
    """Each request goes to this control plane's own API server."""
    address, name = address_of(site, node).ip, f"check-{time.time_ns()}"
    kubectl = partial(site.kubectl_from, node, f"--server=https://{address}:{PORT}")
    if base64.b64decode(kubectl("get", "secret", OLD_SECRET, "-o", "jsonpath={.data.value}")).decode() != OLD_VALUE:
        yield "the old Secret has another value"
    kubectl("create", "secret", "generic", name, "--from-literal=value=new")
    if not _stored_secret(site, node, name).startswith(f"k8s:enc:aescbc:v1:{KEY_NAME}:".encode()):
        yield "a new Secret is not encrypted with the original key"
    kubectl("delete", "secret", name)
    kubectl("get", "configmap", name, "--ignore-not-found")
    if '"level":"Request"' not in inside(site.settings, node, f"grep -F {name} {AUDIT_LOG}", check=False):
        yield "the original audit policy is not in effect"
    metrics = f"curl -fsS -m 20 http://{address}:2381/metrics | grep -c ^etcd_server_has_leader"
    if inside(site.settings, BALANCER, metrics, check=False).strip() != "1":
        yield "other machines cannot read etcd's metrics"
    if EDITED_FLAG not in site.on(node, "ps", "-ww", "-o", "args=", "-C", "kube-apiserver"):
        yield f"the API server runs without {EDITED_FLAG}"


def lost_settings(site: Site) -> str:
    """The original settings that are no longer in effect, or ""."""
    lost = [f"{node}: {problem}" for node in PLANES for problem in _lost_on(site, node)]
    if site.kubectl("get", "node", WORKER, "-o", "jsonpath={.status.capacity.pods}") != KUBELET_FLAG.partition("=")[2]:
        lost.append(f"{WORKER}: {KUBELET_FLAG} is lost")
    if f"https://{NAME}:{PORT}" not in site.on(WORKER, "grep", "server:", "/etc/kubernetes/kubelet.conf"):
        lost.append(f"{WORKER}: the kubelet does not use {NAME}")
    return "; ".join(lost)
