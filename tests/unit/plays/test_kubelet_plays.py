# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which kubelet settings the playbooks hand to each node."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import yaml

from tests.unit.admin_kubeconfigs import admin_conf
from tests.unit.plays.rehearsal import Rehearsal, serving
from tests.unit.plays.test_upgrade_plays import running
from tests.unit.plays.test_validate_first_plays import changes, with_new
from tests.unit.preflight_world import VIP
from tests.unit.upgrade_world import NEW, OLD


def with_variables(plays: Rehearsal, **by_name: dict[str, Any]) -> Rehearsal:
    """by_name: the variables of groups, whose names start with kube_, and of hosts."""
    for name, values in by_name.items():
        folder = plays.folder / ("group_vars" if name.startswith("kube_") else "host_vars")
        folder.mkdir(exist_ok=True)
        (folder / f"{name}.yml").write_text(yaml.safe_dump(values))
    return plays


def test_a_worker_joins_with_its_own_settings_and_the_defaults_of_its_cluster(tmp_path: Path) -> None:
    cluster = {"maxPods": 200, "staticPodURLHeader": {"Authorization": ["hunter2"]}}
    plays = with_variables(
        with_new(serving(tmp_path), "worker", w3="10.0.0.43"),
        kube_control_plane={"kube_control_plane_kubelet_config": cluster},
        w3={"kubelet_config": {"maxPods": 20}, "kubelet_cloud_provider": "external"},
    )
    (plays.folder / "kubeconfig").write_bytes(admin_conf(plays.world.kubernetes("cp1")["ca_pem"], VIP))
    plays.world.answers(VIP, plays.world.hosts["cp2"]["ansible_host"])
    plays.answers["node_info"]["cp2"]["node"]["kubernetes"]["kubelet"] = {"cluster_defaults": ["graceful_shutdown"]}
    assert plays.play("phases/site_prepare", "--limit", "w3", "-e", "kube_api_via=cp2") == 0, plays.output
    assert {call.host for call in plays.of("node_info")} == {"w3", "cp2"}
    (call,) = [call.arguments for call in plays.of("host_config", "w3") if call.arguments.get("kubelet_config")]
    assert call["kubelet_config"] == {
        "config": {"maxPods": 20},
        "cluster_config": {"maxPods": 200, "staticPodURLHeader": None},
        "cluster_defaults": ["graceful_shutdown"],
        "extra_args": ["--cloud-provider=external"],
        "reserve_resources": "auto",
        "graceful_shutdown": "auto",
    }
    assert call["files"][-1]["content"] == "KUBELET_EXTRA_ARGS=--cloud-provider=external\n"


def test_an_upgrade_updates_the_drop_ins_of_a_node_that_has_some(tmp_path: Path) -> None:
    plays = running(tmp_path, OLD)
    plays.answers["kubeadm"] = {"*": {}}
    plays.answers["node_info"]["cp2"]["node"]["kubernetes"]["kubelet"] = {"drop_ins": ["10-defaults.conf"]}
    plays.play("upgrade", "-e", f"kube_version={NEW} roll_until=cp3")
    calls = [f"{call.module} {call.host}" for call in plays.calls if call.module in ("host_config", "node_settled")]
    assert calls == ["host_config cp2", "node_settled cp2", "node_settled cp3"], plays.output


def test_a_setting_that_a_kubelet_rejects_stops_the_restart_before_the_first_drain(tmp_path: Path) -> None:
    plays = with_variables(running(tmp_path, NEW), w1={"kubelet_config": {"featureGates": {"Nope": True}}})
    plays.answers["host_config"]["w1"] = {"failed": True, "msg": "unrecognized feature gate: Nope"}
    assert plays.play("rolling_restart", "-e", f"kube_version={NEW}") != 0
    assert "unrecognized feature gate" in plays.output
    assert changes(plays) == []


def test_a_template_that_gives_each_host_another_value_is_refused_at_the_start(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    plays.variables["kube_control_plane_api_server_args"] = {"bind-address": "{{ kube_node_ip }}"}
    assert plays.play("rolling_restart") != 0
    assert "kube_control_plane_api_server_args is one value on" in plays.output
    assert plays.calls == []


def test_the_settings_of_the_control_plane_reach_the_inspection_and_the_plan_of_a_worker(tmp_path: Path) -> None:
    settings = {"kube_control_plane_kubelet_config": {"resolvConf": "/etc/cluster-resolv.conf", "maxPods": 300}}
    plays = with_variables(serving(tmp_path), kube_control_plane=settings, w1={"kube_lb_health_port": 9405})
    plays.play("site", "--check", "--limit", "cp1,w1")
    asked = {name: plays.of("node_info", name)[0].arguments for name in ("cp1", "w1")}
    assert "/etc/cluster-resolv.conf" in asked["w1"]["resolv_confs"]
    assert (asked["cp1"]["etcd_disk"], asked["w1"]["etcd_disk"]) == (True, False)
    assert (9405 in asked["cp1"]["watch_ports"], 9405 in asked["w1"]["watch_ports"]) == (False, True)
    assert re.search(r"w1 +maxPods is 300", plays.output), plays.output
