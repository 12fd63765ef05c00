"""An upgrade does not reinstall an add-on that the cluster has disabled."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import disabled_addons as subject

CLUSTER = {"kind": "ClusterConfiguration", "clusterName": "lab"}
DOCUMENTS: list[dict[str, Any]] = [{"kind": "InitConfiguration"}, CLUSTER, {"kind": "KubeProxyConfiguration"}]


@pytest.mark.parametrize("action", ["upload_config", "upload_all"])
@pytest.mark.parametrize(
    ("stored", "kept"),
    [
        ({"proxy": {"disabled": True}}, {"proxy": {"disabled": True}}),
        ({"proxy": {"disabled": True}, "dns": {"disabled": True, "imageTag": "v1"}}, dict.fromkeys(("dns", "proxy"))),
        ({"proxy": {}, "dns": {"imageTag": "v1"}}, {}),
        ({"proxy": {"disabled": False}, "dns": None}, {}),
        ({}, {}),
    ],
)
def test_what_is_disabled_in_the_cluster_stays_so(action: str, stored: dict[str, Any], kept: dict[str, Any]) -> None:
    result = subject.documents_for(action, DOCUMENTS, lambda: stored)
    assert result == [DOCUMENTS[0], CLUSTER | {name: {"disabled": True} for name in kept}, DOCUMENTS[2]]
    assert "proxy" not in CLUSTER


def test_other_actions_do_not_ask_the_cluster() -> None:
    def read() -> dict[str, Any]:
        raise AssertionError

    for action in ("init", "join", "ca", "upgrade_addons"):
        assert subject.documents_for(action, DOCUMENTS, read) is DOCUMENTS
