"""The readers of all pods see every page, and do not keep the pods in memory."""

from __future__ import annotations

import tracemalloc
from collections.abc import Callable
from types import SimpleNamespace
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.conditions import Condition, unmet
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.observer import count_pending
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import ApiError
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.running import read_networks
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.calico_addresses import (
    ANNOTATION,
    check_calico_addresses,
)
from tests.unit.doubles.api import FakeApi, reply

PODS, COUNT, POD_BYTES = "/api/v1/pods", 300, 50_000


def cluster() -> FakeApi:
    annotations = {ANNOTATION: "10.244.0.2/32", "padding": "x" * POD_BYTES}
    pods = [
        {
            "metadata": {"namespace": "app", "name": f"p{number}", "annotations": annotations},
            "spec": {"nodeName": "w1"},
            "status": {"phase": "Pending", "podIP": "10.244.0.2"},
        }
        for number in range(COUNT)
    ]
    api = FakeApi().add(PODS, *pods).add("/api/v1/nodes", {"metadata": {"name": "w1"}})
    api.page_size = 10
    return api.on("GET */kube-system/pods", pods[:1]).on("GET */ipamblocks", [{"spec": {"cidr": "10.244.0.0/26"}}])


def calico(api: FakeApi) -> None:
    assert f"{COUNT} pods" in check_calico_addresses(api)[0].found


def migration(api: FakeApi) -> None:
    assert COUNT in read_networks(api, "10.245.0.0/16", nodes=True)["nodes"]["w1"].values()


def addon(api: FakeApi) -> None:
    last = "items[?metadata.name == 'p299']"
    assert unmet(api, [Condition("Unused", PODS, f"!({last})", f"{last}.metadata.name")])[0].found == "p299"


def drill(api: FakeApi) -> None:
    channel: Any = SimpleNamespace(
        send=lambda request: SimpleNamespace(ok=True, body=api.raw("GET", request.path).body)
    )
    assert count_pending(channel) == COUNT


@pytest.mark.parametrize("read", [calico, migration, addon, drill])
def test_only_a_few_pages_are_in_memory(read: Callable[[FakeApi], None]) -> None:
    api = cluster()
    tracemalloc.start()
    try:
        read(api)
        assert tracemalloc.get_traced_memory()[1] < COUNT * POD_BYTES / 3
    finally:
        tracemalloc.stop()


def test_any_other_condition_sees_the_whole_list() -> None:
    assert not unmet(cluster(), [Condition("All exist", PODS, f"length(items) == `{COUNT}`")])


def test_an_expired_list_continues_if_the_server_offers_that() -> None:
    api = cluster().on(f"GET {PODS}", None, reply(410, {"metadata": {"continue": "010"}}), None)
    assert sum(1 for _pod in api.pages(PODS)) == COUNT
    with pytest.raises(ApiError, match="410"):
        list(api.on(f"GET {PODS}", None, reply(410)).pages(PODS))


def test_the_double_rejects_an_unpaged_list() -> None:
    with pytest.raises(AssertionError, match="at once"):
        FakeApi().list(PODS)
