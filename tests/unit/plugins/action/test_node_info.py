"""node_info adds the controller's time before and after the call to the module's result."""

from __future__ import annotations

import time
from types import ModuleType, SimpleNamespace
from typing import Any

import pytest
from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase

from ansible_collections.quorum.kubeadm.plugins.action.node_info import ActionModule, smallest_module
from ansible_collections.quorum.kubeadm.plugins.modules import node_health_info, node_info, node_plan_info


@pytest.fixture(name="action")
def action_with_a_slow_module(monkeypatch: pytest.MonkeyPatch) -> tuple[ActionModule, list[dict[str, Any]]]:
    called: list[dict[str, Any]] = []

    def execute(_self: ActionBase, **arguments: Any) -> dict[str, Any]:
        called.append(arguments)
        time.sleep(0.02)
        return {"changed": False, "node": {"time": {"epoch": time.time()}}}

    monkeypatch.setattr(ActionBase, "run", lambda _self, _tmp=None, _vars=None: {})
    monkeypatch.setattr(ActionBase, "_execute_module", execute)
    action = object.__new__(ActionModule)
    action._task = SimpleNamespace(action="quorum.kubeadm.node_info", args={"packages": ["haproxy"]})
    action._templar = SimpleNamespace(template=lambda value: value)
    return action, called


def test_the_hosts_clock_is_read_between_the_two_of_the_controller(
    action: tuple[ActionModule, list[dict[str, Any]]],
) -> None:
    subject, called = action
    result = subject.run(task_vars={"x": 1})
    assert result["clock"]["sent"] < result["node"]["time"]["epoch"] <= result["clock"]["received"]
    assert [(call["module_args"], call["task_vars"]) for call in called] == [({"packages": ["haproxy"]}, {"x": 1})]


@pytest.mark.parametrize(
    ("options", "module"),
    [
        ({}, node_health_info),
        ({"health": True, "certificates": {"name": "w1"}, "receipts": False, "desired": ""}, node_health_info),
        ({"receipts": True, "settled": "kube_lb", "upgrade": False, "health": None}, node_plan_info),
        ({"file_digests": {}}, node_plan_info),
        ({"upgrade": True}, node_info),
        ({"upgrade": "perhaps"}, node_info),
        ({"receipts": True, "health": True}, node_info),
    ],
)
def test_the_smallest_module_with_the_options_in_use_is_sent(options: dict[str, Any], module: ModuleType) -> None:
    name, sent = smallest_module(options)
    assert name == module.__name__.rpartition(".")[2]
    assert sent.keys() <= module.SPEC.keys()
    assert not any(options[dropped] for dropped in options.keys() - sent.keys())


def test_variables_are_taken_by_their_names(action: tuple[ActionModule, list[dict[str, Any]]]) -> None:
    subject, called = action
    subject._task.args["variables"] = {"packages": ["mine", "known"], "settle_seconds": "patience"}
    subject._templar = SimpleNamespace(template=lambda value: 30 if value == "{{ thirty }}" else value)
    subject.run(task_vars={"mine": [], "known": ["kubelet"], "patience": "{{ thirty }}"})
    assert called[0]["module_args"] == {"packages": ["kubelet"], "settle_seconds": 30}


def test_a_variable_that_is_not_there_is_named(action: tuple[ActionModule, list[dict[str, Any]]]) -> None:
    subject, called = action
    subject._task.args["variables"] = {"packages": "mine"}
    with pytest.raises(AnsibleActionFail, match=r"`variables` has mine, which is not set.*Next: "):
        subject.run(task_vars={})
    assert called == []
