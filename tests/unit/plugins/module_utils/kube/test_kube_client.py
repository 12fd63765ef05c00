# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The API client without a network: endpoint selection, retries and error messages."""

from __future__ import annotations

from datetime import datetime, timezone
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import ApiError, UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import api_for
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.https import Response, SendError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.kubeconfig import KubeConfig
from tests.unit.doubles.api import FakeApi, Handler, reply

VIP, CP1, CP2 = "https://192.0.2.100:6443", "https://192.0.2.11:6443", "https://192.0.2.12:6443"
URLS = {"vip": VIP, "cp1": CP1, "cp2": CP2}


def says(status: int = 200, body: Any = None, **headers: str) -> Response:
    return reply(status, body or {"kind": "Status"}, **headers)


def fails(reason: str = "connection refused", certificate: bool = False) -> SendError:
    return SendError(reason, certificate)


def scripted(*, timeout: float = 30, dry_run: bool = False, **scripts: list[Handler]) -> FakeApi:
    """A client for endpoints with scripted responses, of which the last repeats."""
    api = FakeApi(endpoints=[URLS[name] for name in scripts], timeout=timeout, dry_run=dry_run)
    for name, handlers in scripts.items():
        api.on("*", *handlers, endpoint=URLS[name])
    return api


def asked(api: FakeApi) -> list[str]:
    names = {url: name for name, url in URLS.items()}
    return [names[request.endpoint] for request in api.requests]


def test_endpoints_in_order_and_then_the_one_that_answered() -> None:
    api = scripted(vip=[fails()], cp1=[fails("no answer in time")], cp2=[says(body={"a": 1})])
    assert api.get("/version") == {"a": 1}
    assert asked(api) == ["vip", "cp1", "cp2"]
    api.get("/version")
    assert asked(api)[3:] == ["cp2"]
    assert (api.endpoint, api.clock.time) == (CP2, 0)


def test_when_the_one_that_answered_dies_the_others_are_asked_again() -> None:
    api = scripted(vip=[fails(), says()], cp1=[says(), fails()])
    api.get("/a")
    api.get("/b")
    assert asked(api) == ["vip", "cp1", "cp1", "vip"]


@pytest.mark.parametrize("status", [400, 403, 404, 409, 422])
def test_an_http_error_is_final_for_the_first_that_answers(status: int) -> None:
    api = scripted(vip=[says(status, {"message": "because"})], cp1=[says()])
    with pytest.raises(ApiError) as caught:
        api.get("/x")
    assert (caught.value.status, caught.value.found, caught.value.where) == (status, "because", VIP)
    assert asked(api) == ["vip"]


def test_one_server_that_rejects_the_credentials_is_passed_over() -> None:
    api = scripted(vip=[says(401)], cp1=[says(body={"first": True}), says()])
    assert api.get("/x") == {"first": True}
    api.get("/x")
    assert asked(api) == ["vip", "cp1", "cp1"]


def test_credentials_that_every_server_rejects_fail_at_once() -> None:
    api = scripted(vip=[says(401)], cp1=[says(401)])
    with pytest.raises(ApiError) as caught:
        api.get("/x")
    assert (caught.value.status, caught.value.where, api.clock.time) == (401, VIP, 0)


def test_a_rejection_waits_for_a_server_that_is_starting() -> None:
    api = scripted(vip=[says(401), says(401)], cp1=[says(503), says(body={"ready": True})])
    assert api.get("/x") == {"ready": True}


@pytest.mark.parametrize("status", [429, 500, 502, 503, 504])
def test_a_server_that_is_just_starting_is_asked_again(status: int) -> None:
    api = scripted(vip=[says(status), says(status), says(body={"ready": True})])
    assert api.get("/x") == {"ready": True}
    assert 0 < api.clock.time < 1


def test_one_that_is_starting_is_passed_over_for_one_that_is_ready() -> None:
    api = scripted(vip=[says(503)], cp1=[says(body={"ready": True})])
    assert api.get("/x") == {"ready": True}
    assert api.clock.time == 0


@pytest.mark.parametrize("act", [says(503, {"message": "not yet"}), fails()])
def test_retries_end_with_the_timeout(act: Handler) -> None:
    api = scripted(vip=[act], timeout=10)
    with pytest.raises((ApiError, UnreachableError)):
        api.get("/x")
    assert 7 < api.clock.time <= 10
    # The backoff grows to 2 s and stays there.
    assert 5 < len(asked(api)) < 12


