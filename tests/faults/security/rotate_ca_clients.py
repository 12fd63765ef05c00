# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The clients of the rotate_ca campaign: a pod that reads its CA once, and old credentials."""

from __future__ import annotations

import ssl
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.http_client import (
    Connection,
    answered,
    client_context,
    present,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.kubeconfig import load
from lab.releases import release
from tests.e2e.support import Site

POD, ACCOUNT = "reads-ca-once", "pipeline"
API_PORT, CONTROL_PLANE = 6443, "node-role.kubernetes.io/control-plane"
# The pod uses the node's Python, because the test image has none. It verifies with OpenSSL, which is stricter than Go.
CLIENT = """
import http.client, os, ssl, time
files = "/var/run/secrets/kubernetes.io/serviceaccount"
context = ssl.create_default_context(cafile=files + "/ca.crt")
while True:
    try:
        connection = http.client.HTTPSConnection(os.environ["KUBERNETES_SERVICE_HOST"], context=context, timeout=10)
        connection.request("GET", "/api", headers={"Authorization": "Bearer " + open(files + "/token").read()})
        outcome = connection.getresponse().status
        connection.close()
    except Exception as error:
        outcome = type(error).__name__
    print(outcome, flush=True)
    time.sleep(1)
"""
TOKEN_SECRET = {
    "apiVersion": "v1",
    "kind": "Secret",
    "type": "kubernetes.io/service-account-token",
    "metadata": {"name": ACCOUNT, "annotations": {"kubernetes.io/service-account.name": "default"}},
}


def start_pod(site: Site) -> None:
    paths = {"usr": "/usr", "lib": "/lib", "lib64": "/lib64"}
    container = {
        "name": "client",
        "image": release(site.version).test_image,
        "command": ["/usr/bin/python3", "-c", CLIENT],
        "volumeMounts": [{"name": name, "mountPath": path, "readOnly": True} for name, path in paths.items()],
    }
    spec: dict[str, object] = {
        "containers": [container],
        "terminationGracePeriodSeconds": 1,
        "volumes": [{"name": name, "hostPath": {"path": path}} for name, path in paths.items()],
    }
    if not site.kubectl("get", "nodes", "-l", f"!{CONTROL_PLANE}", "-o", "name").strip():
        spec["tolerations"] = [{"key": CONTROL_PLANE, "operator": "Exists"}]
    site.kubectl("delete", "pod", POD, "--ignore-not-found")
    site.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": POD}, "spec": spec})
    site.kubectl("wait", "--for=condition=Ready", f"pod/{POD}", "--timeout=180s")


def pod_outcomes(site: Site) -> Counter[str]:
    """The count of each HTTP status and exception, and of the pod's restarts."""
    restarts = site.kubectl("get", "pod", POD, "-o", "jsonpath={.status.containerStatuses[0].restartCount}")
    return Counter(site.kubectl("logs", POD).split()) + Counter(restarts=int(restarts))


@dataclass(frozen=True)
class SavedCredentials:
    """A copy of admin.conf and a service account token, kept in the lab's directory between steps."""

    site: Site
    name: str

    @property
    def kubeconfig(self) -> Path:
        return self.site.cluster.work / f"{self.name}.conf"

    @property
    def _token(self) -> Path:
        return self.kubeconfig.with_suffix(".token")

    def save(self) -> None:
        self.site.save(self.kubeconfig, self.site.admin, "cat /etc/kubernetes/admin.conf")
        create = "kubectl --kubeconfig /etc/kubernetes/admin.conf create token default --duration=24h"
        self.site.save(self._token, self.site.admin, create)

    def status(self, node: str, path: str = "/api", *, token: bool = False) -> int:
        """The client trusts only the CAs that were current when the credentials were saved."""
        config, pair = load(str(self.kubeconfig)), self.kubeconfig.with_suffix(".pem")
        context, headers = client_context(config.ca_pem), {}
        if token:
            headers["Authorization"] = f"Bearer {self._token.read_text('utf-8').strip()}"
        else:
            pair.touch(mode=0o600)
            pair.write_text(config.client_cert_pem + config.client_key_pem, "utf-8")
            present(context, str(pair))
        connection = Connection((self.site.settings.node(node).address, API_PORT), 20, context)
        try:
            with answered(connection, "GET", path, headers=headers) as response:
                return response.status
        except ssl.SSLCertVerificationError:
            return 0

    def statuses(self) -> set[int]:
        planes = self.site.kubectl(
            "get", "nodes", "-l", CONTROL_PLANE, "-o", "jsonpath={.items[*].metadata.name}"
        ).split()
        return {self.status(node, token=token) for node in planes for token in (False, True)}
