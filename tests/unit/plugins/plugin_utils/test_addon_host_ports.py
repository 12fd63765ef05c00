# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Traefik on host ports: its objects, its requirement, what preflight refuses, and which nodes its proof asks."""

from __future__ import annotations

import json
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.proof_spec import HttpProof
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify import proof_network
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.proof_sandbox import Sandbox
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.proof_steps import Obstacle
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.web_request import WebRequest, WebResponse
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import catalog, plan_inputs
from tests.unit.addon_world import Object, by_kind, container, render, thing, variables
from tests.unit.doubles.api import FakeApi
from tests.unit.plugins.module_utils.preflight.test_preflight_addons import found, no_api
from tests.unit.preflight_world import PLANES, World, blank

ON_HOSTS = {"name": "traefik", "settings": {"host_ports": True}}
CLOUD = {"name": "cloud", "provides": ["load-balancer"], "objects": []}
LEVEL = "pod-security.kubernetes.io/enforce"


@pytest.mark.parametrize(
    ("entries", "expected"),
    [
        ([CLOUD, "traefik"], ("restricted", "LoadBalancer", {}, 1, ("load-balancer",))),
        ([ON_HOSTS], ("privileged", "ClusterIP", {"web": 80, "websecure": 443}, 0, ())),
    ],
)
def test_the_setting_selects_how_traefik_is_exposed(entries: list[Any], expected: tuple[Any, ...]) -> None:
    addon = render(*entries)[-1]
    objects = {obj["kind"]: obj for obj in addon.objects}
    ports = container(objects["DaemonSet"])["ports"]
    assert expected == (
        objects["Namespace"]["metadata"]["labels"][LEVEL],
        objects["Service"]["spec"]["type"],
        {port["name"]: port["hostPort"] for port in ports if "hostPort" in port},
        objects["DaemonSet"]["spec"]["updateStrategy"]["rollingUpdate"]["maxSurge"],
        addon.record.requires,
    )
    assert [port["containerPort"] for port in ports] == [80, 443, 8080, 9100]
    assert len(addon.record.health) == 1


def test_a_missing_load_balancer_is_refused_with_both_choices() -> None:
    with pytest.raises(InputError, match=r"requires load-balancer.*Add metallb.*host_ports: true"):
        render("traefik")


def test_a_bundle_needs_no_settings_to_omit_the_load_balancer() -> None:
    assert [image.partition(":")[0] for image in catalog.images_to_bundle("traefik")] == ["docker.io/library/traefik"]


def test_a_load_balancer_address_is_refused() -> None:
    with pytest.raises(InputError, match="Remove address"):
        render({"name": "traefik", "settings": {"host_ports": True, "address": "192.0.2.200"}})


@pytest.mark.parametrize(
    ("fields", "message"),
    [
        ({"namespace_labels": {"a": {"$setting": "typo"}}}, "unknown name"),
        ({"namespace_labels": {"a": {"$setting": "big"}}}, "label values"),
        ({"requires": [{"name": "a", "when": "big"}]}, r"A requirement cannot depend on \$cluster"),
        ({"requires": [{"name": "a", "instead": "b"}]}, "unknown: instead"),
    ],
)
def test_invalid_labels_and_requirements_are_refused(fields: Object, message: str) -> None:
    settings = {"big": {"type": "boolean", "default": {"$cluster": "nodes > `1`"}}}
    with pytest.raises(InputError, match=message):
        render({"name": "web", "namespace": "web", "settings": settings, "objects": [thing("Service")], **fields})


def preflight(world: World, *entries: Any, schedulable: bool = False) -> list[str]:
    given = variables(*entries, kube_version=world.cluster["kube_version"])
    given["groups"]["kube_control_plane"] = list(PLANES)
    given["hostvars"] |= {name: {"kube_control_plane_schedulable": schedulable} for name in PLANES}
    world.addons = json.loads(json.dumps(plan_inputs.read_for_plan(lambda: given, list(given["hostvars"]), no_api)))
    return found(world)


def test_host_ports_must_not_capture_an_api_server() -> None:
    world = blank()
    world.cluster |= {"kube_api_bind_port": 443, "kube_api_port": 443}
    assert not preflight(world, ON_HOSTS)
    assert not preflight(world, CLOUD, "traefik", schedulable=True)
    (finding,) = preflight(world, ON_HOSTS, schedulable=True)
    assert finding.startswith("fatal: the host port 443 of traefik would capture the API's traffic on cp1, cp2, cp3")


