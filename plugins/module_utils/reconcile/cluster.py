# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make the objects that describe the hosts match a running control plane."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from ..ca_rotation import leak
from ..ca_rotation.cluster import CLUSTER_INFO, foreign_token_secrets
from ..ca_rotation.record import SERVICE_ACCOUNT
from ..ca_rotation.slots import ADMIN_CONF, AUTHORITIES
from ..ca_rotation.steps import RotationHost
from ..ca_rotation.tokens import key_id
from ..cluster.input_differences import ENCRYPTION_FLAG
from ..cluster.running_host import API_CERTIFICATE
from ..cluster.running_settings import extra_args
from ..common import paths, pem, yaml_writer
from ..common.next_steps import Manual, NextStep, Playbook
from ..common.report_rows import names
from ..common.unchecked import mapping
from ..common.version import image_version
from ..common.x509 import names_of
from ..common.yaml_source import load_yaml
from ..core_addons.plan import CONFIG_MAPS, KUBE_PROXY, WORKLOADS
from ..endpoint.cluster import ClusterEndpoint
from ..errors import KubeadmError
from ..host.host import Host
from ..host.kubeadm_files import KUBELET_CONFIG, parse_document
from ..host.kubeconfig_text import first_field, server_of
from ..host.manifest import main_container
from ..kube.client import KubeApi
from ..kubeadm.config import API_VERSION, ENCRYPTION_CONFIG
from ..kubeadm.run import find_document
from ..kubeadm.static_pod_host import StaticPodHost
from ..kubeadm.static_pods import API
from ..load_balancer.endpoint_change import Endpoint
from ..pod_network.running import read_networks
from .configuration import Document, RunningControlPlane, running_cluster, running_kubelet, without_custom_settings
from .host import Write, read_manifests
from .pod_subnet import read_subnets

CLUSTER, KUBELET = ("kubeadm-config", "ClusterConfiguration"), ("kubelet-config", "kubelet")
# Runs kubeadm's dry run on these documents, and returns the manifests by component.
Generate = Callable[[list[Document]], Mapping[str, str]]


