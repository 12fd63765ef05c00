# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A client that relays through kube_request behaves like one that reaches the API server itself."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import ApiError, KubeadmError, UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.kubeconfig import load
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.relay import NO_ENDPOINT, RelayTransport
from tests.integration.support import run_module

SECRET = {
    "apiVersion": "v1",
    "kind": "Secret",
    "metadata": {"name": "relayed", "namespace": "default"},
    "stringData": {"text": "Grüße {{ not a template }}"},
}
PATH = "/api/v1/namespaces/default/secrets/relayed"
CLOSED = "https://127.0.0.1:1"


def relayed(kubeconfig: Path, *endpoints: str, dry_run: bool = False) -> KubeApi:
    transport = RelayTransport(lambda arguments: run_module("kube_request", arguments), str(kubeconfig))
    return KubeApi(transport, endpoints or [NO_ENDPOINT], timeout=0, dry_run=dry_run)


def test_an_object_is_applied_read_and_deleted(kubeconfig: Path) -> None:
    api = relayed(kubeconfig)
    assert relayed(kubeconfig, dry_run=True).apply(SECRET)["data"]
    assert api.find(PATH) is None
    assert api.apply(SECRET)["data"] == api.get(PATH)["data"] == {"text": "R3LDvMOfZSB7eyBub3QgYSB0ZW1wbGF0ZSB9fQ=="}
    assert api.delete(PATH)
    with pytest.raises(ApiError, match="404"):
        api.get(PATH)


def test_the_next_endpoint_is_tried(kubeconfig: Path) -> None:
    assert relayed(kubeconfig, CLOSED, load(str(kubeconfig)).server).get("/version")["major"] == "1"
    with pytest.raises(UnreachableError, match=CLOSED):
        relayed(kubeconfig, CLOSED).get("/version")


def test_an_error_on_the_relaying_host_keeps_its_parts(tmp_path: Path) -> None:
    with pytest.raises(KubeadmError) as raised:
        relayed(tmp_path / "missing").get("/version")
    assert raised.value.where == str(tmp_path / "missing")
    assert raised.value.next_step
