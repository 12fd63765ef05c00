# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Typed settings of add-ons, their substitution, and their secrets."""

from __future__ import annotations

import base64
import datetime
import sys
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.record import config_map
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.secret_values import hide, likely_secrets
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons.published import NETWORK_NAMESPACES
from tests.unit.addon_world import SECRET, addon_file, by_kind, render, thing


def filled(folder: Path, data: Any, declared: dict[str, Any], given: dict[str, Any], **fields: Any) -> Any:
    path = addon_file(folder, settings=declared, objects=[thing("ConfigMap", data=data)], **fields)
    return by_kind({"name": path, "settings": given})["ConfigMap"].get("data")


def value(folder: Path, declaration: dict[str, Any], given: Any) -> Any:
    return filled(folder, {"$setting": "a"}, {"a": declaration}, {"a": given})


RANGES = {"type": "list", "format": "address_range"}


@pytest.mark.parametrize(
    ("declaration", "given", "expected"),
    [
        ({"default": "x"}, None, "x"),
        ({"default": "0 3 * * *", "format": "cron"}, "", ""),
        ({}, datetime.date(2026, 1, 31), "2026-01-31"),
        ({"type": "integer", "minimum": 1}, "3", 3),
        ({"type": "boolean", "default": True}, "no", False),
        ({"type": "boolean", "default": {"$cluster": "contains(addons, 'web')"}}, None, True),
        ({"type": "mapping"}, {9000: "web"}, {"9000": "web"}),
        ({"type": "list"}, [{"name": "w1"}], [{"name": "w1"}]),
        (RANGES, "192.0.2.1 - 192.0.2.9, 192.0.2.20", ["192.0.2.1-192.0.2.9", "192.0.2.20/32"]),
        (RANGES, ["FD00::/120"], ["fd00::/120"]),
        ({"format": "address"}, "fd00::1", "fd00::1"),
        ({"format": "cron"}, "*/15 0-6,22 * JAN mon-fri", "*/15 0-6,22 * JAN mon-fri"),
        ({"format": "cron"}, "@every 6h", "@every 6h"),
        ({"format": "quantity"}, 2, "2"),
        ({"format": "duration"}, "1h30m", "1h30m"),
    ],
)
def test_a_value_is_parsed_by_its_type(tmp_path: Path, declaration: dict[str, Any], given: Any, expected: Any) -> None:
    assert value(tmp_path, declaration, given) == expected


@pytest.mark.parametrize(
    ("declaration", "given", "words"),
    [
        ({"required": True, "description": "The pool."}, None, "a is not set. Next: Set a: The pool"),
        ({"required": True, "type": "list"}, [], "a is not set"),
        ({}, 123, "a string in quotes"),
        ({"type": "integer", "maximum": 5}, 6, "an integer, at most 5"),
        ({"type": "integer"}, True, "an integer"),
        ({"type": "boolean"}, "maybe", "true or false"),
        ({"type": "list", "min_items": 3}, ["a"], "at least 3 entries"),
        ({"choices": ["host", "zone"]}, "rack", "one of host, zone"),
        ({"pattern": "[a-z]+"}, "abc\n", "matches [a-z]+"),
        (RANGES, ["192.0.2.9-192.0.2.1"], "a range like"),
        (RANGES, ["192.0.2.1-fd00::1"], "a range like"),
        (RANGES, ["192.0.2.1/24"], "no host bits"),
        (RANGES, ["192.0.2.1-9"], "a range like"),
        ({"format": "cron"}, "0 24 * * *", "five fields"),
        ({"format": "cron"}, "0 3 * *", "five fields"),
        ({"format": "duration"}, "30d", "a duration"),
        ({"format": "quantity"}, "4GB", "a quantity"),
        ({"format": "path"}, "/a/../b", "without .."),
        ({"format": "name"}, "Web", "lower-case"),
        ({"format": "url"}, f"https://me:{SECRET}@example.com", "without credentials"),
        ({"secret": True, "pattern": "[0-9]+"}, SECRET, "a is a string (secret, not shown)"),
        ({"secret": True}, [SECRET], "a is a list (secret, not shown)"),
    ],
)
def test_an_invalid_value_is_refused(tmp_path: Path, declaration: dict[str, Any], given: Any, words: str) -> None:
    with pytest.raises(InputError, match="The settings of web are invalid") as caught:
        value(tmp_path, declaration, given)
    assert words in str(caught.value)
    assert SECRET not in str(caught.value)


def test_one_error_lists_all_problems(tmp_path: Path) -> None:
    with pytest.raises(InputError, match=r"adresses is unknown; addresses is not set.*Rename it to addresses"):
        filled(tmp_path, {}, {"addresses": {"required": True}}, {"adresses": "x"})


def test_checks_compare_settings(tmp_path: Path) -> None:
    declared, checks = {"cert": {}, "key": {"secret": True}}, [{"expect": "!cert == !key", "message": "Set both"}]
    assert filled(tmp_path, {"a": "b"}, declared, {"cert": "c", "key": SECRET}, checks=checks) == {"a": "b"}
    with pytest.raises(InputError, match=r"Next: Set both$"):
        filled(tmp_path, {}, declared, {"key": SECRET}, checks=checks)


