# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which fail-closed admission webhooks can block a cold start."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import ApiError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.webhooks import Backend, assess
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.webhooks import check_webhooks
from tests.unit.upgrade_world import inspection, planned

NAME = "kubernetes.io/metadata.name"
NAMESPACES = {name: {NAME: name} for name in ("kube-system", "kube-node-lease", "policy", "shop")}
BACKEND = Backend("policy", "hook", 2, {"app": "hook"})


def hook(resource: str, group: str = "", rule: dict[str, Any] | None = None, **more: Any) -> dict[str, Any]:
    return {"rules": [{"apiGroups": [group], "operations": ["*"], "resources": [resource], **(rule or {})}], **more}


def without(*values: str, key: str = NAME) -> dict[str, Any]:
    return {"matchExpressions": [{"key": key, "operator": "NotIn", "values": values}]}


@pytest.mark.parametrize(
    ("webhook", "intercepted"),
    [
        (hook("pods"), "pods in kube-system, its own pods"),
        (hook("pods", namespaceSelector=without("kube-system")), "its own pods"),
        (hook("pods", namespaceSelector=without("kube-system", "policy")), ""),
        (hook("pods", objectSelector=without("hook", key="app")), "pods in kube-system"),
        (hook("pods", objectSelector={"matchLabels": {"inject": "true"}}), ""),
        (hook("pods", rule={"operations": ["DELETE"]}), ""),
        (hook("pods/eviction"), ""),
        (hook("leases", "coordination.k8s.io"), "leases in kube-system and kube-node-lease"),
        (hook("nodes/*", namespaceSelector={"matchLabels": {"a": "b"}}), "nodes, nodes/status"),
        (hook("*", "*", {"scope": "Cluster"}), "nodes, certificatesigningrequests"),
        (hook("*/*", "cert-manager.io"), ""),
        (hook("nodes", matchConditions=[{}]), "nodes, unless its matchConditions exclude them"),
    ],
)
def test_what_a_webhook_intercepts(webhook: dict[str, Any], intercepted: str) -> None:
    found, _step = assess(webhook, BACKEND, NAMESPACES) or ("", "")
    assert (found.partition("it intercepts ")[2], bool(found)) == (intercepted, bool(intercepted))


def test_a_single_replica_matters_only_if_pods_depend_on_it() -> None:
    single = replace(BACKEND, ready=1)
    risk = assess(hook("pods", namespaceSelector=without("kube-system", "policy")), single, NAMESPACES)
    assert risk is not None
    assert "policy/hook has 1 ready endpoint" in risk[0]
    assert assess(hook("pods", namespaceSelector={"matchLabels": {"inject": "true"}}), single, NAMESPACES) is None
    assert assess(hook("*", "cert-manager.io"), single, NAMESPACES) is None


def test_a_webhook_for_namespaces_needs_two_replicas() -> None:
    """Gatekeeper's is the usual case. While it is down, verify cannot create its namespace."""
    assert assess(hook("namespaces"), BACKEND, NAMESPACES) is None
    risk = assess(hook("namespaces"), replace(BACKEND, ready=0), NAMESPACES)
    assert risk is not None
    assert "the namespaces that it intercepts cannot be created" in risk[0]


def test_only_the_host_of_a_url_is_shown() -> None:
    risk = assess(hook("nodes", clientConfig={"url": "https://policy.example.org/s3cret"}), None, NAMESPACES)
    assert risk is not None
    assert "(served by policy.example.org)" in risk[0]


def test_verify_only_warns_if_it_cannot_read_them() -> None:
    def forbidden(_path: str) -> dict[str, Any]:
        raise ApiError("Forbidden", status=403)

    assert [row.status for row in check_webhooks(forbidden)] == ["warn"]


def test_an_upgrade_warns_and_continues() -> None:
    given = inspection()
    row = {"name": "guard.example.org", "found": "fails closed", "next": "Exclude"}
    given.api["cluster"]["blocking_webhooks"] = [row]
    plan = planned(given)
    assert [(one.level, one.found) for one in plan.findings if one.check == "webhooks"] == [
        ("warning", "admission webhook guard.example.org fails closed")
    ]
