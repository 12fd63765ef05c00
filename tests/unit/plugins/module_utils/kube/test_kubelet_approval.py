# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbooks store the nodes' names, and the renewal timer approves only requests that match them."""

from __future__ import annotations

import base64
import json
from dataclasses import dataclass, field, replace
from typing import Any
from urllib.parse import urlsplit

import pytest
from cryptography import x509
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates import timer_kubelets
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.running_settings import (
    ControlPlaneSettings,
    DesiredSettings,
    RunningSettings,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import polling
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import ApiError, UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import csr_parser, kubelet_approval, kubelet_csr
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.csr_reader import read_stored_request
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.https import Request, Response
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.node_checks import (
    KUBELET_CA,
    check_kubelet_verification,
)
from ansible_collections.quorum.kubeadm.plugins.modules import kubelet_serving_csr
from tests.csr_maker import ADDRESSES, LONGER, NODE, OTHER, CsrCase, forged, honest

GENUINE, FOREIGN = CsrCase("genuine"), CsrCase("foreign", names=(x509.DNSName(OTHER),))
NO_CERTIFICATE = "error trying to reach service: remote error: tls: internal error"
RESOURCES = {"resources": [{"name": "configmaps", "kind": "ConfigMap", "namespaced": True, "verbs": ["patch"]}]}


@dataclass
class FakeCluster:
    uids: dict[str, str] = field(default_factory=lambda: {name: f"uid-{name}" for name in (NODE, OTHER, LONGER)})
    requests: dict[str, dict[str, Any]] = field(default_factory=dict)
    config_map: dict[str, Any] | None = None
    # The API server's error for each probe of a kubelet. After the last one, the kubelet responds.
    probe_errors: list[str] = field(default_factory=list)

    def send(self, _endpoint: str, request: Request) -> Response:
        status, body = self._answer(urlsplit(request.target).path, json.loads(request.body or "null"))
        return Response(status=status, reason="", headers={}, body=json.dumps(body).encode())

    def _answer(self, path: str, sent: Any) -> tuple[int, Any]:
        if path == kubelet_approval.CONFIG_MAP:
            self.config_map = sent or self.config_map
            return 200 if self.config_map else 404, self.config_map
        if path.endswith("/proxy/healthz"):
            return (503, self.probe_errors.pop(0)) if self.probe_errors else (200, "ok")
        if path.endswith("/approval"):
            self.requests[path.split("/")[-2]]["status"] = sent["status"]
            return 200, {}
        return 200, {
            "/api/v1": RESOURCES,
            "/api/v1/nodes": {"items": [{"metadata": {"name": name, "uid": uid}} for name, uid in self.uids.items()]},
            kubelet_csr.PATH: {"items": list(self.requests.values())},
        }[path]

    def api(self) -> KubeApi:
        return KubeApi(self, ["https://192.0.2.10:6443"], timeout=0)

    def ask(self, name: str, case: CsrCase) -> None:
        self.requests[name] = case.seen(name)

    def approved(self) -> set[str]:
        return {name for name, request in self.requests.items() if not kubelet_csr.is_pending(request)}

    def module(self, **given: Any) -> dict[str, Any]:
        params = {"nodes": ADDRESSES, "others": "pending", "expect": [], "wait_seconds": 0, "store_names": True}
        return kubelet_serving_csr.coordinate(
            params | given, lambda step: kubelet_serving_csr.run_step(self.api(), step), check_mode=False
        )

    def timer(self) -> timer_kubelets.ApprovalReport:
        return timer_kubelets.approve_kubelets(self.api)


@pytest.fixture
def cluster() -> FakeCluster:
    """A cluster on which site has run."""
    cluster = FakeCluster()
    assert cluster.module()["changed"]
    return cluster


def test_the_names_change_only_with_the_inventory_or_the_nodes(cluster: FakeCluster) -> None:
    assert not cluster.module(nodes=dict(reversed(ADDRESSES.items())))["changed"]
    assert cluster.module(nodes={**ADDRESSES, NODE: ["192.0.2.99"]})["changed"]
    cluster.ask("old-address", GENUINE)
    assert cluster.timer().failed
    assert cluster.approved() == set()


def test_the_timer_approves_the_genuine_requests_among_all_the_forged_ones(cluster: FakeCluster) -> None:
    genuine = {f"genuine-{number}": case for number, case in enumerate(honest())}
    for name, case in (genuine | {f"forged-{number}": case for number, case in enumerate(forged())}).items():
        cluster.ask(name, case)
    report = cluster.timer()
    assert cluster.approved() == set(genuine)
    assert report.failed
    assert all(line.isprintable() for line in report.lines)


def test_repeated_requests_are_all_approved_and_the_next_night_is_silent(cluster: FakeCluster) -> None:
    cluster.ask("abandoned", GENUINE)
    cluster.ask("awaited", GENUINE)
    assert cluster.timer() == timer_kubelets.ApprovalReport((f"Approved the kubelet serving certificates of {NODE}",))
    assert cluster.approved() == {"abandoned", "awaited"}
    assert cluster.timer() == timer_kubelets.ApprovalReport()


@pytest.mark.parametrize("registers_again", [False, True])
def test_a_removed_machine_gets_no_certificate(cluster: FakeCluster, registers_again: bool) -> None:
    del cluster.uids[NODE]
    cluster.uids |= {NODE: "another"} if registers_again else {}
    cluster.ask("removed", GENUINE)
    assert cluster.timer().failed == registers_again
    assert cluster.approved() == set()


@pytest.mark.parametrize(
    ("config_map", "failed"), [(None, False), ({"data": {}}, True), ({"data": {"nodes.json": "[1]"}}, True)]
)
def test_nothing_is_approved_without_stored_names(config_map: dict[str, Any] | None, failed: bool) -> None:
    cluster = FakeCluster(config_map=config_map)
    cluster.ask("genuine", GENUINE)
    report = cluster.timer()
    assert (report.failed, cluster.approved()) == (failed, set())
    assert "approve_serving_certificates" in report.lines[0]


@pytest.mark.parametrize(
    ("error", "failed"),
    [(UnreachableError("down"), False), (ApiError("busy", status=503), False), (ApiError("denied", status=403), True)],
)
def test_an_api_that_is_down_only_postpones_the_approval(error: Exception, failed: bool) -> None:
    def connect() -> KubeApi:
        raise error

    assert timer_kubelets.approve_kubelets(connect).failed == failed


def test_the_timer_follows_the_kubelets_configuration() -> None:
    assert timer_kubelets.requests_certificates("rotateCertificates: true\nserverTLSBootstrap:  true # note\nx: 1\n")
    assert not any(map(timer_kubelets.requests_certificates, (None, "", "serverTLSBootstrap: false\n")))


def test_the_certificate_of_a_replaced_machine_does_not_end_the_wait(
    cluster: FakeCluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    def attempts(*_arguments: float) -> Any:
        yield
        cluster.ask("new-machine", GENUINE)
        yield from range(5)

    monkeypatch.setattr(polling, "attempts", attempts)
    cluster.requests["old-machine"] = {**GENUINE.seen("old-machine"), "status": {"certificate": "x"}}
    cluster.probe_errors = [NO_CERTIFICATE] * 2
    result = cluster.module(expect=[NODE])
    assert (result["approved"], result["missing"], cluster.probe_errors) == ([NODE], [], [])


def test_a_kubelet_that_serves_needs_no_request(cluster: FakeCluster) -> None:
    assert cluster.module(expect=[NODE])["missing"] == []


def test_an_approved_kubelet_behind_a_firewall_is_left_to_verify(cluster: FakeCluster) -> None:
    cluster.ask("genuine", GENUINE)
    cluster.probe_errors = ["dial tcp: i/o timeout"] * 2
    assert cluster.module(expect=[NODE], wait_seconds=60)["missing"] == []
    assert len(cluster.probe_errors) == 1


@pytest.mark.parametrize(("asks", "words"), [(True, "kube_node_serving_names"), (False, "journalctl -u kubelet")])
def test_a_missing_certificate_is_explained(cluster: FakeCluster, asks: bool, words: str) -> None:
    cluster.requests = {"foreign": FOREIGN.seen("foreign")} if asks else {}
    cluster.probe_errors = [NO_CERTIFICATE] * 5
    result = cluster.module(expect=[NODE])
    assert result["missing"] == [NODE]
    assert words in result["msg"]


def encoded(pem: bytes) -> str:
    return base64.b64encode(pem).decode()


@pytest.mark.parametrize("case", list(honest()), ids=lambda case: case.label)
def test_hosts_read_a_request_as_the_cryptography_package_does(case: CsrCase) -> None:
    request = encoded(case.pem())
    assert read_stored_request(request) == csr_parser.parse_request(request) is not None


DER = base64.b64decode(b"".join(GENUINE.pem().splitlines()[1:-1]))


@given(st.integers(0, len(DER)), st.binary(max_size=3), st.integers(0, 3))
def test_a_damaged_request_is_unreadable_or_has_the_names_that_the_package_sees(at: int, new: bytes, cut: int) -> None:
    body = base64.b64encode(DER[:at] + new + DER[at + cut :])
    request = encoded(b"-----BEGIN CERTIFICATE REQUEST-----\n" + body + b"\n-----END CERTIFICATE REQUEST-----\n")
    own = read_stored_request(request)
    try:
        reference = csr_parser.parse_request(request) if own else None
    except Exception:  # the package has its own errors for what the API server would not store
        return
    if own and reference:
        assert (own.dns_names, own.addresses) == (reference.dns_names, reference.addresses)


@pytest.mark.parametrize(
    ("flag", "has_certificates", "warns"), [("ca.crt", False, True), ("", False, False), ("ca.crt", True, False)]
)
def test_the_plan_warns_if_the_api_servers_verify_first(flag: str, has_certificates: bool, warns: bool) -> None:
    desired = DesiredSettings(kubelet={"serverTLSBootstrap": True})
    desired = replace(desired, cluster={"apiServer": {"extraArgs": [{"name": KUBELET_CA, "value": flag}]}})
    running = RunningSettings(kubelet={"serverTLSBootstrap": has_certificates})
    assert bool(list(check_kubelet_verification(ControlPlaneSettings(running, desired)))) == warns
