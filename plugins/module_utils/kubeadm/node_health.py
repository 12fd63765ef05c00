# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check a node's health once: the local health endpoints, then the node's state in the API."""

from __future__ import annotations

from ..common.paths import KUBELET_CONF
from ..errors import KubeadmError
from ..host.etcd_manifest import has_uid
from ..host.host import Host
from ..host.kubernetes import manifest_image
from ..host.processes import static_pod_pids
from ..host.systemd import read_units
from ..kube.client import KubeApi, node_path, open_api
from .node_settled import NodeHealth, node_problems, pod_problems, unready_pods
from .static_pod_host import StaticPodHost

API_TIMEOUT = 5
KUBELET_UNIT = "kubelet.service"


def main_pids(name: str) -> list[int]:
    """The main process of the kubelet's unit, or of a static pod. Empty if it is not running."""
    if name != "kubelet":
        return static_pod_pids(Host(), name)
    pid = read_units(Host(), [KUBELET_UNIT])[KUBELET_UNIT].main_pid
    return [pid] if pid else []


class NodeHealthCheck:
    """Each call is one check. `since`: when the kubelet was restarted, 0.0 if it was not.

    compare_manifests: the static pods must also run with the images and flags of their manifests.
    """

    def __init__(self, node: str, version: str, since: float, *, compare_manifests: bool = False) -> None:
        self.compare_manifests = compare_manifests
        self.node = node
        self.version = version
        self.since = since
        self.pods = StaticPodHost()
        self.api: KubeApi | None = None

    def __call__(self) -> NodeHealth:
        manifests = self.pods.manifests()
        kubelet = tuple(main_pids("kubelet"))
        problems = [] if kubelet else ["the kubelet is not running"]
        problems += [
            f"{name}: {why}" for name, text in manifests.items() if (why := self.pods.health_problem(name, text))
        ]
        problems += self._differences(manifests) if self.compare_manifests else []
        pending: list[str] = []
        if not problems:
            problems, pending = self.api_problems(
                {name: manifest_image(text) or "" for name, text in manifests.items()}
            )
        running = {"kubelet": kubelet, **{name: tuple(main_pids(name)) for name in manifests}}
        return NodeHealth(tuple(problems), running, tuple(pending))

    def _differences(self, manifests: dict[str, str]) -> list[str]:
        # With a fixed UID, a manual edit waits for the next restart. verify reports that, and it harms nothing here.
        applied = {name: text for name, text in manifests.items() if not has_uid(text)}
        return [f"{name}: {found}" for name, text in applied.items() for found in self.pods.differences(name, text)]

    def api_problems(self, images: dict[str, str]) -> tuple[list[str], list[str]]:
        """Return the problems and the pending conditions.

        After a failure, the kubelet's credentials are reloaded, because they may have been rotated.
        """
        try:
            self.api = self.api or open_api({"kubeconfig": KUBELET_CONF, "endpoints": [], "timeout": API_TIMEOUT}, True)
            problems = node_problems(self.api.get(node_path(self.node)), self.version, self.since)
            if not images or problems:
                return problems, []
            pods = self.api.list("/api/v1/pods", {"fieldSelector": f"spec.nodeName={self.node}"})
        except KubeadmError as exc:
            self.api = None
            return [str(exc)], []
        return pod_problems(pods, images), unready_pods(pods, images)
