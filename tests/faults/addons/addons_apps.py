# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The applications that the add-on campaign runs, and a client that reaches them through the ingress address."""

from __future__ import annotations

import http.client
import json
import re
import socket
import ssl
from pathlib import Path
from typing import Any

import yaml

from lab.settings import CHECKOUT
from tests.faults.support.objects import Object, api_object, pod_controller

EXAMPLE = CHECKOUT / "docs" / "examples" / "file-store.yml"
EXAMPLE_HOST = "store.apps.example.com"
DATA = "/uploads"
BOUNDARY = "quorum-kubeadm-upload"
HTTP_SECONDS = 30.0


def ingress(name: str, namespace: str, host: str, service: str, port: int, path_type: str, **spec: Any) -> Object:
    """An Ingress for /hostname. It has no class, so that it depends on the default IngressClass."""
    backend = {"service": {"name": service, "port": {"number": port}}}
    rule = {"host": host, "http": {"paths": [{"path": "/hostname", "pathType": path_type, "backend": backend}]}}
    return api_object("networking.k8s.io/v1", "Ingress", name, namespace, spec={"rules": [rule], **spec})


def file_store(image: str, host: str) -> list[Object]:
    """The manual's application, which stores uploads on a claim of the default class and serves them."""
    text = re.sub(r"(?<=image: )\S+", image, EXAMPLE.read_text(encoding="utf-8"))
    return list(yaml.safe_load_all(text.replace(EXAMPLE_HOST, host)))


def route(name: str, host: str) -> Object:
    """An HTTPRoute from Traefik's Gateway to the application in the namespace `name`."""
    spec = {
        "parentRefs": [{"name": "traefik", "namespace": "traefik"}],
        "hostnames": [host],
        "rules": [{"matches": [{"path": {"value": "/hostname"}}], "backendRefs": [{"name": name, "port": 8080}]}],
    }
    return api_object("gateway.networking.k8s.io/v1", "HTTPRoute", name, name, spec=spec)


def load_balancer(name: str) -> Object:
    """A second Service for the application in the namespace `name`."""
    spec = {"selector": {"app": name}, "ports": [{"name": "writer", "port": 8080}], "type": "LoadBalancer"}
    return api_object("v1", "Service", "direct", name, spec=spec)


def rollout(name: str, image: str, host: str, *, broken: bool) -> list[Object]:
    """A namespace with a Rollout of two pods. The broken version listens on the wrong port."""
    args = ["netexec", f"--http-port={9090 if broken else 8080}", "--udp-port=-1"]
    probe = {"tcpSocket": {"port": 8080}, "periodSeconds": 1}
    container = {"name": "web", "image": image, "args": args, "readinessProbe": probe}
    pod = {"containers": [container], "terminationGracePeriodSeconds": 1}
    spec = {
        **pod_controller("Deployment", name, pod)["spec"],
        "replicas": 2,
        "strategy": {"canary": {"maxSurge": 1, "maxUnavailable": 0, "steps": [{"setWeight": 50}]}},
        "progressDeadlineSeconds": 20 if broken else 600,
        "progressDeadlineAbort": True,
    }
    return [
        api_object("v1", "Namespace", name),
        api_object("argoproj.io/v1alpha1", "Rollout", name, name, spec=spec),
        api_object(
            "v1", "Service", name, name, spec={"selector": {"app": name}, "ports": [{"name": "web", "port": 8080}]}
        ),
        ingress(name, name, host, name, 8080, "Prefix"),
    ]


def request(
    address: str, host: str, path: str, *, port: int = 0, ca: Path | None = None, upload: bytes | None = None
) -> bytes | None:
    """Send one request to this address. Returns the body, or None if it fails.

    With `ca`, it uses HTTPS and verifies the certificate and the host name.
    """
    connection = http.client.HTTPConnection(host, timeout=HTTP_SECONDS)
    try:
        connection.sock = socket.create_connection((address, port or (443 if ca else 80)), HTTP_SECONDS)
        if ca:
            connection.sock = ssl.create_default_context(cafile=ca).wrap_socket(connection.sock, server_hostname=host)
        if upload is None:
            connection.request("GET", path)
        else:
            head = f'--{BOUNDARY}\r\nContent-Disposition: form-data; name="file"; filename="data"\r\n\r\n'
            form = head.encode() + upload + f"\r\n--{BOUNDARY}--\r\n".encode()
            connection.request("POST", path, form, {"Content-Type": f"multipart/form-data; boundary={BOUNDARY}"})
        response = connection.getresponse()
        return response.read() if response.status in {200, 201} else None
    except (OSError, http.client.HTTPException):
        return None
    finally:
        connection.close()


def write_chart(folder: Path, version: str, objects: list[Object]) -> Path:
    """Write the sources of a Helm chart with one template for each object."""
    (folder / "templates").mkdir(parents=True)
    (folder / "Chart.yaml").write_text(json.dumps({"apiVersion": "v2", "name": folder.name, "version": version}))
    for number, obj in enumerate(objects):
        (folder / "templates" / f"{number}.yaml").write_text(json.dumps(obj, indent=1))
    return folder
