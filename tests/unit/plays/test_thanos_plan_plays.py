# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs monitoring with Thanos through Ansible with test doubles."""

from __future__ import annotations

import base64
import json
from pathlib import Path
from typing import Any

import yaml

from tests.unit.plays.rehearsal import Rehearsal, watched
from tests.unit.plays.test_monitoring_plays import written

SECRET = "do-not-print-this"
S3 = {"bucket": "metrics", "endpoint": "https://s3.example.com", "access_key": "id", "secret_key": SECRET}
ETC, UNITS = "/etc/quorum-kubeadm/monitoring", "/etc/systemd/system/quorum-kubeadm-"
COMPACTOR = f"{UNITS}thanos-compact.service"


def with_variables(folder: Path, **variables: Any) -> Rehearsal:
    plays = watched(folder, "lb1", "lb2")
    source = Path(str(plays.inventory_file))
    inventory = yaml.safe_load(source.read_text())
    inventory["all"]["vars"] |= variables
    source.write_text(yaml.safe_dump(inventory))
    return plays


def test_both_monitors_run_thanos_and_the_compactor_stays_where_it_is(tmp_path: Path) -> None:
    plays = with_variables(
        tmp_path, kube_monitor_thanos=True, kube_monitor_thanos_s3=S3, kube_source_files="https://mirror.example.com"
    )
    plays.answers["thanos_info"] = {name: {"compactor": name == "lb2", "peers": []} for name in ("lb1", "lb2")}
    assert plays.play("monitoring") == 0, plays.output
    first, second = written(plays, "lb1"), written(plays, "lb2")
    assert (COMPACTOR in first, COMPACTOR in second) == (False, True)
    assert "--retention.resolution-1h=1y \\\n" in second[COMPACTOR]
    config = yaml.safe_load(first[f"{ETC}/prometheus.yml"])
    assert config["global"]["external_labels"]["replica"] == "lb1"
    assert config["alerting"]["alert_relabel_configs"] == [{"action": "labeldrop", "regex": "replica"}]
    assert "--storage.tsdb.max-block-duration=2h" in first[f"{UNITS}prometheus.service"]
    assert "--http-address=127.0.0.1:10904" in first[f"{UNITS}thanos-query.service"]
    assert len(json.loads(first[f"{ETC}/thanos/endpoints.json"])["endpoints"]) == 3
    assert SECRET not in "".join(first.values()) + plays.output
    (check,) = plays.of("thanos_bucket", "lb1")
    assert json.loads(base64.b64decode(check.arguments["secret_b64"]))["config"]["secret_key"] == SECRET
    (download,) = plays.of("release_files", "lb1")
    assert download.arguments["files"][0]["urls"][0].startswith("https://mirror.example.com/github.com/thanos-io/")
    assert all(call.arguments["serving"] for call in plays.of("monitor_certificate") if "name" in call.arguments)


def test_without_thanos_and_addons_nothing_of_them_is_written(tmp_path: Path) -> None:
    plays = with_variables(tmp_path, kube_monitor_thanos_s3=S3)
    assert plays.play("monitoring") == 0, plays.output
    found = written(plays, "lb1")
    assert not [path for path in (*found, *written(plays, "cp1")) if "thanos" in path or "addon" in path]
    assert "replica" not in found[f"{ETC}/prometheus.yml"]
    assert "block-duration" not in found[f"{UNITS}prometheus.service"]
    assert not [call for call in plays.calls if call.module.startswith("thanos")]
    assert any(COMPACTOR in call.arguments.get("absent", ()) for call in plays.of("host_config", "lb1"))


def test_only_control_planes_check_the_addons(tmp_path: Path) -> None:
    plays = with_variables(tmp_path, kube_addons=["metrics-server"])
    assert plays.play("monitoring") == 0, plays.output
    timers = [name for name in ("cp1", "cp3", "w1", "lb1") if f"{UNITS}addon-metrics.timer" in written(plays, name)]
    assert timers == ["cp1", "cp3"]


def test_a_wrong_setting_stops_the_run_before_any_change(tmp_path: Path) -> None:
    plays = with_variables(tmp_path, kube_monitor_thanos=True, kube_monitor_thanos_s3={**S3, "endpoint": "s3.example"})
    assert plays.play("monitoring") != 0
    assert "endpoint must be a URL" in plays.output
    assert SECRET not in plays.output
    assert not plays.of("host_config")
