# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Chaos Mesh kills a pod, but only in a namespace that has opted in."""

from __future__ import annotations

from functools import partial

from tests.faults.supplied.supplied_cluster import SuppliedCluster
from tests.faults.support.numbered_steps import Steps
from tests.faults.support.objects import api_object

ADDON, TARGET, BYSTANDER, POD = "chaos-mesh", "chaos-target", "chaos-bystander", "sleeper"


def pod_kill(cluster: SuppliedCluster) -> str:
    namespaces = (BYSTANDER, TARGET)
    for namespace in namespaces:
        cluster.delete_namespace(namespace)
        cluster.run_pod(namespace, POD, {"image": cluster.image, "args": ["pause"]})
    cluster.site.kubectl("annotate", "namespace", TARGET, "chaos-mesh.org/inject=enabled")
    spec = {"action": "pod-kill", "mode": "all", "selector": {"namespaces": namespaces}}
    cluster.site.apply(api_object("chaos-mesh.org/v1alpha1", "PodChaos", "kill", TARGET, spec=spec))
    injected = '.status.conditions[?(@.type=="AllInjected")].status'
    cluster.wait("The experiment", lambda: cluster.field(TARGET, "podchaos/kill", injected) == "True")
    survivors = [namespace for namespace in namespaces if cluster.field(namespace, f"pod/{POD}", ".metadata.name")]
    for namespace in namespaces:
        cluster.delete_namespace(namespace)
    return "" if survivors == [BYSTANDER] else f"the pods of these namespaces survived: {survivors}"


def steps(cluster: SuppliedCluster) -> Steps:
    install = partial(cluster.install, ["cert-manager", ADDON])
    return [
        ("`site` installs Chaos Mesh, and `verify` runs an experiment", install),
        ("a pod-kill experiment spares a namespace without the annotation", partial(pod_kill, cluster)),
        ("`remove_addon` removes Chaos Mesh and its webhooks", partial(cluster.uninstall, ADDON)),
    ]
