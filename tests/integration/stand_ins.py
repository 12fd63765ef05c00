# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stand-ins for the API objects of add-ons. The tests play the role of their controllers."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.polling import Clock
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi
from lab.shell import wait_for

DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"


@contextmanager
def custom_kind(api: KubeApi, api_version: str, kind: str, plural: str) -> Iterator[None]:
    """A namespaced kind without a schema, whose status is written along with the object."""
    group, version = api_version.split("/")
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    spec = {
        "group": group,
        "scope": "Namespaced",
        "names": {"kind": kind, "plural": plural},
        "versions": [{"name": version, "served": True, "storage": True, "schema": schema}],
    }
    name = f"{plural}.{group}"
    api.create(DEFINITIONS, {"metadata": {"name": name}, "spec": spec})
    try:
        wait_for(kind, lambda: api.raw("GET", f"/apis/{api_version}/{plural}").status == 200, 120, 0.1)
        yield
    finally:
        api.delete(f"{DEFINITIONS}/{name}")
        wait_for(f"the deletion of {kind}", lambda: api.find(f"{DEFINITIONS}/{name}") is None, 120, 0.1)


def create(api: KubeApi, cleanup: ExitStack, path: str, body: dict[str, Any]) -> str:
    """Create an object that is deleted with `cleanup`, and return its path."""
    created = f"{path}/{api.create(path, body)['metadata']['name']}"
    cleanup.callback(api.delete, created)
    return created


def set_ready(api: KubeApi, node: str, *, ready: bool = True) -> None:
    api.patch(f"/api/v1/nodes/{node}/status", {"status": {"conditions": [{"type": "Ready", "status": str(ready)}]}})


class SteppedClock:
    """A clock that only advances in `sleep`, which also gives a stand-in controller its turn."""

    def __init__(self) -> None:
        self.time = 0.0
        self.controller: Any = lambda: None

    def sleep(self, seconds: float) -> None:
        self.time += seconds
        self.controller()

    @property
    def clock(self) -> Clock:
        return Clock(lambda: self.time, self.sleep)
