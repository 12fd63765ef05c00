# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight validates a machine that is replaced in place as if it had already been reset."""

from __future__ import annotations

import pytest

from tests.unit.preflight_world import MACHINES, PLANES, WORKERS, World


def cluster(replaced: str) -> World:
    world = World().running(*PLANES, *WORKERS)
    if replaced in MACHINES:
        world.with_etcd().external(*MACHINES)
    world.etcd_runs(*(MACHINES if replaced in MACHINES else PLANES))
    world.rules["replaced"] = replaced
    ports = {10250: "kubelet", 10257: "kube-controller", 2379: "etcd"}
    world.nodes[replaced]["listening"] = [
        {"port": port, "address": "::", "process": name} for port, name in ports.items()
    ]
    world.nodes[replaced]["addresses"].append({"interface": "cni0", "address": "10.244.1.1", "prefix": 24, "family": 4})
    return world


@pytest.mark.parametrize(("name", "action"), [("cp1", "join_control_plane"), ("w1", "join_worker"), ("etcd2", "join")])
def test_what_the_reset_removes_is_no_finding(name: str, action: str) -> None:
    result = cluster(name).ask()
    assert result.findings == ()
    assert {**result.plan.hosts, **result.plan.etcd.actions}[name] == action
    assert result.plan.seed not in ("", name)


def test_what_only_a_new_machine_is_refused_for_is_found() -> None:
    world = cluster("w1")
    world.nodes["w1"]["packages"]["containerd.io"] = "1.7"
    world.nodes["w1"]["listening"].append({"port": 10256, "address": "::", "process": "nginx"})
    assert {finding.check for finding in world.ask().fatal} == {"packages", "port"}
    del world.rules["replaced"]
    assert world.ask().fatal == ()


def test_an_adopted_node_is_rebuilt_with_its_packages_on_hold() -> None:
    world = cluster("w1")
    world.nodes["w1"]["packages"] |= {"containerd.io": "2.1", "kubelet": "1.36"}
    (finding,) = world.ask().fatal
    assert finding.next_step.endswith("apt-mark hold containerd.io")
    world.nodes["w1"]["origin"] = {"held_packages": ["containerd.io", "kubelet"]}
    assert world.ask().findings == ()
    was_reset = World().running(*PLANES)
    was_reset.etcd_runs(*PLANES)
    was_reset.nodes["w1"] |= {key: world.nodes["w1"][key] for key in ("packages", "origin")}
    assert was_reset.findings("packages") == []
    for forecast in (world, was_reset):
        forecast.nodes["w1"]["packages"]["docker-ce"] = "28"
        assert [finding.check for finding in forecast.ask().fatal] == ["packages"]