def test_only_a_null_result_is_dropped(tmp_path: Path) -> None:
    unset, off = {"$setting": "unset"}, {"$setting": "off"}
    data = {"gone": unset, "list": [unset, off, None], "literal": None, "empty": {"$setting": "`[]`"}}
    found = filled(tmp_path, data, {"unset": {}, "off": {"type": "boolean"}}, {"off": False})
    assert found == {"list": [False, None], "literal": None, "empty": []}


def test_a_value_is_never_expanded_again(tmp_path: Path) -> None:
    given = {"$setting": "a", "text": "{{ 1 + 1 }}"}
    assert value(tmp_path, {"type": "mapping"}, given) == given


def test_the_cluster_can_be_read(tmp_path: Path) -> None:
    data = {"$cluster": "[nodes, schedulable, dns_domain, kube_version, system_namespaces]"}
    entries = (
        addon_file(tmp_path, objects=[thing("ConfigMap", data=data)]),
        {"name": "b", "namespace": "b", "objects": []},
    )
    found = by_kind(*entries, workers=3, kube_dns_domain="k8s.test")["ConfigMap"]["data"]
    assert found == [3, 3, "k8s.test", "1.37.3", ["b", "kube-flannel", "kube-system"]]
    network = tmp_path / "network.yaml"
    network.write_text("{apiVersion: v1, kind: ServiceAccount, metadata: {name: a, namespace: net}}")
    found = by_kind(*entries, kube_cni="manifest", kube_cni_manifest=str(network))["ConfigMap"]["data"]
    assert found[-1] == sorted(["b", "net", *NETWORK_NAMESPACES])


def test_steps_conditions_and_proofs_depend_on_settings(tmp_path: Path) -> None:
    health = {
        "when": "key",
        "name": "Up",
        "path": "/api/v1/pods",
        "expect": "items",
        "hint": {"$setting": "to_string(key)"},
    }
    path = addon_file(
        tmp_path,
        settings={"key": {"secret": True}},
        steps=[
            {"name": "a", "objects": [thing("Service")]},
            {"name": "b", "when": "key", "objects": [thing("Secret")]},
        ],
        health=[health],
        proofs=[{"when": "key", "type": "load-balancer"}],
    )
    (off,), (on,) = render(path), render({"name": path, "settings": {"key": SECRET}})
    assert ([step.name for step in off.steps], off.rules.health, off.proofs, off.secrets) == (["a"], (), (), ())
    assert ([step.name for step in on.steps], on.proofs) == (["a", "b"], ({"type": "load-balancer"},))
    assert ([one.name for one in on.rules.health], on.secrets) == (["Up"], (SECRET,))
    assert SECRET not in f"{on!r} {config_map(on.record)}"


def test_an_error_while_rendering_hides_secrets(tmp_path: Path) -> None:
    pod = thing("Pod", spec={"containers": [{"name": {"$setting": "key"}}]})
    path = addon_file(tmp_path, settings={"key": {"secret": True}}, objects=[pod])
    with pytest.raises(InputError, match=r"no valid image.*container \(hidden\)"):
        render({"name": path, "settings": {"key": SECRET}})


def test_secrets_in_chart_values_are_recognized_by_their_keys() -> None:
    values = {
        "auth": {"adminPassword": "first-one", "existingSecret": "reference", "secretName": "reference"},
        "env": [{"name": "API_TOKEN", "value": "second-one"}, {"name": "LEVEL", "value": "verbose"}],
        "credentials": {"cloud": "third-one", "name": "reference"},
        "tolerations": [{"key": "dedicated"}],
    }
    assert list(likely_secrets(values)) == ["first-one", "second-one", "third-one"]


def test_a_secret_is_hidden_in_its_usual_encodings() -> None:
    secret = 'pass"word\nsecond line'
    text = f'{base64.b64encode(secret.encode()).decode()} "pass\\"word\\nsecond line" near second line'
    assert hide(text, [secret]) == '(hidden) "(hidden)" near (hidden)'


def test_only_expressions_need_jmespath(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "jmespath", None)
    assert value(tmp_path, {}, "plain") == "plain"
    with pytest.raises(InputError, match="pip install jmespath"):
        filled(tmp_path, {"$setting": "to_string(a)"}, {"a": {}}, {})


def test_an_entry_names_the_tools_whose_objects_it_takes_over(tmp_path: Path) -> None:
    from_file = {"name": addon_file(tmp_path, objects=[thing("ConfigMap")]), "take_over": ["helm"]}
    inline = {"name": "inline", "objects": [], "take_over": ["helm"]}
    addons = render(from_file, inline, {"name": "plain", "objects": []})
    assert [addon.take_over for addon in addons] == [("helm",), ("helm",), ()]
    for value, allowed in ((True, "a list"), (["hlem"], "one of helm")):
        with pytest.raises(InputError, match=f"Set take_over to {allowed}"):
            render({**inline, "take_over": value})
