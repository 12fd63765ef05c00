# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The ingress drill: its target, its safety checks, its test application and its figures."""

from __future__ import annotations

import itertools
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.http_client import unverified_context
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills import ingress_workload, report
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.catalog import DRILLS
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.channel import ApiAccess, Channel, Credentials
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.checks import DrillFacts
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.expected import FailoverSettings
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.ingress import (
    DEFAULT_CLASS,
    IngressFacts,
    choose_class,
    choose_service,
    refuse_host_ports,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.plan import DrillPlan, DrillRequest, plan_drill
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.recording import (
    Recording,
    ingress_requests,
    parse_health,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, RefusedError, UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.service_addresses import BalancedService
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.pages.drill_report import report_page
from tests.unit.doubles.api import FakeApi, reply
from tests.unit.plugins.module_utils.drills.test_drill_plan import HOSTS, WELL, members, plane
from tests.unit.plugins.module_utils.drills.test_drill_report import ABOUT, PLAN, result

INGRESS = IngressFacts("traefik", "traefik/traefik", ["http://192.0.2.80"], "w2", True, ["w1"])
SETTINGS = {**INGRESS.as_dict(), "image": "example.org/agnhost"}
CREDENTIALS = Credentials(unverified_context())


def plan(facts: DrillFacts = WELL, via: str = "localhost", **changed: Any) -> DrillPlan:
    request = DrillRequest(DRILLS["ingress"], "", 0, "prod", "prod", allowed=True)
    return plan_drill(request, HOSTS, replace(facts, ingress=replace(INGRESS, **changed)), FailoverSettings(), via)


def test_the_target_is_the_node_with_the_address() -> None:
    found = plan()
    assert (found.host, found.roles, found.refusals) == ("w2", ("holds the ingress address",), [])
    assert (found.expected.failure, found.expected.limit) == (10, 30)


@pytest.mark.parametrize(
    ("options", "words"),
    [
        ({"standby": []}, "no other node can take the address over"),
        ({"node": "w9"}, "is not in the inventory"),
        ({"via": "cp1"}, "a failover would go unnoticed"),
        ({"facts": replace(WELL, closed_gates=[{"addon": "rook-ceph", "found": "HEALTH_WARN", "hint": ""}])}, "WARN"),
        (
            {"node": "cp1", "facts": replace(WELL, etcd=members("cp1", "cp2"), control_planes=[plane("cp1")])},
            "without cp1 1 is left",
        ),
    ],
)
def test_it_is_refused(options: dict[str, Any], words: str) -> None:
    assert words in "; ".join(row.found for row in plan(**options).refusals if row.next_step)


def test_a_controller_on_host_ports_has_no_failover_to_measure() -> None:
    api = FakeApi()
    pod = {"containers": [{"ports": [{"containerPort": 80, "hostPort": 80}]}]}
    daemon_set = {"metadata": {"name": "traefik"}, "spec": {"template": {"spec": pod}}}
    api.on("GET */daemonsets*", reply(200, {"items": [daemon_set]}))
    with pytest.raises(RefusedError, match="no failover to measure"):
        refuse_host_ports(api, [], {"labels": {"app.kubernetes.io/name": "traefik"}})


def test_the_class_and_its_service_are_chosen_only_if_that_is_unambiguous() -> None:
    labels = {"app.kubernetes.io/name": "traefik"}
    default = {"name": "traefik", "labels": labels, "annotations": {DEFAULT_CLASS: "true"}}
    assert choose_class([{"metadata": {"name": "nginx"}}, {"metadata": default}]) == default
    with pytest.raises(RefusedError, match="no single default IngressClass"):
        choose_class([{"metadata": {"name": "nginx"}}, {"metadata": {"name": "other"}}])
    own = BalancedService("traefik", "traefik", ("192.0.2.80",), (80, 443), True, labels)
    shop, mail = replace(own, namespace="shop", labels={}), replace(own, namespace="mail", tcp_ports=(25,))
    assert choose_service([shop, mail, own], default, "") == own
    assert choose_service([shop, own], default, "shop/traefik") == shop
    for wanted in ("", "mail/traefik"):
        with pytest.raises(RefusedError, match="drill_service=NAMESPACE/NAME"):
            choose_service([shop, mail, own], {"name": "unlabelled"}, wanted)


def test_the_ingress_exposes_one_harmless_path_and_the_pods_have_no_shell() -> None:
    objects = [body for _path, body in ingress_workload.ingress_objects(SETTINGS, "x.invalid")]
    (rule,) = objects[-1]["spec"]["rules"]
    assert [(path["path"], path["pathType"]) for path in rule["http"]["paths"]] == [("/hostname", "Exact")]
    pods = [body["spec"]["template"]["spec"] for body in objects if body["kind"] == "Deployment"]
    assert [pod["containers"][0]["volumeMounts"][0]["mountPath"] for pod in pods] == ["/bin", "/bin"]


@contextmanager
def ingress(status: int, *bodies: str) -> Iterator[str]:
    """A server that answers the drill's host name with these bodies in turn."""
    answers = itertools.cycle(bodies)

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.send_response(status if self.headers["Host"].endswith(".invalid") else 404)
            self.end_headers()
            self.wfile.write(next(answers).encode())

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def start(monkeypatch: pytest.MonkeyPatch, seconds: float, *urls: str) -> str:
    monkeypatch.setattr(ingress_workload, "PAUSE", 0)
    monkeypatch.setattr(ingress_workload, "START_SECONDS", seconds)
    monkeypatch.setattr(ingress_workload.IngressWorkload, "_apply", lambda _self: "")
    access = ApiAccess("https://127.0.0.1:1", CREDENTIALS, CREDENTIALS)
    return ingress_workload.IngressWorkload(access, {**SETTINGS, "urls": urls}).start(threading.Event()).url


def test_a_port_that_redirects_is_not_measured(monkeypatch: pytest.MonkeyPatch) -> None:
    with ingress(308, "Moved") as redirect, ingress(200, "web-target-1", "web-other-1") as serving:
        assert start(monkeypatch, 60, redirect, serving) == serving


@pytest.mark.parametrize(("body", "words"), [("web-other-1", "web-target does not"), ("Welcome", "not from the app")])
def test_both_replicas_must_answer_first(monkeypatch: pytest.MonkeyPatch, body: str, words: str) -> None:
    with ingress(200, body) as url, pytest.raises(UnreachableError, match=words):
        start(monkeypatch, 0.3, url)


def test_credentials_for_the_api_are_never_sent_in_clear() -> None:
    with pytest.raises(InputError, match="not an https"):
        Channel("http://127.0.0.1:1", CREDENTIALS, 1, kept=False)


def test_a_short_gap_does_not_hide_requests_that_go_to_the_dead_pod() -> None:
    """The address moves after 5 s. From then on, every other request fails."""

    def probe(tick: int) -> dict[str, Any]:
        outcome = "ok" if tick < 10 or (tick >= 60 and tick % 2) else "failed"
        return {"kind": "ingress", "connection": "new", "start": tick / 10, "end": tick / 10, "outcome": outcome}

    probes = [probe(tick) for tick in range(200)]
    probes[-1]["end"] += 0.5
    figures = ingress_requests(Recording(0, 20, {"failure": 0.0}, probes, []))
    assert figures == {"failure": {"gap": 5.2, "sent": 200, "failed": 120, "failed_after_gap": 69, "slow": 1}}
    measured = result()
    measured = replace(
        measured, plan={**PLAN, "ingress": INGRESS.as_dict()}, measurement={**measured.measurement, "ingress": figures}
    )
    drill = report.document(measured, ABOUT, [], [])["drill"]
    assert (drill["verdict"], drill["next_step"]) == ("slower", report.INGRESS_STEP)
    for text in (report.report_text(drill, []), report_page(drill)):
        assert "200 sent, gap 5.2 s, 60.0% failed (34.5% after the gap), 0.5% slower than 0.4 s" in text


def test_the_node_has_not_recovered_until_its_pods_have() -> None:
    sample = {"at": 1.0, "servers": {}, "nodes": [], "restarting": {"w2": 3}}
    assert parse_health(sample).problems == {"w2": "has 3 unready pods"}
