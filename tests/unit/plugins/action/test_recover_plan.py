# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""recover_plan: how registered results are read, and what is printed."""

from __future__ import annotations

from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.recover_facts import RecoverRequest
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.recover_plan import plan_recovery
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.recovery.recover_plan import etcd_hosts, plan_text

NOW = 1_795_000_000.0
DATA = {"data": True, "runs": True, "phase": "none", "cluster_id": "c", "last_term": 2, "last_index": 9, "written": NOW}
MEMBERS = [{"name": name, "id": "1", "learner": name == "cp4", "alarms": []} for name in ("cp1", "cp2", "cp3", "cp4")]
GIVEN: dict[str, Any] = {
    "data_register": "__recover_data",
    "etcd_register": "__recover_etcd",
    "hosts": ["cp1", "cp2", "cp3"],
    "addresses": {"cp1": "192.0.2.11", "cp2": "192.0.2.12", "cp3": "192.0.2.13"},
}


def seen(**more: Any) -> dict[str, Any]:
    answering = more.pop("answering", [])
    return {
        "__recover_data": {"etcd": {**DATA, **more}, "answering": answering, "pods": {"held": ["etcd"]}},
        "__recover_etcd": {"etcd": {"linearizable": False, "members": MEMBERS}},
    }


HOSTVARS: dict[str, Any] = {
    "cp1": seen(answering=["https://192.0.2.12:2380"]),
    "cp2": seen(),
    "cp3": {"__recover_data": {"unreachable": True, "msg": "No route to host"}, "__recover_etcd": {"skipped": True}},
}


def test_registered_results_are_parsed() -> None:
    cp1, cp2, cp3 = etcd_hosts(GIVEN, HOSTVARS)
    assert (cp1.voters, cp1.has_quorum, cp1.last_entry) == (("cp1", "cp2", "cp3"), False, (2, 9))
    assert cp1.answering == (), "cp2 is reachable: it is stopped, not asked"
    assert cp2.reachable
    assert (cp3.reachable, cp3.error) == (False, "No route to host")


def test_address_of_an_unreachable_host() -> None:
    hostvars = {**HOSTVARS, "cp1": seen(answering=["https://192.0.2.13:2380", "https://192.0.2.12:2379"])}
    assert etcd_hosts(GIVEN, hostvars)[0].answering == ("https://192.0.2.13:2380",)


def test_complete_command_is_printed() -> None:
    hostvars = {"cp1": seen(), "cp2": HOSTVARS["cp3"], "cp3": HOSTVARS["cp3"]}
    request = RecoverRequest(lost=("cp2", "cp3"))
    plan = plan_recovery(etcd_hosts(GIVEN, hostvars), request, NOW)
    text = plan_text(plan, request)
    assert "NOTHING WAS CHANGED" in text
    assert "  ansible-playbook quorum.kubeadm.recover_quorum -i INVENTORY -e survivor=cp1 " in text
    command = "-e survivor=cp1 -e lost_nodes=cp2,cp3 -e confirm=give-up-cp2,cp3-and-all-after-entry-2.9"
    assert command in text
    done = RecoverRequest(lost=("cp2", "cp3"), confirmation=plan.confirmation)
    works = plan_recovery(etcd_hosts(GIVEN, hostvars), done, NOW)
    assert "WILL BE DONE NOW" in plan_text(works, done)
    assert "WOULD BE DONE" in plan_text(works, done, check_mode=True)


def test_refusal_is_printed_without_a_command() -> None:
    request = RecoverRequest()
    text = plan_text(plan_recovery(etcd_hosts(GIVEN, HOSTVARS), request, NOW), request)
    assert "REFUSED" in text
    assert "confirm=" not in text
