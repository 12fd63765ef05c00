# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prove that the derived inventory gives the running manifests, apart from the differences that adopt prints. Pure."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from typing import Any

from ..common.kubelet_fields import quantity
from ..common.unchecked import mapping
from ..drift.manifests import FLAG_VARIABLES, settings_of
from ..errors import KubeadmError
from ..etcd.stacked_flags import stacked_flags, tuning_inputs
from ..host.kubeadm_files import MANIFESTS
from ..kubeadm import components, config, patches
from ..kubeadm.static_pods import API, ETCD
from .node_files import image_tag
from .static_pods import Printed
from .survey import Survey

Document = dict[str, Any]
# Runs kubeadm's dry run on the surveyed host, and returns the manifests by component. Raises KubeadmError.
Render = Callable[[list[Document]], Mapping[str, str]]
KEEP_RUNNING = "Leave the cluster as it is, and report this setting as a bug in adopt"


def derived_documents(survey: Survey, running: Mapping[str, str], stored: Mapping[str, Any]) -> list[Document]:
    """What the role kube_control_plane makes of the derived variables, with the running etcd."""
    variables = survey.cluster_variables
    flags = {component: variables.get(name, {}) for component, name in FLAG_VARIABLES.items()}
    cluster = config.ClusterInputs(
        version=variables["kube_version"],
        vip=variables["kube_vip"],
        api_port=variables["kube_api_port"],
        pod_cidr=variables["kube_pod_cidr"],
        service_cidr=variables["kube_service_cidr"],
        cert_sans=[],
        cluster_name=variables["kube_cluster_name"],
        dns_domain=variables["kube_dns_domain"],
        image_repository=variables["kube_image_repository"],
        etcd_image_tag=image_tag(running.get(ETCD, "")),
        etcd_external=mapping(mapping(stored.get("etcd")).get("external")),
        encryption_at_rest=variables["kube_control_plane_encryption_at_rest"],
        audit=variables["kube_control_plane_audit"],
        api_server_args=flags[API],
        controller_manager_args=flags["kube-controller-manager"],
        scheduler_args=flags["kube-scheduler"],
        volumes=components.build({"volumes": variables.get(components.VOLUMES)}).volumes,
        etcd_args=stacked_flags(tuning_inputs(variables), flags[ETCD]),
    )
    address, port = survey.cluster["advertise_address"], survey.cluster["bind_port"]
    node = config.NodeInputs(survey.node, address, port, patches=variables.get(patches.VARIABLE, {}))
    return [config.init_document(node), config.cluster_configuration(cluster)]


def _differing(component: str, running: str, rendered: str) -> Iterator[str]:
    before, after = settings_of(component, running), settings_of(component, rendered)
    for name in sorted(name for name in {*before, *after} if before.get(name) != after.get(name)):
        # kubeadm writes 0.5 as 500m.
        amount = quantity(before.get(name)) if name.startswith("resources.") else None
        if amount is None or amount != quantity(after.get(name)):
            yield name


def prove_manifests(
    survey: Survey, running: Mapping[str, str], stored: Mapping[str, Any], printed: Printed, render: Render
) -> None:
    """Refuses every other difference by name. Its values are not shown, because they may be secret."""
    try:
        rendered = render(derived_documents(survey, running, stored))
    except KubeadmError as exc:
        survey.refuse(f"kubeadm cannot write the manifests from the derived inventory: {exc.found}", KEEP_RUNNING)
        return
    for component in (name for name in running if name in rendered):
        names = _differing(component, running[component], rendered[component])
        # Without a stacked etcd, the API server's connection to etcd is not derived from its manifest.
        names = (name for name in names if ETCD in running or not name.startswith("--etcd-"))
        if lost := [name for name in names if (component, name) not in printed]:
            found = f"the next restart would change {', '.join(lost)} in {MANIFESTS}/{component}.yaml"
            survey.refuse(found, KEEP_RUNNING)