def test_host_ports_must_not_capture_a_local_proxy() -> None:
    assert not preflight(blank().with_local_proxies(), ON_HOSTS)
    (finding,) = preflight(blank().with_local_proxies(port=443), ON_HOSTS)
    assert "on w1, w2 (kube_local_proxy_port)" in finding


@pytest.mark.parametrize(
    ("values", "refused"),
    [
        ({}, False),
        ({"kube_proxy": True}, True),
        ({"kube_proxy": True, "kube_cni_cilium_values": {"cni": {"chainingMode": "portmap"}}}, False),
    ],
)
def test_cilium_next_to_kube_proxy_needs_portmap(values: Object, refused: bool) -> None:
    world = blank()
    world.cluster["kube_cni"] = "cilium"
    for host in world.hosts.values():
        host["firewall"] = {"kube_cni": "cilium", **values}
    assert ["chainingMode: portmap" in one for one in preflight(world, ON_HOSTS)] == [True] * refused


class Proof:
    """The last step of the proof, against Traefik's own Service and pods. Node N has the address 192.0.2.N."""

    def __init__(self, nodes: int) -> None:
        objects = by_kind(ON_HOSTS)
        template = objects["DaemonSet"]["spec"]["template"]
        for port in (*objects["Service"]["spec"]["ports"], *template["spec"]["containers"][0]["ports"]):
            port["protocol"] = "TCP"
        self.pods = [
            {
                "metadata": {"name": f"traefik-{number}", "labels": template["metadata"]["labels"]},
                "spec": template["spec"],
                "status": {"hostIP": f"192.0.2.{number}", "conditions": [{"type": "Ready", "status": "True"}]},
            }
            for number in range(nodes)
        ]
        self.api = FakeApi().add("/api/v1/namespaces/traefik/services", objects["Service"])
        self.api.add("/api/v1/namespaces/traefik/pods", *self.pods)
        self.closed: set[str] = set()
        self.asked: list[tuple[str, int]] = []

    def fetch(self, request: WebRequest) -> WebResponse:
        self.asked.append((request.address, request.port))
        return WebResponse(False, "refused") if request.address in self.closed else WebResponse(True, "", 200, self.run)

    def attempt(self, run: str = "run", *, tls: bool = False) -> Obstacle | None:
        self.run, self.asked = run, []
        client = proof_network.WebClient(self.fetch, lambda _host: ("", ""))
        proof = HttpProof("traefik/traefik", "traefik", tls=True)
        return proof_network.http_trials("traefik", "a", proof, Sandbox(self.api, run, ""), client)[tls].steps[-1]()


@pytest.mark.parametrize(("tls", "port"), [(False, 80), (True, 443)])
def test_the_proof_asks_the_nodes_with_a_serving_pod(tls: bool, port: int) -> None:
    proof = Proof(4)
    proof.pods[0]["status"] = {}
    proof.pods[1]["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z"
    assert proof.attempt(tls=tls) is None
    assert sorted(proof.asked) == [("192.0.2.2", port), ("192.0.2.3", port)]


def test_one_closed_node_fails_every_attempt_of_the_proof() -> None:
    proof = Proof(40)
    proof.attempt("other run")
    others = proof.asked
    assert proof.attempt() is None
    assert len(proof.asked) == proof_network.SAMPLED_NODES
    assert proof.asked != others
    closed = proof.asked[-1][0]
    proof.closed = {closed}
    for _retry in range(3):
        obstacle = proof.attempt()
        assert obstacle
        assert (obstacle.status, obstacle.found) == ("fail", f"the Ansible host cannot connect to {closed}:80: refused")
        assert "hostPort" in obstacle.next_step


def test_the_proof_fails_without_pods_and_warns_without_host_ports() -> None:
    hidden = Proof(1)
    for port in hidden.pods[0]["spec"]["containers"][0]["ports"]:
        port.pop("hostPort", None)
    assert [obstacle.status for one in (Proof(0), hidden) if (obstacle := one.attempt())] == ["fail", "warn"]
