# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""reset_plan and reset_report, which run on the controller only."""

from __future__ import annotations

from typing import Any

import pytest
from ansible.plugins.action import ActionBase

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.removal.reset_plan import Step as ResetPlan
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.removal.reset_report import Step as ResetReport

PLAN = {"names": "w1", "confirm": "prod", "cluster": "prod", "hosts": ["cp1", "w1"]}
BLANK, STAYED = {"steps": [], "leftovers": []}, {"steps": ["a"], "leftovers": ["mount: /x"], "failed": True}
AWAY = {"unreachable": True, "msg": "away"}


class Screen:
    """Captures the output."""

    columns = 120

    def __init__(self) -> None:
        self.text = ""

    def display(self, text: str, color: str) -> None:
        self.text += f"{text}\n"


class Task:
    action = "quorum.kubeadm.reset_plan"

    def __init__(self, args: dict[str, Any], check_mode: bool) -> None:
        self.args, self.check_mode = args, check_mode


def run(
    monkeypatch: pytest.MonkeyPatch,
    kind: type[ActionBase],
    args: dict[str, Any],
    hostvars: dict[str, Any] | None = None,
    *,
    check: bool = False,
) -> tuple[dict[str, Any], str]:
    """Return the result and the output."""
    action: Any = object.__new__(kind)
    action._task, action._display = Task(args, check), Screen()
    monkeypatch.setattr("ansible.plugins.action.ActionBase.run", lambda *_a, **_k: {})
    return action.run(task_vars={"hostvars": hostvars or {}}), action._display.text


def test_the_plan_names_the_hosts(monkeypatch: pytest.MonkeyPatch) -> None:
    assert run(monkeypatch, ResetPlan, PLAN)[0] == {
        "changed": False,
        "hosts": ["w1"],
        "whole": False,
        "members": ["w1"],
        "schedule": [{"name": "w1", "groups": ["kube_reset"], "inputs": {}}],
        "cni_files": [],
    }


@pytest.mark.parametrize(("names", "with_monitor"), [("w1", False), ("all", True)])
def test_monitors_are_reset_only_with_the_whole_cluster(
    monkeypatch: pytest.MonkeyPatch, names: str, with_monitor: bool
) -> None:
    options = {**PLAN, "names": names, "monitors": ["m1"], "cni_files": "a.conf, b.conf,"}
    result = run(monkeypatch, ResetPlan, options)[0]
    assert ("m1" in result["members"]) is with_monitor
    assert "m1" not in result["hosts"]
    assert result["cni_files"] == ["a.conf", "b.conf"]
    assert run(monkeypatch, ResetPlan, {**PLAN, "names": "all"})[0]["whole"] is True


def test_a_refusal_has_its_four_parts(monkeypatch: pytest.MonkeyPatch) -> None:
    result, _printed = run(monkeypatch, ResetPlan, {**PLAN, "confirm": ""})
    assert result["failed"] is True
    assert result["error"]["next"].endswith("add -e confirm=prod")


def report(
    monkeypatch: pytest.MonkeyPatch, results: dict[str, Any], *, before: bool = False, check: bool = False
) -> tuple[dict[str, Any], str]:
    args = {"hosts": list(results), "registers": ["look"] if before else ["look", "done"], "before": before}
    return run(monkeypatch, ResetReport, args, results, check=check)


def test_the_last_word_of_each_host_counts(monkeypatch: pytest.MonkeyPatch) -> None:
    hosts = {
        "w1": {"look": STAYED, "done": BLANK},
        # This host did not respond, so the second task was skipped.
        "w2": {"look": AWAY, "done": {"skipped": True}},
        "w3": {"look": BLANK, "done": STAYED},
        # This host dropped out of the play after the check.
        "w4": {"look": {"steps": ["stop"], "leftovers": []}},
    }
    result, printed = report(monkeypatch, hosts)
    assert result["states"] == {"w1": "blank", "w2": "unreachable", "w3": "leftovers", "w4": "failed"}
    assert result["failed"] is True
    assert printed.endswith("Reset: 3 of 4 hosts failed: w2, w3, w4\n")


def test_when_all_are_blank_it_succeeds(monkeypatch: pytest.MonkeyPatch) -> None:
    result, printed = report(monkeypatch, {"w1": {"done": BLANK}})
    assert (result["failed"], result["changed"]) == (False, False)
    assert "Reset: 1 of 1 hosts are reset" in printed


@pytest.mark.parametrize(
    ("look", "check", "failed", "prints"),
    [
        ({"steps": ["stop"]}, False, False, False),
        ({"steps": ["stop"]}, True, False, True),
        # An unreachable host does not stop the others. In check mode the report names it.
        (AWAY, False, False, False),
        (AWAY, True, True, True),
        ({"failed": True, "msg": "refused"}, False, True, True),
    ],
)
def test_before_anything_is_changed_only_a_refusal_stops(
    monkeypatch: pytest.MonkeyPatch, look: dict[str, Any], check: bool, failed: bool, prints: bool
) -> None:
    hosts = {"w1": {"look": look}, "w2": {"look": {"steps": ["stop it"]}}}
    result, printed = report(monkeypatch, hosts, before=True, check=check)
    assert result["failed"] is failed
    assert bool(printed) is prints
    assert ("  - stop it\n" in printed) is prints
