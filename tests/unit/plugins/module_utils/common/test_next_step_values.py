# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Next steps: their text, their alternatives, and the trip through JSON."""

import copy
import json
import shlex

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import Finding, fatal, warning
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import (
    OR,
    THEN_RERUN,
    AddHost,
    Manual,
    NextAction,
    NextStep,
    Playbook,
    RemoveHost,
    Rerun,
    SetVariable,
    Shell,
    UnsetVariable,
    Wait,
    fix_first,
    join_steps,
    steps_of_failure,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.report_rows import Row
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError

TEXTS = [
    (Playbook("site"), "ansible-playbook quorum.kubeadm.site -i INVENTORY"),
    (
        Playbook("reset", inventory=["a b", "c"], limit=["w1", "w2"], check=True, nodes=["w1", "w2"], force=True),
        "ansible-playbook quorum.kubeadm.reset -i 'a b' -i c --limit w1,w2 -e nodes=w1,w2 -e force=true --check",
    ),
    (Rerun(), "Run the same playbook again"),
    (Rerun(allow_downtime=True), "-e allow_downtime=true"),
    (Shell("systemctl start etcd", "e1"), "systemctl start etcd"),
    (SetVariable("kube_node_ip", "192.0.2.1", "w1"), "Set kube_node_ip to 192.0.2.1 for w1"),
    (UnsetVariable("kube_vip"), "Remove kube_vip from the inventory"),
    (AddHost("e1", "etcd"), "Add e1 to etcd"),
    (RemoveHost("w1"), "Remove w1 from the inventory"),
    (Wait("the API is back"), "Wait until the API is back"),
    (Wait(seconds=30), "Wait 30 seconds"),
    (Manual("Repair it", "w1"), "Repair it"),
]


@pytest.mark.parametrize(("action", "text"), TEXTS)
def test_an_action_prints_itself_and_survives_json(action: NextAction, text: str) -> None:
    finding = fatal("w1", "check", "found", NextStep(action))
    entries = json.loads(json.dumps(finding.as_dict()))
    assert entries["next_step"] == text
    step = Finding.from_dict(entries).next_step
    assert isinstance(step, NextStep)
    assert step.actions == copy.deepcopy(step).actions == (action,)


@pytest.mark.parametrize("value", ["a b", "it's", "{{ x }}", "a;b", "$HOME"])
def test_a_shell_reads_the_arguments_back(value: str) -> None:
    playbook = Playbook("restore_etcd", snapshot=value)
    assert shlex.split(str(playbook))[4:] == playbook.arguments()


def test_what_follows_a_nested_step_applies_to_each_alternative() -> None:
    remove = Playbook("remove_node", nodes="w1")
    step = NextStep(NextStep("Make it reachable", OR, ", or run ", remove), "; ", THEN_RERUN)
    assert step == f"Make it reachable, or run {remove}; then run the same playbook again"
    assert step.alternatives == ((Manual("Make it reachable"), Rerun()), (remove, Rerun()))


def test_plain_advice_adds_no_key() -> None:
    assert NextStep("Check ", "the disk").alternatives == ()
    assert "next_actions" not in fatal("w1", "disk", "it is full", "Check the disk").as_dict()


def test_a_failure_yields_only_the_steps_that_block_it() -> None:
    site, wait = NextStep("Run ", Playbook("site")), Wait().saying("Be patient")
    result = {
        "findings": [fatal("w1", "c", "f", site).as_dict(), warning("w2", "c", "f", wait).as_dict()],
        "rows": [Row("c", "w3", "fail", "f", wait).result(), Row("c", "w4", "warn", "f", site).result()],
        "results": [{"failed": True, **RefusedError("No", next_step=site).result()}],
    }
    steps = steps_of_failure(json.loads(json.dumps(result)), "cp1")
    assert [(host, step.actions) for host, step in steps] == [
        ("w1", site.actions),
        ("w3", (Wait(),)),
        ("cp1", site.actions),
    ]


def test_joined_steps_are_followed_in_order() -> None:
    first, second = Playbook("upgrade", kube_version="1.36.3"), Playbook("upgrade", kube_version="1.37.3")
    step = join_steps(", then ", [first, second])
    assert (step, step.alternatives) == (f"{first}, then {second}", ((first, second),))


def test_a_list_of_problems_recommends_the_first_known_fix() -> None:
    general = NextStep("Fix these problems, ", THEN_RERUN)
    step = fix_first(["it is odd", NextStep("cp2 is newer: use ", Rerun(survivor="cp2"))], general)
    assert (step, step.actions) == (general, (Rerun(survivor="cp2"),))
    assert fix_first(["it is odd"], general).actions == (Manual("Fix these problems"), Rerun())
