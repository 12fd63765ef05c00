# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The inventory checks that upgrade, rolling_restart and upgrade_cni run before they apply the inventory."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.kubeadm.plugins.filter.deprecated import fixed_differences
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.node_checks import check_inventory
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.operations import (
    KubernetesUpgrade,
    NodeOperation,
    RollingRestart,
)
from tests.unit.running_cluster import desired, running
from tests.unit.upgrade_world import OLD, PLANES, inspection, planned


@pytest.mark.parametrize("operation", [KubernetesUpgrade(OLD), RollingRestart(OLD)], ids=["upgrade", "rolling_restart"])
def test_what_the_run_must_not_write_stops_it_and_what_it_applies_does_not(operation: NodeOperation) -> None:
    given = inspection()
    hosts = {name: result["node"] for name, result in given.hosts.items()}
    for name in PLANES:
        wanted = desired(pod_cidr="10.32.0.0/16", api_server_args={"event-ttl": "24h"})
        hosts[name] |= {"running": running(), "desired": wanted}
    found = list(check_inventory(given.snapshot(), operation))
    told = "kube_pod_cidr is 10.32.0.0/16, but the running cluster has 10.244.0.0/16"
    assert [(one.host, one.level, one.found) for one in found] == [(name, "fatal", told) for name in PLANES]
    assert fixed_differences(hosts["cp1"])[0].startswith(f"{told}. Next: Set it back")
    assert fixed_differences(hosts["w1"]) == []


def test_a_renamed_node_is_named() -> None:
    given = inspection()
    hosts = {name: result["node"] for name, result in given.hosts.items()}
    hosts["w1"]["kubernetes"] = {**hosts["w1"]["kubernetes"], "node_name": "w7"}
    (finding,) = planned(given).findings
    assert (finding.host, finding.check, finding.level) == ("w1", "identity", "fatal")
