# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""kube_node and a kubelet that registers its Node only after kubeadm join has returned."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.modules import kube_node
from tests.unit.doubles.api import FakeApi


def slow_registration() -> FakeApi:
    """An API in which w3 appears on the third request."""
    node = {"metadata": {"name": "w3", "resourceVersion": "1"}, "spec": {}}
    return FakeApi().add("/api/v1/nodes", node).on("GET /api/v1/nodes", [], [], None)


def label(wait_seconds: int) -> dict[str, Any]:
    params = {"nodes": {"w3": {"labels": {"tier": "slow"}}}, "wait_seconds": wait_seconds, "missing": "fail"}
    return kube_node.ensure(slow_registration(), params)


def test_the_labels_are_applied_once_the_node_has_registered(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(kube_node, "PAUSE", 0)
    assert label(120)["changed_nodes"] == ["w3"]


def test_without_a_wait_the_node_is_missing() -> None:
    with pytest.raises(RefusedError, match="do not exist in the cluster"):
        label(0)
