"""Options that take their values from variables named by the task."""

from __future__ import annotations

from typing import Any

import pytest
from ansible.errors import AnsibleActionFail, AnsibleUndefinedVariable
from ansible.template import Templar, trust_as_template

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.variable_options import Variables

VALUES: dict[str, Any] = {
    "one": 1,
    "two": [2, 3],
    "paths": {"/etc": 5, "/var": 6},
    "empty": "",
    "nothing": None,
    "zero": 0,
}


def options_from(names: dict[str, Any], values: dict[str, Any]) -> dict[str, Any]:
    return Variables(values, Templar(variables=values).template).options(names)


@pytest.mark.parametrize(
    ("names", "options"),
    [
        ({}, {}),
        ({"a": "one", "b": "empty"}, {"a": 1, "b": ""}),
        ({"a": "two"}, {"a": [2, 3]}),
        ({"a": ["one", "two", "paths"]}, {"a": [1, 2, 3, "/etc", "/var"]}),
        ({"a": ["one?", "unset?", "two"]}, {"a": [1, 2, 3]}),
        ({"a": {"b": "one", "c": "zero"}}, {"a": {"b": 1, "c": 0}}),
        ({"a": {"b": "one", "c": "empty"}, "d": {"e": "nothing"}}, {}),
    ],
)
def test_each_option_has_the_value_of_its_variable(names: dict[str, Any], options: dict[str, Any]) -> None:
    assert options_from(names, VALUES) == options


@pytest.mark.parametrize(("value", "root"), [({"root": "/data"}, "/data"), ({}, ""), (None, ""), ([1], ""), ("x", "")])
def test_a_key_of_a_variable(value: object, root: str) -> None:
    assert options_from({"a": "config.root", "b": "unset.root"}, {"config": value}) == {"a": root, "b": ""}


@pytest.mark.parametrize("names", ["unset", ["one", "unset"]])
def test_a_variable_that_is_not_set_is_refused(names: object) -> None:
    with pytest.raises(AnsibleActionFail, match="has unset, which is not set"):
        options_from({"a": names}, VALUES)


@pytest.mark.parametrize("text", ["{{ one }}", "{{ nested.list }}", "{{ nested.template }}", "{{ indirect.list }}"])
def test_a_reference_has_the_value_that_ansible_would_render(text: str) -> None:
    nested = {"list": [trust_as_template("{{ one }}"), 2], "template": trust_as_template("{{ one + 1 }}")}
    values = {"one": 1, "nested": nested, "indirect": trust_as_template("{{ nested }}"), "x": trust_as_template(text)}
    assert options_from({"a": "x"}, values) == {"a": Templar(variables=values).template(values["x"])}


def test_a_reference_is_not_compiled() -> None:
    values = {"x": trust_as_template("{{ result.urls }}"), "result": {"urls": ["https://api"]}}
    assert Variables(values, lambda value: value).options({"a": "x"}) == {"a": ["https://api"]}


def test_untrusted_text_stays_text() -> None:
    assert options_from({"a": "x"}, {"x": "{{ secret }}", "secret": "1"}) == {"a": "{{ secret }}"}


def test_ansible_reports_a_broken_reference() -> None:
    with pytest.raises(AnsibleUndefinedVariable):
        options_from({"a": "x"}, {"x": trust_as_template("{{ result.missing }}"), "result": {}})
