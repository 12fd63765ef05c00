# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Conditions, version ranges and the stored record of an add-on."""

from __future__ import annotations

import sys
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons import conditions, expressions, record
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.compatibility import KubernetesRange, parse_range
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.version import parse_version
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from tests.unit.doubles.api import FakeApi, reply

HEALTHY = {"name": "Ceph is healthy", "path": "/apis/ceph.rook.io/v1/cephclusters", "expect": "status == 'OK'"}


def answering(status: int, body: dict[str, Any]) -> FakeApi:
    return FakeApi().on("GET *", reply(status, body))


def unmet(api: FakeApi, **changes: object) -> list[str]:
    condition = conditions.parse_condition(HEALTHY | changes, "file")
    return [str(one) for one in conditions.unmet(api, [condition])]


def test_a_condition_shows_what_it_found() -> None:
    assert unmet(answering(200, {"status": "OK"})) == []
    assert unmet(answering(200, {"status": "WARN", "why": ["a", 2]}), show="why") == [
        "expected: Ceph is healthy; found: a, 2"
    ]


def test_a_missing_object_holds_only_if_the_condition_is_optional() -> None:
    assert "does not exist" in unmet(answering(404, {}))[0]
    assert unmet(answering(404, {}), optional=True) == []


@pytest.mark.parametrize("status", [403, 503])
def test_a_condition_that_cannot_be_read_does_not_hold(status: int) -> None:
    assert str(status) in unmet(answering(status, {"message": "no"}), optional=True)[0]


def test_a_selector_reaches_the_server() -> None:
    answers = answering(200, {"status": "OK"})
    unmet(answers, path="/api/v1/pods?labelSelector=app=web")
    assert [request.target for request in answers.requests] == ["/api/v1/pods?labelSelector=app%3Dweb&limit=500"]


@pytest.mark.parametrize(
    ("changes", "message"),
    [
        ({"expect": "items[?"}, "a valid JMESPath expression"),
        ({"expect": True}, "in quotes"),
        ({"path": "https://example.com/"}, "a path of the Kubernetes API"),
        ({"path": "/api/../secrets"}, "a path of the Kubernetes API"),
        ({"expected": "x"}, "unknown: expected"),
    ],
)
def test_an_invalid_condition_is_refused(changes: dict[str, Any], message: str) -> None:
    with pytest.raises(InputError, match=message):
        conditions.parse_condition(HEALTHY | changes, "file")


def test_an_evaluation_error_does_not_quote_the_data() -> None:
    with pytest.raises(InputError) as raised:
        expressions.search("abs(password)", {"password": "hunter2"})
    assert "hunter2" not in str(raised.value)


def test_a_missing_jmespath_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "jmespath", None)
    with pytest.raises(InputError, match="pip install jmespath"):
        conditions.parse_condition(HEALTHY, "file")


@pytest.mark.parametrize(
    ("version", "verdicts"),
    [
        ("1.33.9", (True, False, False)),
        ("1.34.0", (False, False, False)),
        ("1.35.20", (False, False, False)),
        ("1.36.20", (False, True, False)),
        ("1.37.0-rc.0", (False, True, True)),
    ],
)
def test_a_range_includes_all_patch_releases_of_its_limits(version: str, verdicts: tuple[bool, ...]) -> None:
    found, one = parse_range({"oldest": "1.34", "tested": "1.35", "newest": "1.36"}, "file"), parse_version(version)
    assert (found.too_old(one), found.untested(one), found.too_new(one)) == verdicts


@pytest.mark.parametrize("raw", [{"oldest": 1.4}, {"oldest": "1.36", "newest": "1.35"}, {"tested": "1.36"}])
def test_an_invalid_range_is_refused(raw: dict[str, Any]) -> None:
    with pytest.raises(InputError):
        parse_range(raw, "file")


def stored(text: str) -> dict[str, Any]:
    return {"metadata": {"name": "quorum-addon-web"}, "data": {"record.json": text}}


def test_a_record_of_format_1_opens() -> None:
    text = """{"format": 1, "name": "web", "version": "1.0.0", "state": "applied", "namespace": "web", "later": 1,
      "kubernetes": {"oldest": "1.34.0", "tested": "", "newest": "1.37"}, "requires": ["a"], "provides": [], "keep": [],
      "objects": [{"api_version": "apps/v1", "kind": "Deployment", "namespace": "web", "name": "web"}],
      "health": [], "removable": [], "gates": [{"name": "n", "path": "/api/v1", "expect": "a", "later": 1}]}"""
    found = record.parse_record(stored(text))
    assert found.kubernetes == KubernetesRange("1.34.0", newest="1.37")
    assert [str(one) for one in found.objects] == ["Deployment web/web"]
    assert found.gates == (conditions.Condition("n", "/api/v1", "a"),)
    assert record.parse_record(record.config_map(found)) == found


@pytest.mark.parametrize(
    ("text", "message"), [("{", "damaged"), ("[]", "damaged"), ('{"format": 1}', "damaged"), ('{"format": 2}', "newer")]
)
def test_an_unreadable_record_is_an_error(text: str, message: str) -> None:
    with pytest.raises(InputError, match=message):
        record.parse_record(stored(text))