@dataclass(frozen=True)
class Reconciler:
    """Runs on a control plane."""

    host: Host
    write: Write
    api: KubeApi
    generate: Generate
    # The inventory's documents for `kubeadm init`, and its endpoint.
    documents: list[Document]
    endpoint: Endpoint

    def run(self) -> list[str]:
        """Returns the steps. Each is a comparison, so an interrupted run can be repeated."""
        return [
            *self._shut_out(),
            *self._publish_cas(),
            *self._store_cluster(),
            *self._store_kubelet(),
            *self._switch_endpoint(),
        ]

    @property
    def _rotation(self) -> RotationHost:
        return RotationHost(self.host, StaticPodHost(), ["control_plane"], 0)

    def _shut_out(self) -> Iterator[str]:
        """A snapshot from before the response to a leak admits the leaked admin.conf again."""
        group = self._rotation.files.leak_group()
        certificates = pem.blocks(first_field(self.host.read_text(ADMIN_CONF) or "", "cert"))
        # An interrupted run may not have given this host's admin.conf the group yet.
        if group and certificates and group.encode() in pem.der(certificates[0]):
            is_bound = leak.set_admin_group(self.api, group, bound=True)
            if leak.shut_out(self.api) or is_bound:
                yield "shut out the leaked admin.conf again"

    def _publish_cas(self) -> Iterator[str]:
        if self.api.find(CLUSTER_INFO) and self._rotation.publish(self.api):
            yield "publish the CAs and the state of their rotation"

    def _read(self, name: str, key: str) -> Document:
        text = mapping(mapping(self.api.find(f"{CONFIG_MAPS}/{name}")).get("data")).get(key)
        try:
            return dict(mapping(load_yaml(str(text or ""))))
        except ValueError:
            return {}

    def _store(self, name: str, key: str, document: Document) -> None:
        path, data = f"{CONFIG_MAPS}/{name}", {key: yaml_writer.dumps(document)}
        if self.api.find(path):
            self.api.patch(path, {"data": data})
        else:
            self.api.create(
                CONFIG_MAPS, {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": data}
            )

    def _control_plane(self, cluster: Document, desired: Document) -> RunningControlPlane:
        manifests = read_manifests(self.host)
        served = names_of(self.host.read_text(API_CERTIFICATE) or "")
        running, _changes = running_cluster(cluster, desired, RunningControlPlane(manifests))
        init = find_document(self.documents, "InitConfiguration") or {}
        try:
            defaults = self.generate([init, without_custom_settings(running)])
        except KubeadmError:
            defaults = {}
        return RunningControlPlane(manifests, defaults, served)

    def _store_cluster(self) -> Iterator[str]:
        stored, desired = self._read(*CLUSTER), find_document(self.documents, "ClusterConfiguration") or {}
        is_usable = stored.get("apiVersion") == API_VERSION
        base = stored if is_usable else desired
        cluster, changes = running_cluster(base, desired, self._control_plane(base, desired))
        was_encrypted = ENCRYPTION_FLAG in extra_args(stored, API)
        # Once the flag is stored, only this marker shows that the snapshot's Secrets are plaintext.
        if not was_encrypted and extra_args(cluster, API).get(ENCRYPTION_FLAG) == ENCRYPTION_CONFIG:
            self.write(paths.ENCRYPTION_MARKER, "etcd has data from before encryption at rest was enabled.\n")
        if changes or not is_usable:
            self._store(*CLUSTER, cluster)
            yield f"store in kubeadm-config: {'; '.join(changes) if is_usable else 'the whole configuration'}"

    def _store_kubelet(self) -> Iterator[str]:
        running = parse_document(self.host.read_text(KUBELET_CONFIG))
        kubelet, changes = running_kubelet(self._read(*KUBELET), running or {})
        if running and changes:
            self._store(*KUBELET, kubelet)
            yield f"store in kubelet-config: {', '.join(changes)}"

    def _switch_endpoint(self) -> Iterator[str]:
        """Only if the hosts already use the inventory's endpoint. Otherwise, that is up to change_endpoint."""
        server, stored = self.endpoint.node_server, self._read(*CLUSTER).get("controlPlaneEndpoint")
        spellings = self.endpoint.node_servers
        if stored in (None, *spellings) or server_of(self.host.read_text(ADMIN_CONF) or "") not in spellings:
            return
        # A lost node would stall the rollouts, so they are not awaited.
        ClusterEndpoint(self.api, "", None).switch_kube_proxy(server)
        for provider in read_networks(self.api)["versions"]:
            ClusterEndpoint(self.api, provider, None).switch_pod_network(self.endpoint)
        ClusterEndpoint(self.api, "", None).store(server, (), ())
        yield f"point kube-proxy, the pod network, cluster-info and kubeadm-config to {server}"

    def remaining_work(self) -> list[NextStep]:
        """What only the operator or another playbook can bring up to date."""
        return [*self._old_tokens(), *self._old_addons(), *self._plaintext()]

    def _old_tokens(self) -> Iterator[NextStep]:
        keys = [key_id(block) for block in pem.all_blocks(self.host.read_text(AUTHORITIES[SERVICE_ACCOUNT]))]
        if keys and (secrets := foreign_token_secrets(self.api, keys)):
            found = f"A former service account key has signed the tokens in the Secrets {names(secrets)}. "
            yield NextStep(found, Manual("Delete and recreate them"))

    def _old_addons(self) -> Iterator[NextStep]:
        version = image_version(RunningControlPlane(read_manifests(self.host)).image(API))
        template = mapping(mapping(self.api.find(WORKLOADS[KUBE_PROXY])).get("spec")).get("template")
        proxy = image_version(str(main_container(mapping(template)).get("image") or ""))
        if version and proxy and proxy < version:
            found = f"kube-proxy runs {proxy}, but the hosts keep Kubernetes {version}. Upgrade it and CoreDNS: "
            yield NextStep(found, Playbook("upgrade", kube_version=str(version)))

    def _plaintext(self) -> Iterator[NextStep]:
        if self.host.exists(paths.ENCRYPTION_MARKER):
            yield NextStep("Secrets may be stored in plaintext. Encrypt them: ", Playbook("enable_encryption"))


def reconcile(reconciler: Reconciler) -> dict[str, Any]:
    """The result of reconcile_step."""
    try:
        steps, remaining = reconciler.run(), reconciler.remaining_work()
        subnets = read_subnets(reconciler.api)
    except KubeadmError as exc:
        raise KubeadmError(
            "The cluster's objects do not match the hosts yet",
            where=exc.where,
            found=". ".join(filter(None, (exc.what, exc.found))),
            next_step=NextStep(exc.next_step or "Fix this problem", ". Then run: ", Playbook("reconcile")),
        ) from exc
    return {"changed": bool(steps), "steps": steps, "notes": [str(step) for step in remaining], "subnets": subnets}
