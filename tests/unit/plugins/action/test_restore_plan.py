# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""restore_plan: how registered results are read, and what is printed."""

from __future__ import annotations

from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.cluster_status import client_url, peer_url
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.restore_facts import RestoreRequest
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.restore_plan import plan_restore
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.recovery.restore_plan import plan_text, restore_hosts

NOW = 1_795_000_000.0
PATH = "/var/backups/etcd/one.db"
DATA = {"data": True, "runs": True, "phase": "none", "cluster_id": "abcdef0123", "record": {}, "restored": {}}
SNAPSHOT = {"path": PATH, "sha256": "5" * 64, "size": 1 << 20, "revision": 9, "total_keys": 8, "taken": NOW - 60,
            "version": "3.6.0", "authorities": []}  # fmt: skip
GIVEN: dict[str, Any] = {
    "data_register": "__recover_data",
    "etcd_register": "__recover_etcd",
    "hosts": ["cp1", "cp2", "cp3"],
    "control_planes": ["cp1", "cp2", "cp3"],
    "addresses": {"cp1": "192.0.2.11", "cp2": "2001:db8::12", "cp3": "192.0.2.13"},
}


def member(url: str, healthy: bool = True) -> dict[str, Any]:
    return {"name": "m", "id": "1", "learner": False, "alarms": [], "healthy": healthy, "peer_urls": [url]}


def seen(*members: dict[str, Any], **copy: Any) -> dict[str, Any]:
    pods = {"held": [], "known": ["etcd", "kube-apiserver"]}
    host = {"etcd": DATA, "answering": [], "ca": "a", "etcdutl": "3.6.16", "free_bytes": 1 << 40, "pods": pods}
    return {
        "__recover_data": {**host, **(copy or {"snapshot": {}, "error": {"found": "it is empty"}})},
        "__recover_etcd": {"etcd": {"linearizable": True, "members": list(members)}},
    }


HOSTVARS: dict[str, Any] = {
    "cp1": seen(member("https://192.0.2.11:2380"), member("https://192.0.2.99:2380"), snapshot=SNAPSHOT),
    "cp2": seen(member("https://192.0.2.98:2380", healthy=False)),
    "cp3": {"__recover_data": {"unreachable": True, "msg": "No route to host"}, "__recover_etcd": {"skipped": True}},
}


def test_registered_results_are_parsed() -> None:
    cp1, cp2, cp3 = restore_hosts(GIVEN, HOSTVARS)
    assert (cp1.can_run_etcd, cp1.can_run_api, cp1.snapshot, cp1.peer_url) == (
        True,
        True,
        SNAPSHOT,
        "https://192.0.2.11:2380",
    )
    assert cp1.outsiders == ("https://192.0.2.99:2380",)
    assert (cp2.outsiders, cp2.error, cp2.snapshot) == ((), "it is empty", {})
    assert cp2.peer_url == "https://[2001:db8::12]:2380" == peer_url("2001:db8::12")
    assert client_url("2001:db8::12") == "https://[2001:db8::12]:2379"
    assert (cp3.reachable, cp3.can_run_etcd, cp3.error) == (False, False, "No route to host")


def test_complete_command_is_printed_unless_refused() -> None:
    hostvars = {**HOSTVARS, "cp1": seen(snapshot=SNAPSHOT), "cp2": seen()}
    request = RestoreRequest(PATH, snapshot_host="cp1", lost=("cp3",))
    plan = plan_restore(restore_hosts(GIVEN, hostvars), request, NOW, "fresh")
    text = plan_text(plan, request)
    confirmation = "give-up-abcdef01-after-revision-9-and-cp3"
    command = "ansible-playbook quorum.kubeadm.restore_etcd -i INVENTORY"
    options = f"-e snapshot={PATH} -e snapshot_host=cp1 -e lost_nodes=cp3 -e confirm={confirmation}"
    assert f"  {command} {options}\n" in text
    done = RestoreRequest(PATH, snapshot_host="cp1", lost=("cp3",), confirmation=confirmation)
    works = plan_restore(restore_hosts(GIVEN, hostvars), done, NOW, "fresh")
    assert "WILL BE DONE NOW" in plan_text(works, done)
    assert "WOULD BE DONE" in plan_text(works, done, check_mode=True)
    refused = plan_restore(restore_hosts(GIVEN, HOSTVARS), RestoreRequest(PATH), NOW, "fresh")
    assert "REFUSED" in plan_text(refused, RestoreRequest(PATH))
    assert "confirm=" not in plan_text(refused, RestoreRequest(PATH))


def test_plan_has_only_plain_values() -> None:
    plan = plan_restore(restore_hosts(GIVEN, HOSTVARS), RestoreRequest(PATH), NOW, "fresh").as_dict()
    assert all(isinstance(value, (str, bool, list, dict)) for value in plan.values())
