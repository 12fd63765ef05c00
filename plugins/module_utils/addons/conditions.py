# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Conditions on API objects. They define when an add-on is healthy, when a node may go down, and when it is in use."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any
from urllib.parse import parse_qsl

from ..common import validators as read
from ..errors import ApiError
from ..kube.client import KubeApi
from . import expressions, fields

API_PATH = re.compile(r"/apis?(?:/[A-Za-z0-9][A-Za-z0-9.:_-]{0,252}){1,12}(?:\?[A-Za-z0-9=&,./_!-]{1,500})?", re.ASCII)
SHOWN = 300
LONG_LIST = re.compile(r"/(?:api|apis/events\.k8s\.io)/v1(?:/namespaces/[^/]+)?/(?:pods|events)")
# An expectation of this form depends only on the items that break it.
NO_SUCH_ITEM = re.compile(r"!\(items\[\?[^][]*]\)")


@dataclass(frozen=True)
class Condition:
    """Holds if `expect` is true for the object or list at `path`."""

    # The expected state, as a statement: "Ceph is healthy".
    name: str
    path: str
    expect: str
    # An expression for what to show if the condition does not hold.
    show: str = ""
    # The next step if the condition is not met.
    hint: str = ""
    # Whether the condition holds if the object, or its kind, does not exist.
    optional: bool = False
    # If false, site does not wait for this health condition. verify and the alerts still check it.
    awaited: bool = True


@dataclass(frozen=True)
class Unmet:
    """A condition that does not hold, and what was found instead."""

    condition: Condition
    found: str

    def __str__(self) -> str:
        return f"expected: {self.condition.name}" + (f"; found: {self.found}" if self.found else "")


api_path = read.text(API_PATH, "a path of the Kubernetes API like /apis/GROUP/VERSION/KIND")
FIELDS: dict[str, read.Reader] = {
    "name": fields.sentence,
    "path": api_path,
    "expect": expressions.expression,
    "show": expressions.expression,
    "hint": fields.sentence,
    "optional": read.truth,
}
HEALTH_FIELDS = {**FIELDS, "awaited": read.truth}
REQUIRED = ("name", "path", "expect")


def parse_condition(raw: Any, where: str) -> Condition:
    return Condition(**fields.read_fields(raw, FIELDS, REQUIRED, where, "condition"))


def parse_health_condition(raw: Any, where: str) -> Condition:
    return Condition(**fields.read_fields(raw, HEALTH_FIELDS, REQUIRED, where, "condition"))


def evaluate(condition: Condition, document: Any) -> Unmet | None:
    """document: the API's answer, or None if the object does not exist."""
    if document is None:
        return None if condition.optional else Unmet(condition, f"{condition.path} does not exist")
    if expressions.is_true(expressions.search(condition.expect, document)):
        return None
    found = _text(expressions.search(condition.show, document)) if condition.show else ""
    return Unmet(condition, found if len(found) <= SHOWN else f"{found[:SHOWN]}...")


def unmet(api: KubeApi, conditions: Iterable[Condition]) -> list[Unmet]:
    """Read each condition's path once. A condition that cannot be read does not hold."""
    found = []
    for condition in conditions:
        try:
            result = evaluate(condition, _read(api, condition))
        except ApiError as exc:
            result = Unmet(condition, f"{exc.what}: {exc.found}")
        found += [result] if result else []
    return found


def _read(api: KubeApi, condition: Condition) -> Any:
    """The document at the condition's path, or None if it does not exist."""
    path, _separator, parameters = condition.path.partition("?")
    query = dict(parse_qsl(parameters))
    if "limit" in query or not LONG_LIST.fullmatch(path):
        response = api.raw("GET", path, query=query, retry=False)
        return None if response.status == 404 else api.parsed(response, "GET", path)
    # The API server refuses a version together with a continue token.
    query.pop("resourceVersion", None)
    needs_all = not NO_SUCH_ITEM.fullmatch(condition.expect)
    items: list[Any] = []
    for page in api.whole_pages(path, query, retry=False):
        items += (item for item in page.get("items") or () if needs_all or evaluate(condition, {"items": [item]}))
        document = {**page, "items": items}
    return document


def _text(value: Any) -> str:
    if isinstance(value, list):
        return ", ".join(map(_text, value))
    return "" if value is None else value if isinstance(value, str) else json.dumps(value)
