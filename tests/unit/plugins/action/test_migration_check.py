# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""migration_check: when a migration stops after a node."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.network.migration_check import (
    checked_client_wait,
    require_connectivity,
)


@pytest.mark.parametrize(("check", "status"), [("dns", "fail"), ("probe pods", "warn")])
def test_a_failed_or_denied_test_keeps_the_node_cordoned(check: str, status: str) -> None:
    harmless = [
        {"check": "dns", "status": "warn", "found": "slow"},
        {"check": "probe pods", "status": "ok", "found": ""},
    ]
    require_connectivity("w1", harmless)
    with pytest.raises(RefusedError, match="stays cordoned") as caught:
        require_connectivity("w1", [*harmless, {"check": check, "status": status, "found": "the reason"}])
    assert (caught.value.where, caught.value.found) == ("w1", "the reason")


def test_a_client_may_wait_up_to_the_limit() -> None:
    measurement = {"phases": {"baseline": {"gap": 10}}}
    assert checked_client_wait("w1", measurement, 10) == 10
    assert checked_client_wait("w1", {}, 10) == 0
    with pytest.raises(RefusedError, match=r"waited 10\.0 s while w1"):
        checked_client_wait("w1", measurement, 9)
