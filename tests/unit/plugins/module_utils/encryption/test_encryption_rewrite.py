# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rewriting objects that are concurrently changed or deleted, and finding which key encrypts a value in etcd."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption import rewrite as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption import stored as encryption_stored
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import ApiError
from tests.unit.doubles.api import ApiRequest, FakeApi, reply

KIND = subject.ResourceKind("/api/v1", "secrets", namespaced=True)


def scripted(*answers: tuple[int, dict[str, Any]]) -> FakeApi:
    """Gives each answer once."""

    def check(request: ApiRequest) -> None:
        assert "PartialObjectMetadata" in request.headers["Accept"], "no Secret's content is asked for"
        assert request.method != "PATCH" or request.headers["Content-Type"] == subject.MERGE

    responses = [reply(status, body) for status, body in answers]
    return FakeApi().on("*", *responses, AssertionError("one request too many")).on("*", check)


def sent(api: FakeApi) -> list[tuple[str, str, dict[str, Any]]]:
    """The method, the path with the continue token, and the body of each request."""
    return [
        (request.method, f"{request.path}?{request.query.get('continue', '')}".rstrip("?"), request.body)
        for request in api.requests
    ]


def page(*names: str, onward: str = "") -> tuple[int, dict[str, Any]]:
    items = [{"metadata": {"name": name, "namespace": "x", "resourceVersion": "1"}} for name in names]
    return 200, {"items": items, "metadata": {"continue": onward}}


def version(number: int) -> tuple[int, dict[str, Any]]:
    return 200, {"metadata": {"resourceVersion": str(number)}}


def test_a_write_contains_the_resource_version_and_no_changes() -> None:
    api = scripted(page("a"), version(2))
    counts = subject.rewrite_objects(api, KIND)
    assert (counts.seen, counts.rewritten, counts.current) == (1, 1, 0)
    path = "/api/v1/namespaces/x/secrets/a"
    assert sent(api)[1:] == [("PATCH", path, {"metadata": {"resourceVersion": "1"}})]


def test_a_conflict_is_read_again() -> None:
    api = scripted(page("a"), (409, {}), version(5), version(6))
    assert subject.rewrite_objects(api, KIND).rewritten == 1
    assert sent(api)[-1][2] == {"metadata": {"resourceVersion": "5"}}


def test_objects_that_others_delete_are_counted() -> None:
    api = scripted(page("a", "b"), (404, {}), (409, {}), (404, {}))
    assert subject.rewrite_objects(api, KIND).gone == 2


def test_an_object_that_keeps_changing_ends_the_run() -> None:
    api = scripted(page("a"), *([(409, {}), version(5)] * subject.MAX_ATTEMPTS))
    with pytest.raises(ApiError, match="too often"):
        subject.rewrite_objects(api, KIND)


def test_any_other_error_ends_the_run() -> None:
    with pytest.raises(ApiError):
        subject.rewrite_objects(scripted(page("a"), (500, {})), KIND)


def test_an_expired_list_is_started_again() -> None:
    api = scripted(page("a", onward="next"), version(1), (410, {}), page("a", "b"), version(1), version(2))
    counts = subject.rewrite_objects(api, KIND)
    assert (counts.rewritten, counts.current) == (1, 2)
    lists = [path for method, path, _body in sent(api) if method == "GET"]
    assert lists == ["/api/v1/secrets", "/api/v1/secrets?next", "/api/v1/secrets"]


def test_an_expired_list_goes_on_where_it_was() -> None:
    """Otherwise, listing a very large cluster would restart forever."""
    expired = (410, {"kind": "Status", "metadata": {"continue": "fresh"}})
    api = scripted(page("a", onward="old"), version(2), expired, page("b", onward="more"), version(2), page())
    assert subject.rewrite_objects(api, KIND).seen == 2
    lists = [path.partition("?")[2] for method, path, _body in sent(api) if method == "GET"]
    assert lists == ["", "old", "fresh", "more"]


def test_the_check_tries_every_update_and_only_counts() -> None:
    api = scripted(page("a", "b"), version(2), version(2))
    assert subject.check_rewrite(api, KIND) == subject.RewriteCounts(seen=2)
    assert [method for method, _path, _body in sent(api)] == ["GET", "PATCH", "PATCH"]


@pytest.mark.parametrize(
    ("value", "key"),
    [
        (b"k8s:enc:secretbox:v1:key1:\x00\xff:more:", "secretbox:key1"),
        (b"k8s:enc:secretbox:v1:key10:x", "secretbox:key10"),
        (b"k8s:enc:aescbc:v1:old:x", "aescbc:old"),
        (b"k8s:enc:kms:v2:vault:x", "kms:vault"),
        (b"k8s:enc:secretbox", "secretbox:?"),
        (b"k8s\x00\n\x0c", ""),
        (b"", ""),
        (b"not k8s:enc:secretbox:v1:key1:", ""),
    ],
)
def test_the_key_of_a_value(value: bytes, key: str) -> None:
    assert encryption_stored.key_of_value(value) == key
