# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Variables that a user sets, in a wrapper playbook or on the command line, reach the tasks that use them."""

from __future__ import annotations

import base64
import json
from pathlib import Path
from typing import Any

import yaml

from tests.unit.plays.rehearsal import Rehearsal, serving

SMALL = ("--limit", "lb1,cp1")


def wrap(plays: Rehearsal, *imports: dict[str, Any]) -> str:
    """Write a playbook with these imports, and return its name."""
    playbooks = plays.own_collection() / "playbooks"
    (playbooks / "wrapper.yml").write_text(yaml.safe_dump(list(imports)))
    return "wrapper"


def test_variables_that_the_playbooks_set_can_be_overridden(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    variables = {
        "kube_api_endpoint": "api.example.com:6443",
        "kube_api_reached_from": "cp1",
        "kube_lb_metrics": True,
        "kube_preflight_arp_address": "10.0.0.99",
        "kube_preflight_lb_health_port": 9405,
        "kube_preflight_vrrp_listen_seconds": 3,
        "kube_source_proxy": "http://proxy.example.com:3128",
    }
    plays.variables["kube_source"] = "public"
    assert plays.play("site", *SMALL, "-e", json.dumps(variables)) == 0, plays.output
    facts = plays.of("node_info", "lb1")[0].arguments
    assert (facts["arp_probe"], facts["vrrp_listen_seconds"]) == ({"address": "10.0.0.99"}, 3)
    assert 9405 in facts["watch_ports"]
    assert "prometheus-exporter" in str(plays.of("host_config", "lb1"))
    files = [file for call in plays.of("host_config", "cp1") for file in call.arguments.get("files", [])]
    (proxy,) = [file for file in files if file["path"] == "/etc/default/quorum-kubeadm-proxy"]
    assert b"api.example.com" in base64.b64decode(proxy["secret_b64"]), "NO_PROXY has the endpoint"
    assert [(call.host, call.arguments["kubeconfig"]) for call in plays.of("cluster_verify")] == [
        ("cp1", "/etc/kubernetes/admin.conf")
    ]


def test_each_import_of_a_wrapper_checks_its_own_hosts(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    plays.variables["etcd_backup_enabled"] = True
    verify = {"import_playbook": "verify.yml", "vars": {"verify_is_one_check": True}}
    scoped = {"import_playbook": "verify.yml", "vars": {"verify_is_one_check": True, "verify_scope": ["cp1"]}}
    assert plays.play(wrap(plays, verify, scoped), *SMALL) == 0, plays.output
    assert len(plays.of("cluster_verify")) == 2
    assert [call.host for call in plays.of("etcd_backup")] == ["cp1"], "a run for single machines skips the backups"


def test_behind_a_jump_host_the_api_is_called_from_a_host_within_the_limit(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    plays.answers["api_route"] = {"*": {"reached": False}}
    plays.play("verify", "--limit", "cp2")
    assert [call.host for call in plays.of("cluster_verify")] == ["cp2"], plays.output


def test_a_required_version_never_falls_back_to_the_default(tmp_path: Path) -> None:
    """upgrade_etcd requires the version on the etcd machines, so the first control plane may not have it."""
    plays = serving(tmp_path)
    plays.variables["kube_version"] = None
    inventory = plays.inventory()
    inventory["all"]["children"]["kube_node"]["hosts"]["w1"]["kube_version"] = "1.35.1"
    plays.inventory_file = str(tmp_path / "inventory.yml")
    Path(plays.inventory_file).write_text(yaml.safe_dump(inventory))
    variables = {"start_playbook": "upgrade_etcd", "version_required_by": "upgrade_etcd", "version_required_on": ["w1"]}
    show = {"hosts": "w2", "tasks": [{"ansible.builtin.debug": {"msg": "Target: {{ kube_version }}"}}]}
    assert plays.play(wrap(plays, {"import_playbook": "phases/start.yml", "vars": variables}, show)) == 0, plays.output
    assert "Target: 1.35.1" in plays.output


def test_a_wrapper_can_skip_playbooks_with_a_condition(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    names = ("site", "verify", "backup_etcd", "renew_certificates")
    imports = [{"import_playbook": f"{name}.yml", "when": False} for name in names]
    assert plays.play(wrap(plays, *imports), "--limit", "cp1") == 0, plays.output
    assert plays.calls == []
