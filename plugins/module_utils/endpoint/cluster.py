# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and change the places in the Kubernetes API that hold the endpoint."""

from __future__ import annotations

import time
from collections.abc import Callable, Collection, Iterator, Sequence
from typing import Any

from ..common.next_steps import OR, THEN_RERUN, NextStep
from ..common.unchecked import mapping
from ..core_addons.plan import CONFIG_MAPS, KUBE_PROXY, WORKLOADS
from ..core_addons.rollout import STRATEGIC, wait_for_rollout
from ..errors import KubeadmError
from ..host.kubeadm_files import parse_document
from ..host.kubeconfig_text import server_of, with_server
from ..kube.client import KubeApi, Object, node_path
from ..kube.cluster_info import KUBEADM_CONFIG
from ..kube.node import read_node
from ..load_balancer.endpoint_change import Endpoint
from . import edits
from . import references as refs

CLUSTER_INFO = "/api/v1/namespaces/kube-public/configmaps/cluster-info"
PROXY_CONFIG = f"{CONFIG_MAPS}/{KUBE_PROXY}"
CALICO_CONFIG = f"{CONFIG_MAPS}/kubernetes-services-endpoint"
# The namespace of each managed pod network, and the prefixes of its workloads' names.
NETWORKS = {
    "flannel": ("kube-flannel", ("flannel",)),
    "cilium": ("kube-system", ("cilium", "hubble")),
    "calico": ("kube-system", ("calico",)),
}
WORKLOAD_KINDS = {"DaemonSet": "daemonsets", "Deployment": "deployments", "StatefulSet": "statefulsets"}
# A ConfigMap has this annotation from its change until the pods that read it have been told to restart.
RESTART_DUE = "quorum.kubeadm/restart-due"
RESTARTED_AT = "kubectl.kubernetes.io/restartedAt"


def _name(path: str) -> str:
    return "/".join(path.split("/")[-3::2])


def _is_restart_due(config_map: Object | None) -> bool:
    return RESTART_DUE in mapping(mapping(mapping(config_map).get("metadata")).get("annotations"))


