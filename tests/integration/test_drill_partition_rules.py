# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The partition drill with a real nftables, over IPv4 and IPv6."""

from __future__ import annotations

import json
from typing import Any

from tests.integration.isolated import needs_namespaces, run_isolated
from tests.integration.partition_world import ETCD, SSH

pytestmark = needs_namespaces


def test_only_ssh_and_vrrp_pass_until_the_partition_ends_or_expires() -> None:
    done = run_isolated("tests.integration.partition_world")
    found: dict[str, Any] = json.loads(done.stdout)
    assert found["nft_problem"] == ""
    assert (found["cut"], found["vrrp"]) == ([SSH, SSH], True)
    assert min(found["dropped"].values()) > 0
    assert found["ended"] == found["expired"] == [SSH, ETCD, SSH, ETCD]
    assert "table inet own" in found["before"]
    assert found["before"] == found["after_dry_run"] == found["after"]
