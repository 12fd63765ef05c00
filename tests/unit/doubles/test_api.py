# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""FakeApi and FakeClock behave as the tests that use them assume."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import polling
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import ApiError, UnreachableError
from tests.unit.doubles.api import FakeApi, reply
from tests.unit.doubles.clock import FakeClock

PODS = "/api/v1/namespaces/shop/pods"
WEB = {"metadata": {"name": "web", "uid": "1", "labels": {"app": "web"}}, "spec": {"nodeName": "w1"}}
DB = {"metadata": {"name": "db"}, "spec": {"nodeName": "w2"}}


def test_lists_honor_namespaces_selectors_and_pages() -> None:
    api = FakeApi().add(PODS, WEB).add("/api/v1/namespaces/data/pods", DB)
    api.page_size = 1
    assert (api.list(PODS), list(api.pages("/api/v1/pods")), api.list("/api/v1/nodes")) == ([WEB], [WEB, DB], [])
    assert len(api.sent("GET /api/v1/pods")) == 2
    for query in ({"labelSelector": "app"}, {"labelSelector": "app=web"}, {"fieldSelector": "spec.nodeName!=w2"}):
        assert list(api.pages("/api/v1/pods", query)) == [WEB]
    with pytest.raises(AssertionError, match="does not understand"):
        api.list(PODS, {"labelSelector": "app in (web)"})


def test_writes_honor_preconditions_and_dry_runs() -> None:
    api, path = FakeApi(), f"{PODS}/web"
    api.create(PODS, WEB)
    change = {"metadata": {"resourceVersion": "1", "labels": {"app": None}}}
    patched = api.patch(path, change)
    assert (patched["metadata"]["labels"], patched["metadata"]["resourceVersion"]) == ({}, "2")
    for stale in (lambda: api.patch(path, change), lambda: api.delete(path, "2"), lambda: api.create(PODS, WEB)):
        with pytest.raises(ApiError, match="409"):
            stale()
    api.dry_run = True
    api.create(PODS, DB)
    api.patch(path, {"spec": None})
    api.delete(path)
    assert api.objects == {path: patched}


def test_a_script_answers_in_turn_and_can_pass_a_request_on() -> None:
    api = FakeApi(timeout=10).add(PODS, WEB).on("GET */web", reply(503), reply(503), None).read_only()
    assert (api.get(f"{PODS}/web"), len(api.clock.slept)) == (WEB, 2)
    with pytest.raises(AssertionError, match="is not a read"):
        api.delete(f"{PODS}/web")
    api.down = True
    with pytest.raises(UnreachableError):
        api.list(PODS)


def test_an_event_ends_a_wait_without_real_time() -> None:
    clock, problems = FakeClock(), ["not ready"]
    clock.after(599.5, problems.clear)
    assert (polling.wait(lambda: problems, 3600, clock=clock), clock.time) == ([], 600)