def test_a_timeout_of_zero_asks_every_endpoint_once() -> None:
    api = scripted(vip=[fails("one")], cp1=[fails("two")], timeout=0)
    with pytest.raises(UnreachableError) as caught:
        api.get("/x")
    assert asked(api) == ["vip", "cp1"]
    assert caught.value.found == f"{VIP}: one; {CP1}: two"
    assert caught.value.where == f"{VIP}, {CP1}"


def test_only_wrong_certificates_end_it_at_once() -> None:
    api = scripted(vip=[fails("foreign", certificate=True)], cp1=[fails("foreign", certificate=True)])
    with pytest.raises(UnreachableError, match="another cluster"):
        api.get("/x")
    assert (api.clock.time, asked(api)) == (0, ["vip", "cp1"])


def test_a_wrong_certificate_beside_a_dead_server_is_retried() -> None:
    api = scripted(vip=[fails("foreign", certificate=True)], cp1=[fails(), says(body={"a": 1})])
    assert api.get("/x") == {"a": 1}


def test_without_retry_the_first_answer_counts() -> None:
    api = scripted(vip=[says(429)])
    assert api.raw("POST", "/eviction", {}, retry=False).status == 429
    assert asked(api) == ["vip"]


@pytest.mark.parametrize("dry_run", [True, False])
def test_a_dry_run_is_told_to_the_server_with_every_change(dry_run: bool) -> None:
    api = scripted(vip=[says(body={"metadata": {}})], dry_run=dry_run)
    api.get("/x")
    api.create("/x", {"metadata": {"name": "a"}})
    api.patch("/x/a", {})
    api.delete("/x/a", uid="1")
    read, create, patch, delete = api.requests
    assert "dryRun" not in read.target
    assert ("dryRun=All" in create.target, "dryRun=All" in patch.target) == (dry_run, dry_run)
    # The API server ignores the query string of a DELETE request that has a body.
    assert delete.body.get("dryRun") == (["All"] if dry_run else None)
    assert delete.body["preconditions"] == {"uid": "1"}


def test_a_base_path_stands_before_every_path() -> None:
    api = FakeApi(endpoints=[VIP + "/k8s/c-1/"]).on("*", says())
    api.get("/version")
    assert api.requests[0].target == "/k8s/c-1/version"


@pytest.mark.parametrize(("there", "ours"), [({"a": "1", "more": "x"}, True), ({"a": "2"}, False), (None, False)])
def test_a_creation_recognises_its_own_object(there: dict[str, str] | None, ours: bool) -> None:
    found = says(200, {"data": there, "metadata": {"name": "n", "uid": "7"}}) if there else says(404)
    api = scripted(vip=[says(409), found])
    body = {"data": {"a": "1"}, "metadata": {"name": "n"}}
    if ours:
        assert api.create("/x", body)["metadata"]["uid"] == "7"
    else:
        with pytest.raises(ApiError, match="409"):
            api.create("/x", body)


def test_deleting_what_is_gone_is_no_error() -> None:
    assert scripted(vip=[says(404)]).delete("/x/a") is False
    assert scripted(vip=[says(200)]).delete("/x/a") is True


def test_the_servers_clock() -> None:
    api = scripted(vip=[says(date="Sat, 31 Jan 2026 12:00:00 GMT")])
    assert api.now() == datetime(2026, 1, 31, 12, tzinfo=timezone.utc)
    assert scripted(vip=[says(date="soon")]).now().tzinfo is timezone.utc


@pytest.mark.parametrize("body", [b"", b"<html>not an API server</html>", b"[1]"])
def test_an_answer_that_is_no_object_is_an_error(body: bytes) -> None:
    api = scripted(vip=[lambda _request: Response(200, "OK", body)])
    with pytest.raises(ApiError, match="answered 200 OK to GET /x"):
        api.get("/x")


def test_a_token_travels_in_the_header_and_is_never_shown() -> None:
    api = scripted(cp1=[says()])
    config = KubeConfig("x", CP1, token="very-secret")
    api_for(config, [], api, timeout=0, dry_run=False).get("/x")
    assert api.requests[0].headers["Authorization"] == "Bearer very-secret"
    assert "very-secret" not in repr(api.requests[0].raw)
