# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run Kubernetes' test server, `agnhost netexec`, safely in a production cluster.

The server runs commands at /shell and connects to any address at /dial, both without authentication. Neither endpoint
can be disabled.
"""

from __future__ import annotations

from typing import Any

PORT = 8080
_NO_SHELL = "no-shell"


def container(name: str, image: str) -> dict[str, Any]:
    """Build the server's container. An empty volume hides /bin/sh, so /shell cannot run anything."""
    return {
        "name": name,
        "image": image,
        "imagePullPolicy": "IfNotPresent",
        "args": ["netexec", f"--http-port={PORT}"],
        "ports": [{"containerPort": PORT}],
        "resources": {"requests": {"cpu": "10m", "memory": "16Mi"}, "limits": {"memory": "64Mi"}},
        "securityContext": {
            "allowPrivilegeEscalation": False,
            "readOnlyRootFilesystem": True,
            "capabilities": {"drop": ["ALL"]},
        },
        "volumeMounts": [{"name": _NO_SHELL, "mountPath": "/bin", "readOnly": True}],
    }


def pod_spec(server: dict[str, Any]) -> dict[str, Any]:
    """A pod for this container that meets the restricted Pod Security Standard and has no API token."""
    return {
        "automountServiceAccountToken": False,
        "enableServiceLinks": False,
        "securityContext": {
            "runAsNonRoot": True,
            "runAsUser": 65534,
            "runAsGroup": 65534,
            "seccompProfile": {"type": "RuntimeDefault"},
        },
        "containers": [server],
        "volumes": [{"name": _NO_SHELL, "emptyDir": {}}],
    }


def network_policy(namespace: str) -> tuple[str, dict[str, Any]]:
    """Return an API path and a NetworkPolicy that limits /dial to the namespace and DNS.

    It allows all ingress, which a default-deny policy would block: requests come through the API server's proxy, which
    no portable policy can select.
    """
    dns = [{"protocol": protocol, "port": 53} for protocol in ("UDP", "TCP")]
    egress = [{"to": [{"podSelector": {}}]}, {"ports": dns}]
    spec = {"podSelector": {}, "policyTypes": ["Ingress", "Egress"], "ingress": [{}], "egress": egress}
    policy = {"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "egress"}}
    return f"/apis/networking.k8s.io/v1/namespaces/{namespace}/networkpolicies", {**policy, "spec": spec}
