"""What site checks before it starts a new cluster: the VIP, and the kubeconfig on the controller."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from tests.unit.admin_kubeconfigs import admin_conf, key_and_certificate
from tests.unit.plays.rehearsal import Rehearsal
from tests.unit.plays.test_site_plays import Make, actions, ca_pem, make  # noqa: F401 - fixtures
from tests.unit.preflight_world import PLANES, VIP, WORKERS


@pytest.fixture
def fresh(make: Make) -> Rehearsal:  # noqa: F811 - the imported fixture
    return make(nodes=())


def test_no_cluster_starts_if_one_node_cannot_reach_the_vip(fresh: Rehearsal) -> None:
    fresh.answers["endpoint_check"] = {"w2": {"failed": True, "msg": "timed out"}}
    assert fresh.play("site") != 0
    checks = fresh.of("endpoint_check")
    assert {(call.host, call.arguments["address"]) for call in checks} == {(name, VIP) for name in (*PLANES, *WORKERS)}
    assert actions(fresh) == ["ca cp1"]


def test_another_clusters_kubeconfig_is_refused_before_any_change(fresh: Rehearsal, tmp_path: Path) -> None:
    fresh.variables["kube_kubeconfig"] = None
    fresh.inventory_file = str(tmp_path / "prod.yml")
    Path(fresh.inventory_file).write_text(yaml.safe_dump(fresh.inventory()))
    default = tmp_path / ".kube" / "prod.config"
    default.parent.mkdir()
    default.write_bytes(admin_conf(key_and_certificate()[1], "192.0.2.20"))
    assert fresh.play("site") != 0
    assert "it is for another cluster" in " ".join(fresh.output.split())
    assert fresh.order() == []


def test_check_mode_succeeds_and_ends_after_the_plan(fresh: Rehearsal) -> None:
    assert fresh.play("site", "--check") == 0, fresh.output[-3000:]
    assert "Assign the work to the hosts" in fresh.output
    assert fresh.order() == []
    assert not fresh.of("host_config")
    assert not fresh.of("cluster_verify")
