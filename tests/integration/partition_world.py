# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An isolated dual-stack host that the partition drill cuts off from its neighbour.

Run it as root under `unshare`. It prints its findings as JSON.
"""

from __future__ import annotations

import json
import socket
import subprocess
import sys
import time
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.host import DrillHost, read_partition_support
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.partition_rules import VRRP, Partition
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from tests.integration.firewall_world import NEIGHBOUR, OWN, network
from tests.integration.reset_world import must, private

OWN6, NEIGHBOUR6 = "2001:db8::41", "2001:db8::42"
SSH, ETCD = 2222, 2380
ON_NEIGHBOUR = ("ip", "netns", "exec", "neighbour")
FIREWALL = "add table inet own; add chain inet own early { type filter hook prerouting priority -20; policy accept; }"


def reached() -> list[int]:
    """The ports that the neighbour can connect to, over IPv4 and then IPv6."""
    ports = []
    for family, address in ((socket.AF_INET, OWN), (socket.AF_INET6, OWN6)):
        for port in (SSH, ETCD):
            with socket.create_server((address, port), family=family):
                connect = [*ON_NEIGHBOUR, "timeout", "3", "bash", "-c", f": >/dev/tcp/{address}/{port}"]
                if subprocess.run(connect, capture_output=True, check=False).returncode == 0:
                    ports.append(port)
    return ports


def hears_vrrp() -> bool:
    with socket.socket(socket.AF_INET, socket.SOCK_RAW, VRRP) as listener:
        listener.settimeout(5)
        send = f"from socket import *; socket(AF_INET, SOCK_RAW, {VRRP}).sendto(b'advert', ('{OWN}', 0))"
        must(*ON_NEIGHBOUR, sys.executable, "-c", send)
        return listener.recv(100).endswith(b"advert")


def main() -> None:
    private()
    network()
    must("ip", "addr", "add", f"{OWN6}/64", "dev", "eth0", "nodad")
    must("ip", "-n", "neighbour", "addr", "add", f"{NEIGHBOUR6}/64", "dev", "far", "nodad")
    must("nft", FIREWALL)
    host, machine = Host(), DrillHost()
    findings: dict[str, Any] = {"before": host.run(["nft", "list ruleset"]).out}
    findings["nft_problem"] = read_partition_support(host)["nft_problem"]
    findings["after_dry_run"] = host.run(["nft", "list ruleset"]).out
    large_cluster = [f"2001:db8:1::{number:x}" for number in range(5000)]
    partition = Partition((NEIGHBOUR, NEIGHBOUR6, *large_cluster), (SSH,))
    machine.block_peers(partition, 300)
    with socket.socket() as client:
        client.settimeout(0.2)
        client.connect_ex((NEIGHBOUR, ETCD))
    findings |= {"cut": reached(), "vrrp": hears_vrrp(), "dropped": machine.dropped_packets()}
    machine.unblock()
    findings |= {"ended": reached(), "after": host.run(["nft", "list ruleset"]).out}
    machine.block_peers(partition, 1)
    time.sleep(1)
    findings["expired"] = reached()
    sys.stdout.write(json.dumps(findings))


if __name__ == "__main__":
    main()
