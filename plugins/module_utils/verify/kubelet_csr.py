# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the kubelets' requests for serving certificates."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping
from typing import Any

from ..common.next_steps import NextStep, Playbook
from ..common.report_rows import Row, names
from ..kube.kubelet_csr import PATH, SIGNER, USER, is_pending
from .checks import SHORT_PATIENCE_SECONDS

CSRS = f"{PATH}?fieldSelector=spec.signerName%3D{SIGNER.replace('/', '%2F')}"
APPROVE = NextStep("Run ", Playbook("approve_serving_certificates"))
AWAIT_TIMER = NextStep(APPROVE, ", unless the renewal timer is enabled and approves it tonight")
SIGN = "Check the log of kube-controller-manager, which signs it, and the CA key on that control plane node"


def check_serving_certificates(
    requests: Iterable[Mapping[str, Any]],
    nodes: Collection[str],
    serving: Callable[[list[str]], Collection[str]] = lambda _nodes: (),
) -> list[Row]:
    """Report pending CSRs. serving: selects the nodes whose kubelet has a valid certificate meanwhile."""
    all_requests = list(requests)
    waiting = {requesting_node(one) for one in all_requests if is_pending(one)}
    unsigned = {requesting_node(one) for one in all_requests if not is_pending(one) and _approved(one)}
    known = sorted(user for user in waiting if user in nodes)
    renewing = serving(known)
    blocked = [node for node in known if node not in renewing]
    return [
        Row(
            "serving-certificates",
            names(subjects),
            status,
            found,
            step,
            SHORT_PATIENCE_SECONDS if status == "fail" else 0,
        )
        for subjects, status, found, step in (
            (blocked, "fail", "its serving certificate is waiting for approval", APPROVE),
            (sorted(renewing), "warn", "its next serving certificate is waiting for approval", AWAIT_TIMER),
            (
                sorted(waiting - set(known)),
                "warn",
                "requests a serving certificate, but is not in the inventory",
                APPROVE,
            ),
            (sorted(unsigned), "fail", "its serving certificate is approved, but not signed", SIGN),
        )
        if subjects
    ]


def requesting_node(csr: Mapping[str, Any]) -> str:
    """The node whose kubelet made the request, or else the user."""
    user = ascii(str(csr["spec"].get("username") or ""))[1:-1][:80]
    return user[len(USER) :] if user.startswith(USER) else user


def _approved(csr: Mapping[str, Any]) -> bool:
    status = csr.get("status") or {}
    kinds = {one.get("type") for one in status.get("conditions") or []}
    return "Approved" in kinds and "Failed" not in kinds and not status.get("certificate")
