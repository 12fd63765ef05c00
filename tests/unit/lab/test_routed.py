# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A routed lab has two subnets and no VIP, and later commands recognize it by its containers."""

from __future__ import annotations

import json
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from lab import inventory, network, nodes, podman, settings
from lab.cli import parser, wanted_nodes
from lab.errors import LabError
from tests.unit.lab.test_network import PodmanWithNetworks

FLAT = settings.load({"LAB_NAME": "some", "LAB_SUBNET": "10.199.7", "XDG_CACHE_HOME": "/cache"})
ROUTED = replace(FLAT, routed=True)
LOWER, UPPER = "10.199.7.0/25", "10.199.7.128/25"


def test_both_subnets_have_control_planes_and_workers() -> None:
    names = wanted_nodes(parser().parse_args(["up", "--routed"]))
    found = {name: ROUTED.segment(ROUTED.node(name).address) for name in names}
    assert found == {"cp1": LOWER, "cp2": UPPER, "cp3": LOWER, "w1": LOWER, "w2": UPPER}


def test_the_inventory_has_local_proxies_instead_of_a_vip() -> None:
    content: Any = inventory.inventory(ROUTED, [ROUTED.node("cp2")], Path("/key"))["all"]
    assert {name: value for name, value in content["vars"].items() if "kube" in name} == {"kube_local_proxy": True}
    assert content["children"]["kube_control_plane"]["hosts"]["cp2"]["ansible_host"] == "10.199.7.150"


def test_a_later_command_finds_the_addresses_of_a_routed_lab(monkeypatch: pytest.MonkeyPatch) -> None:
    entry = {"Names": ["some-w2"], "Labels": {podman.ROUTED_LABEL: "yes"}, "Id": "1", "State": "exited", "StartedAt": 0}
    monkeypatch.setattr(podman, "output", lambda _argv: json.dumps([entry]))
    assert podman.containers(FLAT)["w2"].node.address == "10.199.7.170"
    assert podman.like_existing(FLAT) == ROUTED


def test_creating_one_half_keeps_the_other(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    lab, fake = replace(ROUTED, cache=tmp_path), PodmanWithNetworks(monkeypatch, ("some-1", LOWER))
    assert network.ensure(lab, LOWER) == "some-1"
    network.ensure(lab, UPPER)
    (created,) = fake.asked
    assert created[5:-1] == ["--subnet", UPPER, "--gateway", "10.199.7.129"]


def test_what_needs_one_subnet_is_refused() -> None:
    with pytest.raises(LabError, match="load balancers or --family dual"):
        nodes.up(replace(ROUTED, family="dual"), ["lb1", "cp1"])
