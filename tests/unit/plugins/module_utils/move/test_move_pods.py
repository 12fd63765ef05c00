# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which pods of a moved node are recreated and awaited."""

from __future__ import annotations

from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.move import pods

OLD, NEW = "10.0.0.2", "10.0.0.121"


def pod(uid: str, address: str, *, kind: str = "DaemonSet", host: bool = True, ready: bool = True) -> dict[str, Any]:
    owners = [{"kind": kind, "name": "proxy", "uid": "owner", "controller": True}] if kind else []
    annotations = {"kubernetes.io/config.mirror": "x"} if kind == "Node" else {}
    return {
        "metadata": {"uid": uid, "ownerReferences": owners, "annotations": annotations},
        "spec": {"hostNetwork": host},
        "status": {"podIPs": [{"ip": address}], "conditions": [{"type": "Ready", "status": str(ready)}]},
    }


def test_host_network_pods_with_a_controller_are_deleted_whatever_their_status_shows() -> None:
    outdated = [pod("a", OLD), pod("b", NEW)]
    others = [pod("c", OLD, kind="Node"), pod("d", OLD, kind=""), pod("e", OLD, host=False)]
    assert pods.outdated_pods([*outdated, *others]) == outdated


def test_a_daemon_set_is_awaited_until_its_new_pod_is_ready() -> None:
    deleted = [pod("a", OLD)]
    for now in (deleted, [], [pod("b", NEW, ready=False)]):
        assert pods.awaited_daemon_sets(deleted, now) == ["proxy"]
    assert pods.awaited_daemon_sets(deleted, [pod("b", NEW)]) == []
