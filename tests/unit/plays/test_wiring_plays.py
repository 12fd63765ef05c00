# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The user's inventory reaches the roles, and a host that drops out does not end a run without a report."""

from __future__ import annotations

from pathlib import Path

import yaml

from tests.unit.plays.rehearsal import Rehearsal, serving, watched
from tests.unit.preflight_world import blank

DOWN = {"unreachable": True, "msg": "no route to host"}


def test_group_variables_of_the_inventory_are_not_overridden(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    inventory = plays.inventory()
    inventory["all"]["children"]["kube_lb"]["vars"] = {"kube_lb_metrics": True, "kube_preflight_vrrp_listen_seconds": 3}
    plays.inventory_file = str(tmp_path / "inventory.yml")
    Path(plays.inventory_file).write_text(yaml.safe_dump(inventory))
    assert plays.play("site", "--limit", "lb1,cp1") == 0, plays.output
    facts = {host: plays.of("node_info", host)[0].arguments for host in ("lb1", "cp1")}
    assert (facts["lb1"]["vrrp_listen_seconds"], facts["cp1"]["vrrp_listen_seconds"]) == (3, 0)
    assert (facts["lb1"]["arp_probe"], facts["cp1"].get("arp_probe")) == ({"address": "10.0.0.100"}, None)
    assert "prometheus-exporter" in str([call.arguments for call in plays.of("host_config", "lb1")])


def test_verify_reports_an_etcd_member_that_stops_responding(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    plays.answers["etcd_info"] = {"*": DOWN}
    assert plays.play("verify") == 2, plays.output
    assert "Check the logs of the etcd members" in " ".join(plays.output.split())


def test_a_dead_monitor_outside_the_play_does_not_stop_site(tmp_path: Path) -> None:
    plays = watched(tmp_path, "lb2")
    plays.answers["node_info"]["lb2"] = DOWN
    assert plays.play("site", "--limit", "lb1,cp1") == 0, plays.output
    assert plays.of("cluster_verify")


def test_a_new_cluster_stops_when_its_first_control_plane_fails(tmp_path: Path) -> None:
    plays = Rehearsal(tmp_path, blank())
    plays.settle()
    plays.answers["host_config"]["cp1"] = {"failed": True, "msg": "disk full"}
    assert plays.play("site") == 2, plays.output
    assert "The first control plane node, cp1, has failed" in " ".join(plays.output.split())
    assert not plays.of("kubeadm")


def test_behind_a_jump_host_hosts_outside_the_limit_stay_outside_the_run(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    plays.answers["api_route"] = {"*": {"reached": False}}
    assert plays.play("phases/site_prepare", "--limit", "cp2,w1", "-e", '{"site_checks_only": true}') == 0, plays.output
    assert "Preflight of 2 hosts: 0 fatal, 0 warnings" in plays.output


def test_remove_node_checks_the_distribution_of_a_monitor_outside_its_scope(tmp_path: Path) -> None:
    plays = watched(tmp_path, "lb1")
    node = plays.answers["node_info"]["lb1"]["node"]
    node["os"] = {**node["os"], "family": "RedHat", "name": "Rocky Linux 9"}
    assert plays.play("remove_node", "-e", "nodes=w1") == 2, plays.output
    assert "lb1: it runs Rocky Linux 9" in " ".join(plays.output.split())
