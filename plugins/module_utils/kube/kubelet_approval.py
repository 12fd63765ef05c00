# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide the kubelets' requests for serving certificates, for the kubelet_serving_csr module and the renewal timer.

The timer has no inventory, so the module stores each node's names in a ConfigMap, which no kubelet may write. An entry
applies only to the Node object that it was stored for. A removed machine still has its client certificate and can
register again, but then has another UID.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import quote

from ..common.next_steps import NextStep, Playbook, SetVariable, Shell
from ..common.text_tables import host_list
from ..errors import ApiError, InputError, UnreachableError
from . import kubelet_csr
from .client import KubeApi, node_path
from .kubelet_csr import AllowedNames, KubeletCsr

NAMESPACE, NAME, KEY = "kube-system", "quorum-kubeadm-kubelet-names", "nodes.json"
CONFIG_MAP = f"/api/v1/namespaces/{NAMESPACE}/configmaps/{NAME}"
APPROVE = Playbook("approve_serving_certificates")
OK, GONE, CONFLICT = 200, 404, 409
# The API server's errors for a kubelet that is starting, or has no valid certificate.
NOT_SERVING_YET = (b"tls:", b"x509", b"connection refused")
Object = dict[str, Any]


@dataclass
class Decisions:
    """The decisions about the pending requests, by request name."""

    patches: dict[str, Object] = field(default_factory=dict)
    # The node of each request that may be approved.
    valid: dict[str, str] = field(default_factory=dict)
    # Each has `name`, `user` and `why`.
    refused: list[Object] = field(default_factory=list)

    def approved_nodes(self, stored: Iterable[str]) -> set[str]:
        """stored: the requests whose decision the API server has accepted."""
        return {self.valid[name] for name in stored if name in self.valid}


def decide(
    observed: Mapping[str, Any],
    known: Mapping[str, AllowedNames],
    parse: Callable[[Object], KubeletCsr],
    *,
    approver: str,
    deny: bool = False,
) -> Decisions:
    """observed: the result of read_requests."""
    decisions = Decisions()
    for csr in observed["pending"]:
        request = parse(csr)
        why = kubelet_csr.problems(request, known, observed["nodes"])
        if not why:
            decisions.valid[request.name] = request.node
            decisions.patches[request.name] = kubelet_csr.approval(csr, approver)
            continue
        decisions.refused.append({"name": request.name, "user": ascii(request.user)[1:-1], "why": "; ".join(why)})
        if deny:
            decisions.patches[request.name] = kubelet_csr.denial(csr, why, approver)
    return decisions


def explain_missing(missing: Collection[str], refused: Iterable[Object]) -> str:
    """Why these nodes have no certificate, and what to do."""
    reasons = {request["user"]: request["why"] for request in refused}
    explained = [f"{node}: {why}" for node in sorted(missing) if (why := reasons.get(f"{kubelet_csr.USER}{node}"))]
    if explained:
        found = f"A request does not match the inventory ({explained[0]})"
        edit = SetVariable("kube_node_serving_names").saying("list the node's other names in kube_node_serving_names")
        step = NextStep("If it is genuine, ", edit, ", then run ", APPROVE)
    else:
        found = "None was requested"
        step = NextStep("Read the kubelet's log: ", Shell("journalctl -u kubelet", min(missing)))
    return f"No kubelet serving certificate for {host_list(sorted(missing))}. {found}. Next: {step}"


def _node_uids(api: KubeApi) -> dict[str, str]:
    return {node["metadata"]["name"]: node["metadata"]["uid"] for node in api.pages(node_path())}


def read_requests(api: KubeApi) -> Object:
    """Return the pending requests, the UID of each node, and the users who already have a certificate."""
    listed = list(api.pages(kubelet_csr.PATH, {"fieldSelector": f"spec.signerName={kubelet_csr.SIGNER}"}))
    pending = [csr for csr in listed if kubelet_csr.is_pending(csr)]
    return {
        "pending": pending,
        "nodes": _node_uids(api) if pending else {},
        "issued": [csr["spec"].get("username") for csr in listed if (csr.get("status") or {}).get("certificate")],
    }


def send_decisions(api: KubeApi, patches: Mapping[str, Object]) -> list[str]:
    """Return the requests that were decided. The others were changed or deleted in the meantime."""
    stored = []
    for name, patch in patches.items():
        try:
            api.patch(f"{kubelet_csr.PATH}/{quote(name, safe='')}/approval", patch)
            stored.append(name)
        except ApiError as exc:
            if exc.status not in (GONE, CONFLICT):
                raise
    return stored


def probe_kubelets(api: KubeApi, nodes: Iterable[str]) -> tuple[list[str], bool]:
    """Return the nodes whose kubelet an API server reaches, and whether waiting for a certificate can help the next.

    Stops at the first failure, because each kubelet behind a firewall would cost a timeout.
    """
    serving: list[str] = []
    for node in nodes:
        try:
            response = api.raw("GET", f"{node_path(node)}/proxy/healthz", accept="*/*", retry=False)
        except UnreachableError:
            break
        if response.status != OK:
            return serving, any(error in response.body for error in NOT_SERVING_YET)
        serving.append(node)
    return serving, False


def store_names(api: KubeApi, names: Mapping[str, Collection[str]]) -> bool:
    """Store the names and addresses of those nodes that are in the cluster. Returns whether that is a change."""
    uids = _node_uids(api)
    entries = {node: {"uid": uids[node], "names": sorted(names[node])} for node in names if node in uids}
    data = {KEY: json.dumps(entries, sort_keys=True)}
    if ((api.find(CONFIG_MAP) or {}).get("data") or {}).get(KEY) == data[KEY]:
        return False
    metadata = {"name": NAME, "namespace": NAMESPACE}
    api.apply({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data})
    return True


def stored_names(config_map: Mapping[str, Any], uids: Mapping[str, str]) -> dict[str, AllowedNames]:
    """The names and addresses in the ConfigMap, for the nodes that still have the same UID."""
    try:
        entries = json.loads(config_map["data"][KEY])
        names = {node: list(entry["names"]) for node, entry in entries.items() if entry["uid"] == uids.get(node)}
    except (ValueError, KeyError, TypeError, AttributeError):
        raise InputError(
            "The stored names of the nodes cannot be read",
            where=f"ConfigMap {NAMESPACE}/{NAME}",
            next_step=NextStep("Store them again: ", APPROVE),
        ) from None
    return kubelet_csr.parse_allowed_names(names)
