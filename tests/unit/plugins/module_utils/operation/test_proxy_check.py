# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""No run stops the last API server that a node's local proxy knows."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from datetime import datetime, timezone
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import Playbook, Rerun
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.proxy_check import check_proxies
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.snapshot import (
    ApiNode,
    ApiStatus,
    ClusterSnapshot,
    Machine,
)

ADDRESSES = {"cp1": "fd00::1", "cp2": "fd00::2", "cp3": "fd00::3"}
PLANES = tuple(ADDRESSES)
EARLIER, LATER = "2026-01-01T10:00:00Z", "2026-03-01T10:00:00Z"


def cluster(
    knows: Collection[str] | None,
    *,
    down: Collection[str] = (),
    newer: Collection[str] = (),
    inventory: Mapping[str, str] = ADDRESSES,
) -> ClusterSnapshot[Machine]:
    """knows: the backends of w1, or None if it was not read. newer: the control planes that have joined after w1."""

    def machine(name: str, role: str, *addresses: str) -> Machine:
        created = LATER if name in newer else EARLIER
        return Machine(name, (role,), node=ApiNode(name, name not in down, addresses=addresses, created=created))

    backends = dict.fromkeys(inventory, tuple(ADDRESSES.values()))
    if knows is not None:
        backends["w1"] = tuple(ADDRESSES.get(name, name) for name in knows)
    versions = {name: "" if name in down or inventory[name] != ADDRESSES[name] else "1.37.3" for name in inventory}
    return ClusterSnapshot(
        (*(machine(name, "control_plane", ADDRESSES[name]) for name in inventory), machine("w1", "worker")),
        datetime.now(timezone.utc),
        ApiStatus(versions=versions),
        control_plane_addresses=inventory,
        local_proxies=(*inventory, "w1"),
        proxy_backends=backends,
    )


def needed(snapshot: ClusterSnapshot[Machine], **options: Any) -> list[str]:
    """The control planes that may not stop."""
    return [name for name in PLANES if any(check_proxies(snapshot, [name], **options))]


@pytest.mark.parametrize(
    ("knows", "down", "refused"),
    [
        pytest.param(PLANES, [], [], id="current"),
        pytest.param(["cp1"], [], ["cp1"], id="one"),
        pytest.param(["fd00:0::0001"], [], ["cp1"], id="other-spelling"),
        pytest.param(["cp1", "fd00::99"], [], ["cp1"], id="one-and-a-former-address"),
        pytest.param(["cp1", "cp2"], [], [], id="two"),
        pytest.param(["cp1", "cp2"], ["cp2"], ["cp1"], id="one-of-two-is-down"),
        pytest.param(["cp1"], ["cp1"], [], id="already-cut-off"),
        pytest.param(["cp1"], ["w1"], ["cp1"], id="responds-but-is-not-ready-yet"),
        pytest.param(["cp1"], ["cp2", "cp3"], [], id="no-other-server"),
        pytest.param([], [], [], id="no-proxy-yet"),
    ],
)
def test_a_proxy_that_was_read(knows: list[str], down: list[str], refused: list[str]) -> None:
    assert needed(cluster(knows, down=down)) == refused


@pytest.mark.parametrize(
    ("newer", "down", "refused"),
    [
        pytest.param([], [], [], id="joined-last"),
        pytest.param(["cp3"], [], [], id="joined-after-two"),
        pytest.param(["cp2", "cp3"], [], ["cp1"], id="joined-after-one"),
        pytest.param(PLANES, [], list(PLANES), id="outlived-all"),
        pytest.param(PLANES, ["cp1"], ["cp2", "cp3"], id="repair-of-a-dead-one"),
        pytest.param(PLANES, ["w1"], [], id="dead-worker"),
    ],
)
def test_a_proxy_that_cannot_be_read_knows_the_older_control_planes(
    newer: list[str], down: list[str], refused: list[str]
) -> None:
    assert needed(cluster(None, newer=newer, down=down)) == refused


def test_a_control_plane_that_the_run_starts_first_counts_but_is_not_protected() -> None:
    assert needed(cluster(["cp1", "cp2"], down=["cp2"]), returning=["cp2"]) == []
    assert needed(cluster(["cp2"], down=["cp2"]), returning=["cp2"]) == []


def test_a_control_plane_that_is_about_to_move_serves_at_its_old_address() -> None:
    assert needed(cluster(["cp1"], inventory={**ADDRESSES, "cp1": "fd00::11"})) == ["cp1"]


def test_removed_control_planes_stop_together() -> None:
    snapshot = cluster(["cp1", "cp2"])
    assert not any(check_proxies(snapshot, ["cp1", "cp2"]))
    assert [finding.host for finding in check_proxies(snapshot, ["cp1", "cp2"], permanently=True)] == ["w1"]
    assert not any(check_proxies(snapshot, ["cp1", "cp2"], permanently=True, exempt=["w1"]))


def test_the_only_control_plane_may_restart_but_not_leave_a_node_behind() -> None:
    snapshot = cluster(None, inventory={"cp1": ADDRESSES["cp1"]})
    assert needed(snapshot) == []
    assert needed(snapshot, permanently=True, exempt=["cp1"]) == ["cp1"]


def test_downtime_is_offered_only_by_a_playbook_that_accepts_it() -> None:
    snapshot, repair = cluster(["cp1"]), (Playbook("repair_node", nodes="w1"), Rerun())
    without, offered, accepted = (
        next(check_proxies(snapshot, PLANES, allow_downtime=allowed)) for allowed in (None, False, True)
    )
    assert (without.level, offered.level, accepted.level) == ("fatal", "fatal", "warning")
    assert list(without.next_step.alternatives) == [repair]
    assert list(offered.next_step.alternatives) == [repair, (Rerun(allow_downtime=True),)]
