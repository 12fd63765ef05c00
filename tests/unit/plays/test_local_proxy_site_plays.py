# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs site and add_nodes with local proxies: which proxies are configured, and when."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.unit.plays.rehearsal import Rehearsal
from tests.unit.plays.test_site_plays import Make, both, new, new_ca, simulated
from tests.unit.preflight_world import PLANES, WORKERS, World


@pytest.fixture
def make(tmp_path: Path) -> Make:
    return simulated(tmp_path, new_ca(tmp_path))


def configs(plays: Rehearsal) -> dict[str, str]:
    return {
        call.host: file["content"]
        for call in plays.of("host_config")
        for file in call.arguments.get("files") or ()
        if file["path"] == "/etc/haproxy/haproxy.cfg"
    }


def test_every_node_of_a_new_cluster_has_its_proxy_before_it_needs_the_api(make: Make) -> None:
    plays = make((), World.with_local_proxies)
    plays.variables["kube_control_plane_endpoint"] = "api.example.test"
    assert plays.play("site") == 0, plays.output[-3000:]
    assert "Could not match" not in plays.output
    calls = [call for call in plays.of("kubeadm") if call.arguments["action"] != "upload_certs"]
    assert [call.arguments["action"] for call in calls] == ["ca", "init", *["join"] * 4]
    cluster = next(one for one in calls[1].arguments["config"] if one["kind"] == "ClusterConfiguration")
    assert cluster["controlPlaneEndpoint"] == "127.0.0.1:7445"
    assert cluster["apiServer"]["certSANs"] == ["127.0.0.1", "api.example.test", "localhost"]
    for call in calls[2:]:
        assert call.arguments["config"][0]["discovery"]["bootstrapToken"]["apiServerEndpoint"] == "127.0.0.1:7445"
    assert set(configs(plays)) == {call.host for call in plays.of("endpoint_check")} == {*PLANES, *WORKERS}
    assert all("bind 127.0.0.1:7445" in text and "bind *" not in text for text in configs(plays).values())
    written = [number for number, call in enumerate(plays.calls) if "/etc/haproxy/haproxy.cfg" in str(call.arguments)]
    assert max(written) < plays.calls.index(calls[1])
    assert "keepalived" not in str([call.arguments.get("names") for call in plays.of("host_packages")])
    units = [unit for call in plays.of("host_config") for unit in call.arguments.get("units") or ()]
    assert {unit["state"] for unit in units if "eviction-guard" in unit["name"]} == {"stopped"}
    assert "keepalived.service" not in {unit["name"] for unit in units}
    flannel = " ".join(plays.of("kube_apply")[0].arguments["manifest"].split())
    assert 'KUBERNETES_SERVICE_HOST value: "127.0.0.1" - name: KUBERNETES_SERVICE_PORT value: "7445"' in flannel


def test_a_new_control_plane_reaches_all_proxies_and_a_worker_that_is_down_is_reported(make: Make) -> None:
    fresh = new(("cp4", "control_plane", "10.0.0.24"), ("cp5", "control_plane", "10.0.0.25"))
    plays = make(change=both(fresh, World.with_local_proxies, lambda world: world.unreachable("w2")))
    plays.play("add_nodes", "-e", "nodes=cp4,cp5")
    assert [call.host for call in plays.of("kubeadm") if call.arguments["action"] == "join"] == ["cp4", "cp5"], (
        plays.output[-3000:]
    )
    assert set(configs(plays)) == {*PLANES, "cp4", "cp5", "w1"}
    assert all("server cp5 10.0.0.25:6443" in text for text in configs(plays).values())
    output = " ".join(plays.output.split())
    assert "keeps the previous control plane nodes" in output[output.index("Proxies | Report them") :]
