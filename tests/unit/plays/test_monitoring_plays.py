# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs monitoring through Ansible with test doubles: which hosts scrape which, and with what certificate."""

from __future__ import annotations

import json
from pathlib import Path

import yaml

from tests.monitoring.rules import CUSTOM_RULES
from tests.unit.plays.rehearsal import Rehearsal, serving, watched
from tests.unit.preflight_world import PLANES, WORKERS


def written(plays: Rehearsal, host: str) -> dict[str, str]:
    """What host_config was given for this host, by path."""
    calls = plays.of("host_config", host)
    return {file["path"]: file.get("content", "") for call in calls for file in call.arguments.get("files") or []}


def test_every_machine_is_read_and_the_monitors_read(tmp_path: Path) -> None:
    plays = watched(tmp_path, "lb1", "lb2")
    (tmp_path / "team.yml").write_text(CUSTOM_RULES)
    custom = {
        "kube_monitor_rule_files": [str(tmp_path / "team.yml")],
        "kube_monitor_extra_metrics": {"kube-scheduler": ["scheduler_pending_pods"]},
    }
    assert plays.play("monitoring", "-e", json.dumps(custom), "-e", "kube_monitor_gossip_tls=true") == 0, plays.output
    sockets = {
        name: sorted(path for path in written(plays, name) if path.endswith(".socket")) for name in (*PLANES, "w1")
    }
    assert [len(sockets[name]) for name in (*PLANES, "w1")] == [3, 3, 3, 0]
    found = written(plays, "lb1")
    targets = yaml.safe_load(found["/etc/quorum-kubeadm/monitoring/targets/kube-machines.yml"])
    assert {one["labels"]["instance"] for one in targets} == {*PLANES, *WORKERS, "lb1", "lb2"}
    assert found["/etc/quorum-kubeadm/monitoring/ca.crt"] == "CA"
    config = found["/etc/quorum-kubeadm/monitoring/prometheus.yml"]
    assert found[yaml.safe_load(config)["rule_files"][1]] == CUSTOM_RULES
    assert "|scheduler_pending_pods" in config
    assert "--cluster.peer=" in found["/etc/systemd/system/quorum-kubeadm-alertmanager.service"]
    tls = "/etc/quorum-kubeadm/monitoring/alertmanager-tls.yml"
    assert f" --cluster.tls-config={tls} " in found["/etc/systemd/system/quorum-kubeadm-alertmanager.service"]
    assert yaml.safe_load(found[tls])["tls_server_config"]["client_ca_file"] in found
    assert {call.arguments.get("serving", True) for call in plays.of("monitor_certificate")} == {True}
    assert "prometheus.yml" not in " ".join(written(plays, "cp1"))
    steps = [(call.arguments["state"], call.host) for call in plays.of("monitor_certificate")]
    assert set(steps) == {
        ("queried", "cp1"),
        ("signed", "cp1"),
        *((state, name) for state in ("requested", "installed") for name in ("lb1", "lb2")),
    }


def test_each_prometheus_is_kept_from_http2_in_the_way_that_it_knows(tmp_path: Path) -> None:
    plays = watched(tmp_path, "lb1", "lb2")
    node = plays.answers["node_info"]["lb2"]["node"]
    node["os"] = {**node["os"], "id": "ubuntu", "version": "22.04"}
    assert plays.play("monitoring") == 0, plays.output
    new, old = ("".join(written(plays, name).values()) for name in ("lb1", "lb2"))
    assert ("enable_http2: false" in new, "DISABLE_HTTP2" in new) == (True, False)
    assert "--cluster.tls-config" not in new + old
    assert ("enable_http2" in old, "DISABLE_HTTP2" in old) == (False, True)


def test_without_a_monitor_it_says_what_is_missing(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    assert plays.play("monitoring") != 0
    assert "Put one or two machines that watch the cluster into the group kube_monitor" in plays.output
    assert plays.calls == []
