# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every playbook that stops an API server first checks that no node's local proxy depends on it."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest

from tests.unit.plays.rehearsal import Rehearsal, serving
from tests.unit.plays.test_encryption_plays import unencrypted
from tests.unit.plays.test_move_plays import readdressed
from tests.unit.plays.test_power_plays import powered
from tests.unit.plays.test_proxy_operation_plays import OFF, backends
from tests.unit.plays.test_renewal_plays import expiring
from tests.unit.plays.test_rotation_plays import with_new_key
from tests.unit.plugins.module_utils.verify.test_verify_hosts import HEALTHY
from tests.unit.preflight_world import ADDRESSES, PLANES, external


def with_stale_worker(plays: Rehearsal) -> Rehearsal:
    """The proxy on w1 knows only cp1, and that on w2 is current."""
    for name in (*PLANES, "w1", "w2"):
        backends = {plane: f"{ADDRESSES[plane]}:6443" for plane in (PLANES[:1] if name == "w1" else PLANES)}
        origin = plays.world.with_local_proxies(vip=True).nodes[name]["origin"]
        plays.answers["node_info"][name]["node"]["origin"] = {
            **origin,
            "haproxy": {**origin["haproxy"], "backends": backends},
        }
    return plays


def refusal(plays: Rehearsal) -> str:
    dry_runs = {call.module for call in plays.calls} - {call.module for call in plays.calls if not call.check}
    assert not [step for step in plays.order() if step.split()[0] not in {"kubeconfig", *dry_runs}]
    return " ".join(plays.output.split())


@pytest.mark.parametrize(
    ("rehearsal", "command"),
    [
        (powered, "reboot -e nodes=cp1"),
        (expiring, "renew_certificates"),
        (with_new_key, "rotate_encryption_key --check"),
        (unencrypted, "enable_encryption"),
        (readdressed, "move_node -e nodes=cp1"),
    ],
    ids=lambda value: value.split()[0] if isinstance(value, str) else "",
)
def test_a_run_is_refused_before_its_first_change(
    tmp_path: Path, rehearsal: Callable[[Path], Rehearsal], command: str
) -> None:
    plays = with_stale_worker(rehearsal(tmp_path))
    assert plays.play(*command.split()) != 0
    assert "w1: its proxy has missed a change of the control plane nodes, and loses the API when cp1" in refusal(plays)
    assert "quorum.kubeadm.repair_node" in plays.output
    assert [len(plays.of("node_info", name)) for name in ("w1", "w2")] == [1, 1]


def test_the_repair_changes_only_the_backends_although_the_inventory_is_ahead(tmp_path: Path) -> None:
    plays = with_stale_worker(powered(tmp_path))
    plays.variables |= {"kube_local_proxy_port": 7446, "kube_control_plane_encryption_at_rest": True}
    stale = plays.answers["node_info"]["w1"]
    stale["node"] |= {"health": HEALTHY["health"], "kernel": HEALTHY["kernel"]}
    stale["node"]["units"] = {**stale["node"]["units"], "haproxy": {"active": "active"}}
    # The doubles report the old backends to the closing verify.
    plays.play("repair_node", "-e", "nodes=w1")
    assert plays.order() == ["host_config w1"], plays.output
    assert backends(plays, "w1") == [list(PLANES)]
    assert "127.0.0.1:7445" in str(plays.of("host_config", "w1")[-1].arguments)


def test_a_run_neither_waits_for_a_dead_worker_nor_stops_for_it(tmp_path: Path) -> None:
    plays = with_stale_worker(with_new_key(tmp_path))
    for node in plays.answers["cluster_info"]["*"]["cluster"]["nodes"]:
        node["ready"] = node["name"] != "w1"
    # This one is Ready, but has joined after the control planes.
    plays.answers["node_info"]["w2"] = OFF
    assert plays.play("rotate_encryption_key", "--check") == 0, plays.output
    assert [len(plays.of("node_info", name)) for name in ("w1", "w2")] == [0, 1]


def test_a_removal_does_not_strand_a_running_worker_that_it_cannot_update(tmp_path: Path) -> None:
    plays = serving(tmp_path, local_proxies=True, vip=False)
    plays.answers["node_info"]["w2"] = OFF
    for node in plays.answers["cluster_info"]["*"]["cluster"]["nodes"]:
        node["created"] = "2026-01-01T00:00:00Z" if node["name"] in ("cp3", "w2") else "2026-02-01T00:00:00Z"
    assert plays.play("remove_node", "-e", "nodes=cp3", "-e", "remove_confirm_no_tolerance=true") != 0
    assert "w2: the node is Ready, but its proxy cannot be read, and may lose the API when cp3" in refusal(plays)


def test_new_etcd_endpoints_wait_for_the_proxies_and_move_the_kubeconfig(tmp_path: Path) -> None:
    """The API servers lack etcd3. site updates the proxy before it restarts them, but a limited run cannot."""
    world = external().external("etcd1", "etcd2").with_local_proxies()
    world.nodes["w1"]["origin"]["haproxy"]["backends"] = {"cp1": f"{ADDRESSES['cp1']}:6443"}
    plays = Rehearsal(tmp_path / "rehearsal", world)
    plays.settle("etcd1", "etcd2", "etcd3")
    assert plays.play("site", "--limit", "kube_control_plane,etcd") != 0
    assert "w1: its proxy has missed a change" in refusal(plays), plays.output[-3000:]

    plays.play("site")
    steps = [
        f"{call.module} {call.host}"
        for call in plays.calls
        if call.arguments.get("stopping") or (call.arguments.get("action") == "api_server" and not call.check)
    ]
    assert steps == [f"{module} {name}" for name in PLANES for module in ("kubeconfig", "kubeadm")], plays.output[
        -3000:
    ]
    assert backends(plays, "w1") == [list(PLANES)]
