"""Options that take their values from variables named by the task."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.variable_options import options_from

VALUES: dict[str, Any] = {
    "one": 1,
    "two": [2, 3],
    "paths": {"/etc": 5, "/var": 6},
    "empty": "",
    "nothing": None,
    "zero": 0,
}


@pytest.mark.parametrize(
    ("names", "options"),
    [
        ({}, {}),
        ({"a": "one", "b": "empty"}, {"a": 1, "b": ""}),
        ({"a": "two"}, {"a": [2, 3]}),
        ({"a": ["one", "two", "paths"]}, {"a": [1, 2, 3, "/etc", "/var"]}),
        ({"a": {"b": "one", "c": "zero"}}, {"a": {"b": 1, "c": 0}}),
        ({"a": {"b": "one", "c": "empty"}, "d": {"e": "nothing"}}, {}),
    ],
)
def test_each_option_has_the_value_of_its_variable(names: dict[str, Any], options: dict[str, Any]) -> None:
    assert options_from(names, VALUES.__getitem__) == options


@pytest.mark.parametrize(("value", "root"), [({"root": "/data"}, "/data"), ({}, ""), (None, ""), ([1], ""), ("x", "")])
def test_a_key_of_a_variable(value: object, root: str) -> None:
    assert options_from({"a": "config.root", "b": "unset.root"}, {"config": value}.__getitem__) == {"a": root, "b": ""}
