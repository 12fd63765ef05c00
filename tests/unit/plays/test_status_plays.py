"""status and support_bundle try a dead machine once, and use a control plane that responds."""

from __future__ import annotations

import json
from pathlib import Path

from tests.unit.plays.rehearsal import serving


def test_a_bundle_with_the_first_control_plane_dead_and_the_api_down(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    plays.variables["kube_version"] = None
    plays.answers["node_info"]["cp1"] = {"unreachable": True, "msg": "no route to host"}
    plays.answers["cluster_verify"]["*"] = {"failed": True, "msg": "No API endpoint answered"}
    report = tmp_path / "status.json"
    assert plays.play("support_bundle", "-e", f"output_file={report}") == 0, plays.output
    assert [call.module for call in plays.calls if call.host == "cp1"] == ["node_info"]
    reads = {"node_info", "cluster_verify", "support_collect", "support_archive"}
    assert {call.module for call in plays.calls} == reads
    (check,), (archive,) = plays.of("cluster_verify"), plays.of("support_archive")
    assert (check.host, archive.host, check.arguments["probe_pods"], check.arguments["timeout"]) == (
        "cp2",
        "cp2",
        False,
        0,
    )
    assert len(archive.arguments["endpoints"]) == 4
    assert len(plays.of("support_collect")) == 6
    shares = {call.host: call.arguments["max_bytes"] for call in plays.of("support_collect")}
    assert shares["cp2"] > shares["w1"] > 1 << 20
    assert archive.arguments["left_out"] == []
    status = json.loads(report.read_text())["status"]
    assert not status["ok"]
    assert (status["problems"][0]["check"], status["problems"][0]["subject"]) == ("hosts", "cp1")
    assert status["summary"]["VIP"] == "10.0.0.100 on lb1 (eth0)"
    assert "cp1 control_plane,etcd unreachable" in " ".join(plays.output.split())
