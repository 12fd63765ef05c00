"""The etcd members in an API server's configuration."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.api_server import (
    configured_etcd,
    etcd_servers,
    own_url,
    uses_configured_etcd,
    wait_for_new_etcd,
)

ONE, TWO = "https://10.0.0.61:2379", "https://10.0.0.62:2379"
DOCUMENTS: list[dict[str, Any]] = [
    {"kind": "InitConfiguration", "localAPIEndpoint": {"advertiseAddress": "10.0.0.21", "bindPort": 6443}},
    {"kind": "ClusterConfiguration", "etcd": {"external": {"endpoints": [ONE, TWO]}}},
]


class RestartingApiServer:
    """The API server picks up the new arguments after a few polls and becomes ready a few polls later."""

    def __init__(self, manifest: str | None, changes: int = 0, ready: int = 0) -> None:
        self.manifest, self.changes, self.ready = manifest, changes, ready
        self.looks = 0

    def exists(self, _path: str) -> bool:
        return self.manifest is not None

    def read(self, _path: str) -> str:
        return self.manifest or ""

    def api_arguments(self) -> str:
        self.looks += 1
        servers = f"{ONE},{TWO}" if self.looks > self.changes else ONE
        return f"kube-apiserver\0--etcd-servers={servers}\0--v=2"

    def api_ready(self, url: str) -> bool:
        assert url == "https://10.0.0.21:6443"
        return self.looks > self.ready


@pytest.mark.parametrize(
    ("text", "found"),
    [
        (f"    - --etcd-servers={ONE},{TWO}\n    - --x", [ONE, TWO]),
        (f'spec:\n  containers:\n  - args: ["--etcd-servers", "{ONE}"]', [ONE]),
        ("", []),
        ("--etcd-cafile=/x", []),
    ],
)
def test_etcd_members_in_a_manifest(text: str, found: list[str]) -> None:
    assert etcd_servers(text) == found


def test_etcd_members_in_the_documents() -> None:
    assert configured_etcd(DOCUMENTS) == {ONE, TWO}
    assert configured_etcd([{"kind": "ClusterConfiguration", "etcd": {"local": {}}}]) == set()
    assert own_url(DOCUMENTS) == "https://10.0.0.21:6443"


@pytest.mark.parametrize(
    ("manifest", "told"),
    [(f"- --etcd-servers={TWO},{ONE}", True), (f"- --etcd-servers={ONE}", False), (None, False)],
)
def test_order_of_members_does_not_matter(manifest: str | None, told: bool) -> None:
    assert uses_configured_etcd(RestartingApiServer(manifest), DOCUMENTS) is told


def test_waits_for_the_new_api_server() -> None:
    host = RestartingApiServer(None, changes=3, ready=0)
    wait_for_new_etcd(host, DOCUMENTS, 10, clock=lambda: 0.0, sleep=lambda _seconds: None)
    assert host.looks == 4


def test_api_server_that_does_not_start_is_reported() -> None:
    clock = iter(range(100))
    with pytest.raises(CommandError) as caught:
        wait_for_new_etcd(
            RestartingApiServer(None, changes=50),
            DOCUMENTS,
            5,
            clock=lambda: float(next(clock)),
            sleep=lambda _seconds: None,
        )
    assert f"it is running with {ONE}" in str(caught.value.result())