class ClusterEndpoint:
    """provider: kube_cni. wait_seconds: how long a rollout may go without updating another pod, or None not to wait."""

    def __init__(
        self, api: KubeApi, provider: str, wait_seconds: float | None, sleep: Callable[[float], None] = time.sleep
    ) -> None:
        self._api, self._provider, self._wait_seconds, self._sleep = api, provider, wait_seconds, sleep

    def read(self) -> dict[str, Any]:
        stored = str(self._api.get(KUBEADM_CONFIG)["data"]["ClusterConfiguration"])
        proxy, calico = self._api.find(PROXY_CONFIG), self._calico_config()
        workloads = self._network_workloads()
        network = [
            refs.configured_endpoint(refs.environment(container))
            for workload in workloads.values()
            for _key, container in refs.containers(workload)
        ]
        network.append(refs.configured_endpoint(mapping(mapping(calico).get("data"))))
        return {
            "stored": str(mapping(parse_document(stored)).get("controlPlaneEndpoint") or ""),
            "stored_names": edits.stored_names(stored),
            "cluster_info": server_of(self._api.get(CLUSTER_INFO)["data"]["kubeconfig"]),
            "kube_proxy": server_of(mapping(mapping(proxy).get("data")).get("kubeconfig.conf") or ""),
            "pod_network": sorted(set(filter(None, network))),
            "restart_due": _is_restart_due(proxy) or _is_restart_due(calico),
            "nodes": {node.name: node.ready for node in map(read_node, self._api.list(node_path()))},
        }

    def references(self, addresses: Collection[str]) -> list[str]:
        """Secrets are not searched. Pods are, because one that has not restarted may still have the old value."""
        paths = {kind: f"/apis/apps/v1/{plural}" for kind, plural in WORKLOAD_KINDS.items()}
        paths |= {"ConfigMap": "/api/v1/configmaps", "Pod": "/api/v1/pods"}
        found = [one for kind, path in paths.items() for one in refs.find_references(kind, self._all(path), addresses)]
        # Its certSANs keep the address until the endpoint is retired.
        return [one for one in found if one != f"ConfigMap {_name(KUBEADM_CONFIG)}"]

    def _all(self, path: str) -> Iterator[Object]:
        listed = self._api.pages(path)
        return (one for one in listed if mapping(one.get("status")).get("phase") not in ("Succeeded", "Failed"))

    def store(self, server: str, add: Sequence[str], drop: Sequence[str]) -> bool:
        """Update what joining nodes read. A joining kubelet takes its server from cluster-info."""

        def configuration(text: str) -> str:
            return edits.with_endpoint(text, server, edits.changed_names(edits.stored_names(text), add, drop))

        # kubeadm-config comes last, because it tells a repeated reconcile whether the endpoint is outdated.
        published = self.publish(server)
        return self._edit(KUBEADM_CONFIG, "ClusterConfiguration", configuration) or published

    def publish(self, server: str) -> bool:
        return self._edit(CLUSTER_INFO, "kubeconfig", self._server_edit(server, CLUSTER_INFO))

    def switch_kube_proxy(self, server: str) -> bool:
        if not self._api.find(PROXY_CONFIG) or not self._api.find(WORKLOADS[KUBE_PROXY]):
            return False
        edited = self._edit(PROXY_CONFIG, "kubeconfig.conf", self._server_edit(server, PROXY_CONFIG), restarts=True)
        restarted = self._restart_readers(PROXY_CONFIG, [WORKLOADS[KUBE_PROXY]])
        self._wait(WORKLOADS[KUBE_PROXY])
        return edited or restarted

    def switch_pod_network(self, target: Endpoint) -> bool:
        """Only the two variables change, so the running release stays even if the collection has a newer one."""
        address, port = target.node_address
        values = {refs.HOST_VARIABLE: address, refs.PORT_VARIABLE: str(port)}
        workloads, changed = self._network_workloads(), False
        if calico := self._calico_config():
            changed = self._update(CALICO_CONFIG, calico, values, restarts=True)
            changed = self._restart_readers(CALICO_CONFIG, list(workloads)) or changed
        for path, workload in workloads.items():
            patch: dict[str, list[Object]] = {}
            for key, container in refs.containers(workload):
                variables = refs.environment(container)
                if refs.HOST_VARIABLE in variables and not values.items() <= variables.items():
                    env = [{"name": name, "value": value} for name, value in values.items()]
                    patch.setdefault(key, []).append({"name": container["name"], "env": env})
            if patch:
                self._api.patch(path, {"spec": {"template": {"spec": patch}}}, STRATEGIC)
            changed = changed or bool(patch)
            self._wait(path)
        return changed

    def _calico_config(self) -> Object | None:
        return self._api.find(CALICO_CONFIG) if self._provider == "calico" else None

    def _network_workloads(self) -> dict[str, Object]:
        if self._provider not in NETWORKS:
            return {}
        namespace, prefixes = NETWORKS[self._provider]
        paths = (f"/apis/apps/v1/namespaces/{namespace}/{plural}" for plural in ("daemonsets", "deployments"))
        return {
            f"{path}/{one['metadata']['name']}": one
            for path in paths
            for one in self._api.list(path)
            if one["metadata"]["name"].startswith(prefixes)
        }

    @staticmethod
    def _server_edit(server: str, path: str) -> Callable[[str], str]:
        return lambda text: with_server(text, server, f"the ConfigMap {_name(path)}")

    def _edit(self, path: str, key: str, edit: Callable[[str], str], *, restarts: bool = False) -> bool:
        config_map = self._api.get(path)
        return self._update(path, config_map, {key: edit(str(config_map["data"][key]))}, restarts=restarts)

    def _update(self, path: str, config_map: Object, data: dict[str, str], *, restarts: bool) -> bool:
        if data.items() <= mapping(config_map.get("data")).items():
            return False
        metadata: Object = {"resourceVersion": config_map["metadata"]["resourceVersion"]}
        metadata |= {"annotations": {RESTART_DUE: "true"}} if restarts else {}
        self._api.patch(path, {"metadata": metadata, "data": data})
        return True

    def _restart_readers(self, config_path: str, workloads: Sequence[str]) -> bool:
        if not _is_restart_due(self._api.get(config_path)):
            return False
        annotations = {RESTARTED_AT: self._api.now().isoformat()}
        for path in workloads:
            self._api.patch(path, {"spec": {"template": {"metadata": {"annotations": annotations}}}})
        self._api.patch(config_path, {"metadata": {"annotations": {RESTART_DUE: None}}})
        return True

    def _wait(self, path: str) -> None:
        if self._api.dry_run or self._wait_seconds is None:
            return
        if stalled := wait_for_rollout(self._api, path, self._wait_seconds, self._sleep):
            raise KubeadmError(
                "A rollout with the new endpoint has stalled. Both endpoints still work",
                where=_name(path),
                found=stalled,
                next_step=NextStep(
                    "Check the logs of its pods, ",
                    THEN_RERUN,
                    OR,
                    ". To roll back, first restore the old endpoint in the inventory",
                ),
            )
