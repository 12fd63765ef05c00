# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The prober's requests and connections."""

from __future__ import annotations

import ssl
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.drills import probe_report, prober
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.channel import (
    ApiAccess,
    Credentials,
    ProbeRequest,
    ProbeResponse,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.probe_files import PROBES, load_lines
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.workload import has_served


class FakeChannel:
    """An API server that has the prober's objects and responds immediately."""

    def __init__(self, *_place: Any, **_kept: Any) -> None:
        """Connect on the first request, like a real client."""

    def send(self, request: ProbeRequest) -> ProbeResponse:
        if request.method == "POST":
            return ProbeResponse(0.0, 0.0, 201, _stored(request.body or b""), "", True)
        return ProbeResponse(1.0, 2.0, 200, b"{}", "", True)

    def certificate(self) -> bytes:
        """Each connection reaches another server."""
        return str(id(self)).encode()


def _stored(body: bytes) -> bytes:
    return body.replace(b'"metadata": {', b'"metadata": {"resourceVersion": "7", ')


@pytest.mark.parametrize("kinds", [("read",), ("read", "write"), prober.KINDS])
def test_it_asks_for_what_it_was_told_on_new_and_on_kept_connections(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, kinds: tuple[str, ...]
) -> None:
    monkeypatch.setattr(prober, "Channel", FakeChannel)
    monkeypatch.setattr(prober, "PATIENCE", 0.1)
    credentials = Credentials(ssl.create_default_context())
    access = ApiAccess("https://192.0.2.1:6443", credentials, credentials)
    prober.Prober(prober.ProbePlan(access, tmp_path, seconds=0.1, rate=20.0, kinds=kinds)).run()
    asked = {(probe["kind"], probe["connection"]) for probe in load_lines(tmp_path / PROBES)}
    assert asked == {(kind, connection) for kind in kinds for connection in (prober.NEW, prober.KEPT)}


def test_patient_clients_are_reported_separately(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(prober, "Channel", FakeChannel)
    monkeypatch.setattr(prober, "PATIENCE", 0.1)
    credentials = Credentials(ssl.create_default_context())
    access = ApiAccess("https://192.0.2.1:6443", credentials, credentials)
    prober.Prober(prober.ProbePlan(access, tmp_path, seconds=0.1, kinds=("read",), patient_servers=2)).run()
    found = probe_report.report(tmp_path)
    assert list(found["probes"]) == ["read/kept", "read/new"]
    assert list(found["patient_probes"]) == ["read/patient-1", "read/patient-2", "write/patient-1", "write/patient-2"]


@pytest.mark.parametrize(
    ("status", "body", "served"),
    [
        (200, b'{"responses": ["web-1"]}', True),
        (200, b'{"errors": ["i/o timeout"]}', False),
        (503, b'{"kind": "Status"}', False),
        (200, b"no JSON", False),
    ],
)
def test_a_workload_has_served_when_its_pods_reached_each_other(status: int, body: bytes, served: bool) -> None:
    assert has_served(ProbeResponse(0.0, 0.1, status, body, "", sent=True)) is served
