# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find what a person or another tool has added to the cluster that can stop its components. Pure.

These objects have no manifest to compare with, so only an error that names them makes them a cause.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from datetime import datetime

from ..common.next_steps import CONTROLLER, OR, Manual, NextStep, Playbook, Shell
from ..common.reversible import kubectl, save_and_delete, with_rollback
from ..common.unchecked import mapping, rows
from ..host import config_catalog as catalog
from ..kube.client import FIELD_MANAGER
from ..verify.repairs import kill_container, restart_agent
from .deviation import Deviation
from .managed_fields import FieldWrite, Object, foreign_write, writes
from .object_deviations import title

ADMISSION, RBAC = "/apis/admissionregistration.k8s.io/v1", "/apis/rbac.authorization.k8s.io/v1"
# The collection of each kind, and the component that it affects.
POLICIES = {
    "ValidatingWebhookConfiguration": (f"{ADMISSION}/validatingwebhookconfigurations", catalog.POLICY),
    "MutatingWebhookConfiguration": (f"{ADMISSION}/mutatingwebhookconfigurations", catalog.POLICY),
    "ValidatingAdmissionPolicyBinding": (f"{ADMISSION}/validatingadmissionpolicybindings", catalog.POLICY),
    "FlowSchema": ("/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas", catalog.POLICY),
    "ResourceQuota": ("/api/v1/namespaces/kube-system/resourcequotas", catalog.POLICY),
    "LimitRange": ("/api/v1/namespaces/kube-system/limitranges", catalog.POLICY),
    "NetworkPolicy": ("/apis/networking.k8s.io/v1/namespaces/kube-system/networkpolicies", catalog.DNS),
}
# An API server creates these, and restores their permissions, when it starts.
DEFAULT_ROLES = {
    "system:kube-scheduler": catalog.SCHEDULER,
    "system:volume-scheduler": catalog.SCHEDULER,
    "system:kube-controller-manager": catalog.CONTROLLERS,
    "system:node-proxier": catalog.PROXY,
    "system:public-info-viewer": catalog.API_SERVER,
    **{
        f"system:controller:{name}-controller": catalog.CONTROLLERS
        for name in ("deployment", "replicaset", "daemon-set", "endpointslice", "node", "service-account")
    },
}
POD_SECURITY = "pod-security.kubernetes.io/enforce"
# The words of an error that does not name its object.
_SYMPTOMS = {"LimitRange": ("usage per",), "FlowSchema": ("too many requests",)}
_NETWORK_ANNOTATIONS = {"flannel.alpha.coreos.com/": "flannel", "projectcalico.org/": "calico-node"}


def _policy_step(obj: Object, history: Sequence[FieldWrite]) -> NextStep:
    """An operator or a chart depends on its objects, so only one that a person has written may be deleted."""
    if tool := next((write.manager for write in history if not write.manager.startswith("kubectl")), ""):
        return NextStep(Manual(f"Repair or reconfigure the application that it belongs to. It is managed by {tool}"))
    return NextStep("If you cannot correct it, save and delete it, which lifts its protection: ", save_and_delete(obj))


def added_policy(obj: Object, now: datetime) -> Iterator[Deviation]:
    """An add-on's own controller also writes to its webhooks, for example to inject a CA."""
    history = writes(obj, now)
    if (write := foreign_write(history)) and all(entry.manager != FIELD_MANAGER for entry in history):
        name, kind, undo = obj["metadata"]["name"], obj["kind"], _policy_step(obj, history)
        # A name such as `default` is in many errors, but not in these forms.
        quoted = [f'"{hook["name"]}"' for hook in rows(obj.get("webhooks"))] + [f"binding '{name}'", f"quota: {name}"]
        terms = (*quoted, *_SYMPTOMS.get(kind, ()))
        yield Deviation("", POLICIES[kind][1], title(obj), f"was written by {write.manager}", undo, terms, write.age)


def default_role(kind: str, name: str, live: Object | None, control_plane: str, now: datetime) -> Iterator[Deviation]:
    write = foreign_write(writes(live, now), ("rules" if kind == "ClusterRole" else "subjects",)) if live else None
    is_gone = not (live and (live.get("rules") or live.get("subjects")))
    if write or is_gone:
        restart = Shell(kill_container(catalog.API_SERVER, f"{catalog.API_SERVER}-{control_plane}"), control_plane)
        undo = NextStep(
            "An API server restores it when it starts: ",
            Playbook("rolling_restart", nodes=control_plane, restart_pods=catalog.API_SERVER),
            OR,
            f". If that is refused, and another API server is ready, on {control_plane}: ",
            restart,
        )
        found = f"was changed by {write.manager}" if write else "is missing or empty"
        place, age = f"the {kind} {name}", write.age if write else None
        yield Deviation(
            "", DEFAULT_ROLES[name], place, found, undo, ("forbidden",), age, is_drift=True, is_harmful=is_gone
        )


def pod_security(namespace: Object, now: datetime) -> Iterator[Deviation]:
    level = mapping(namespace["metadata"].get("labels")).get(POD_SECURITY, "privileged")
    if level != "privileged":
        write = foreign_write(writes(namespace, now))
        lift, back = (
            Shell(kubectl(namespace, "label", "--overwrite", f"{POD_SECURITY}={value}"), CONTROLLER)
            for value in ("privileged", level)
        )
        undo = with_rollback(NextStep(lift), back)
        found = f"has {POD_SECURITY}={level}, but its pods need privileges"
        yield Deviation(
            "", catalog.POLICY, title(namespace), found, undo, ("PodSecurity",), write.age if write else None
        )


def node_edits(node: Object, now: datetime) -> Iterator[Deviation]:
    name, history = node["metadata"]["name"], writes(node, now)
    for key, value in mapping(node["metadata"].get("annotations")).items():
        agent = next((agent for prefix, agent in _NETWORK_ANNOTATIONS.items() if key.startswith(prefix)), "")
        if agent and (write := foreign_write(history, ("metadata", "annotations", key))):
            remove = Shell(
                f"{kubectl(node, 'annotate', f'{key}-')} && {restart_agent(agent, name).command}", CONTROLLER
            )
            found = f"has the annotation {key}={value} (by {write.manager})"
            back = Shell(kubectl(node, "annotate", "--overwrite", f"{key}={value}"), CONTROLLER)
            undo = with_rollback(NextStep(remove), back)
            yield Deviation(name, catalog.POD_NETWORK, "the Node object", found, undo, age=write.age)
