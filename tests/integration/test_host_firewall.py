# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""host_firewall with a real nftables: a neighbour reaches what the cluster needs, and nothing else."""

from __future__ import annotations

import json
from typing import Any

from tests.integration.firewall_world import KUBELET, SSH
from tests.integration.isolated import needs_namespaces, run_isolated

pytestmark = needs_namespaces


def test_ports_are_opened_for_the_cluster_and_closed_again() -> None:
    done = run_isolated("tests.integration.firewall_world")
    found: dict[str, Any] = json.loads(done.stdout)
    assert found["closed"] == [SSH]
    assert found["plan"]["findings"] == [], "nothing is left to the user"
    assert found["check"]["steps"] == found["open"]["steps"]
    assert found["reached"] == found["after_reboot"] == [SSH, KUBELET]
    assert not found["again"]["changed"]
    assert found["settled"] == {"findings": [], "openings": []}
    assert found["end"]["changed"]
    assert found["after"] == found["before"]
    assert found["files"] == []
