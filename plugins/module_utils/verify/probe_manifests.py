# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The temporary objects of the verification: a namespace, a Service, a pod on each chosen node, a Deployment."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any
from urllib.parse import urlencode

from ..kube import agnhost
from ..kube.drain_plan import PROBE_LABEL as LABEL

Object = dict[str, Any]

NAMESPACES = "/api/v1/namespaces"
PORT = agnhost.PORT
# After this time, the pods that run are tested without those that are still starting.
START_SECONDS = 10.0
SERVICE = "probe"
WORKLOAD = "workload"
WORKLOAD_SELECTOR = urlencode({"labelSelector": f"{LABEL}={WORKLOAD}"})
PROBE_SELECTOR = urlencode({"labelSelector": f"{LABEL}=probe"})


@dataclass(frozen=True)
class ProbeSpec:
    """Settings for the probe pods."""

    namespace: str
    image: str
    dns_domain: str = "cluster.local"
    at_once: int = 6  # how many pods may start or terminate at the same time
    large_packets: bool = False
    external_name: str = ""  # a name outside the cluster that must resolve
    start_seconds: float = START_SECONDS


def namespace_object(name: str) -> Object:
    """Return the namespace, which enforces the `restricted` Pod Security Standard."""
    labels = {LABEL: "probe", "pod-security.kubernetes.io/enforce": "restricted"}
    return {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": labels}}


def service_object() -> Object:
    spec = {
        "selector": {LABEL: "probe"},
        "ports": [{"port": 80, "targetPort": PORT}],
        "ipFamilyPolicy": "PreferDualStack",
    }
    return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": SERVICE}, "spec": spec}


def pod_object(name: str, node: str, image: str) -> Object:
    """A web server that can also connect to other pods on request."""
    spec = {
        **agnhost.pod_spec(agnhost.container("probe", image)),
        "nodeName": node,
        "tolerations": [{"operator": "Exists"}],
        "terminationGracePeriodSeconds": 1,
        "restartPolicy": "Always",
    }
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "labels": {LABEL: "probe"}}, "spec": spec}


def resolver_pod_object(name: str, node: str, image: str) -> Object:
    """A pod that logs the resolv.conf that pods get on this node. Its label keeps it out of the Service."""
    pod = pod_object(name, node, image)
    pod["metadata"]["labels"] = {LABEL: "resolver"}
    pod["spec"]["restartPolicy"] = "Never"
    pod["spec"]["containers"][0]["args"] = ["mounttest", "--file_content=/etc/resolv.conf"]
    return pod


def deployment_object(image: str) -> Object:
    """No node has the label that its pod selects."""
    labels = {LABEL: WORKLOAD}
    pod = {**agnhost.pod_spec(agnhost.container(WORKLOAD, image)), "nodeSelector": labels}
    spec = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": WORKLOAD}, "spec": spec}
