# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The renewal timer's second job: approve the serving certificates that kubelets have requested.

A kubelet asks when 70 to 90 percent of its certificate's lifetime have passed. It keeps serving the old one, and asks
again with a new key every 15 minutes. All matching requests are approved, because only the kubelet knows which one it
is waiting for. No lock is needed: nothing restarts, and a request can be decided only once.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

from ..common.text_tables import host_list
from ..common.unchecked import mapping
from ..common.yaml_source import load_yaml
from ..errors import ApiError, KubeadmError, UnreachableError
from ..kube import kubelet_approval as approval
from ..kube.client import TRANSIENT, KubeApi
from ..kube.csr_reader import read_stored_request
from ..kube.kubelet_csr import USER, parse_csr
from .timer_plan import UNIT


@dataclass(frozen=True)
class ApprovalReport:
    lines: tuple[str, ...] = ()
    # Whether the user has to do something.
    failed: bool = False


def requests_certificates(kubelet_config: str | None) -> bool:
    """Whether kubelets with this configuration request their serving certificates. If it is damaged, they may."""
    try:
        return mapping(load_yaml(kubelet_config or "")).get("serverTLSBootstrap") is True
    except ValueError:
        return True


def approve_kubelets(connect: Callable[[], KubeApi]) -> ApprovalReport:
    """Approve the requests that match the stored names. Errors are returned in the report."""
    try:
        return _approve(connect())
    except KubeadmError as exc:
        # A missed run starts right after a boot, before the API is up. The kubelets can wait for weeks.
        is_down = isinstance(exc, UnreachableError) or (isinstance(exc, ApiError) and exc.status in TRANSIENT)
        return ApprovalReport((f"The kubelets' certificate requests were not checked: {exc}",), failed=not is_down)


def _approve(api: KubeApi) -> ApprovalReport:
    config_map = api.find(approval.CONFIG_MAP)
    # Without it, another tool may be in charge of the approvals.
    if config_map is None:
        return ApprovalReport((f"No kubelet certificate is approved until you have run {approval.APPROVE}",))
    observed = approval.read_requests(api)
    known = approval.stored_names(config_map, observed["nodes"])
    decisions = approval.decide(observed, known, partial(parse_csr, parse=read_stored_request), approver=UNIT)
    approved = decisions.approved_nodes(approval.send_decisions(api, decisions.patches))
    lines = [f"Approved the kubelet serving certificates of {host_list(sorted(approved))}"] if approved else []
    # A kubelet repeats its request about a hundred times a day.
    reasons = {request["user"]: request["why"] for request in decisions.refused}
    lines += [f"Did not approve the request of {user}: {why}" for user, why in sorted(reasons.items())]
    refused_nodes = [node for node in sorted(observed["nodes"]) if f"{USER}{node}" in reasons]
    if refused_nodes:
        lines.append(
            f"Manual action needed: check the requests of {host_list(refused_nodes)}. "
            f"Next: If they are genuine, correct the inventory and run {approval.APPROVE}"
        )
    return ApprovalReport(tuple(lines), failed=bool(refused_nodes))
