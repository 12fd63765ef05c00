# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The clients of a load balancer."""

from __future__ import annotations

from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.module_utils.endpoint import balancer
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host


def test_clients_are_read_from_both_socket_tables(tmp_path: Path) -> None:
    """192.0.2.10:6443 has an open and an old connection. A third client comes and goes between two samples."""
    tables = tmp_path / "proc/net"
    tables.mkdir(parents=True)
    mapped = "0000000000000000FFFF0000"
    rows = ["header", "0: 00000000:192B 00000000:0000 0A", "1: 0A0200C0:192B 070200C0:C001 01"]
    rows += ["2: 0A0200C0:192B 080200C0:C001 06", "3: 0A0200C0:0016 060200C0:C001 01"]
    (tables / "tcp").write_text("\n".join(rows))

    def sleep(seconds: float) -> None:
        if seconds:
            (tables / "tcp6").write_text(f"header\n0: {mapped}0A0200C0:192B {mapped}090200C0:C001 06")

    seen = balancer.watch_clients(Host(str(tmp_path)), [6443], 1, sleep)
    assert {one["address"] for one in seen} == {"192.0.2.10"}
    assert {one["client"]: one["active"] for one in seen} == {"192.0.2.7": True, "192.0.2.8": False, "192.0.2.9": True}
