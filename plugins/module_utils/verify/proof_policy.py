# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The proof `network-policy`: a NetworkPolicy blocks one client of a server, and admits another.

The blocked client connects before the policy excludes it, so that a broken network cannot pass for an enforced policy.
"""

from __future__ import annotations

from dataclasses import dataclass
from functools import partial

from ..kube import agnhost
from ..kube.drain_plan import PROBE_LABEL
from ..kube.node import is_ready
from .probe_dial import connection_error, dial
from .probe_manifests import Object
from .proof_sandbox import OWN_POLICY, Sandbox, manifest
from .proof_steps import Obstacle, Step, Trial

API_VERSION = "networking.k8s.io/v1"
SERVER, ALLOWED, DENIED = "server", "allowed", "denied"
# An agent applies a policy within seconds.
POLICY_SECONDS = 60.0


@dataclass
class _PolicyTest:
    name: str
    box: Sandbox
    step: str
    _address: str = ""

    def create(self) -> None:
        _path, limits = agnhost.network_policy(self.box.namespace)
        spec = {**limits["spec"], "podSelector": self._selector(ALLOWED, DENIED)}
        clients = manifest(API_VERSION, "NetworkPolicy", f"{self.name}-clients", spec=spec)
        self.box.create(clients, self._admitting(ALLOWED, DENIED), *map(self._pod, (SERVER, ALLOWED, DENIED)))

    def are_running(self) -> Obstacle | None:
        pods = [self.box.api.get(self.box.path("pods", f"{self.name}-{role}")) for role in (SERVER, ALLOWED, DENIED)]
        self._address = (pods[0].get("status") or {}).get("podIP", "")
        return next((self.box.pod_obstacle(pod) for pod in pods if not is_ready(pod)), None)

    def connects(self, client: str) -> Obstacle | None:
        error = self._connection_error(client)
        return Obstacle(f"a connection that the policy allows failed: {error}", self.step) if error else None

    def restrict(self) -> None:
        self.box.api.patch(*self.box.locate(self._admitting(ALLOWED)))

    def is_blocked(self) -> Obstacle | None:
        if self._connection_error(DENIED):
            return None
        return Obstacle("a connection that the policy denies succeeded", self.step, POLICY_SECONDS)

    def _connection_error(self, client: str) -> str:
        target = (self._address, agnhost.PORT)
        return connection_error(dial(self.box.api, self.box.namespace, f"{self.name}-{client}", target, "hostname"))

    def _pod(self, role: str) -> Object:
        command = ["serve-hostname", f"--port={agnhost.PORT}"]
        arguments = command if role == SERVER else agnhost.container(role, self.box.image)["args"]
        pod = self.box.pod(f"{self.name}-{role}", arguments)
        pod["metadata"]["labels"][OWN_POLICY] = "true"
        return pod

    def _selector(self, *roles: str) -> Object:
        names = [f"{self.name}-{role}" for role in roles]
        return {"matchExpressions": [{"key": PROBE_LABEL, "operator": "In", "values": names}]}

    def _admitting(self, *clients: str) -> Object:
        ingress = [{"from": [{"podSelector": self._selector(*clients)}]}]
        spec = {"podSelector": self._selector(SERVER), "policyTypes": ["Ingress"], "ingress": ingress}
        return manifest(API_VERSION, "NetworkPolicy", f"{self.name}-{SERVER}", spec=spec)


def policy_trials(addon: str, name: str, box: Sandbox) -> list[Trial]:
    """name: unique among this run's proofs, for the objects."""
    test = _PolicyTest(name, box, f"Check the logs of {addon}")
    steps: list[Step] = [test.create, test.are_running, partial(test.connects, DENIED)]
    steps += [test.restrict, test.is_blocked, partial(test.connects, ALLOWED)]
    return [Trial(addon, "a connection that a NetworkPolicy denies fails, and an allowed one works", steps)]
