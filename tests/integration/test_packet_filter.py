# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""packet_filter with a real nftables: a stranger reaches only what is published."""

from __future__ import annotations

import json

from tests.integration.isolated import needs_namespaces, run_isolated
from tests.integration.packet_filter_world import TARGETS

pytestmark = needs_namespaces
PUBLISHED = ["ssh", "api", "node port"]


def test_only_the_cluster_reaches_its_ports_and_networks() -> None:
    found = json.loads(run_isolated("tests.integration.packet_filter_world").stdout)
    assert found["open"] == found["machine"] == found["admitted"] == list(TARGETS)
    assert found["stranger"] == found["forgotten"] == PUBLISHED
    assert set(found["forged"]) <= set(PUBLISHED)
    assert found["leaks"] == [["leak"], []]
    assert {"kubelet", "api"} <= set(found["pod"])
    assert found["check"]["steps"] == found["install"]["steps"]
    assert [found[run]["changed"] for run in ("untouched", "install", "again", "repair")] == [False, True, False, True]
    assert [found[state]["loaded"] for state in ("facts", "flushed")] == [True, False]
    assert found["firewall"] == [["ip", "services"]]
    assert (found["after"], found["files"], found["gone"]) == (found["before"], [], None)
