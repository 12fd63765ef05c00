# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Three isolated load balancers that hand the VIP over, and a client on their network.

Run it as root under `unshare`, with the command that runs keepalived. It prints its findings as JSON.
"""

from __future__ import annotations

import json
import subprocess
import sys
import time
from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.polling import wait
from tests.consistency.test_baseline import role_template
from tests.integration.reset_world import must

VIP, CLIENT = "192.0.2.10", "192.0.2.99"
ADDRESSES = {"lb1": "192.0.2.11", "lb2": "192.0.2.12", "lb3": "192.0.2.13"}
MACS = {name: f"02:00:00:00:00:0{number}" for number, name in enumerate(ADDRESSES, 1)}
# Only in some handovers does the master that yields send the last gratuitous ARP.
HANDOVERS = 25
# keepalived repeats its gratuitous ARP after five seconds in any case.
ELECTION_SECONDS, ARP_SECONDS = 0.5, 3.0


def network() -> None:
    must("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", "/run")
    must("ip", "link", "add", "lan", "up", "type", "bridge")
    must("ip", "addr", "add", f"{CLIENT}/24", "dev", "lan")
    # The client learns the VIP's MAC address only from announcements.
    must("sysctl", "-w", "net.ipv4.conf.lan.arp_accept=1")
    for name, address in ADDRESSES.items():
        must("ip", "netns", "add", name)
        must("ip", "link", "add", name, "type", "veth", "peer", "name", "eth0", "address", MACS[name], "netns", name)
        must("ip", "link", "set", name, "master", "lan", "up")
        must("ip", "-n", name, "addr", "add", f"{address}/24", "dev", "eth0")
        must("ip", "-n", name, "link", "set", "eth0", "up")


def configure(name: str) -> None:
    text = role_template(
        "kube_lb",
        "keepalived.conf.j2",
        kube_vip=VIP,
        kube_node_address=ADDRESSES[name],
        kube_lb_interface="eth0",
        kube_lb_peers=[address for peer, address in ADDRESSES.items() if peer != name],
        __kube_lb_vrid=10,
        __kube_lb_script_seconds=1,
        __kube_lb_os={"kube_lb_check_script": "/usr/bin/true"},
    )
    Path(f"/run/{name}.conf").write_text(text, encoding="utf-8")


def start(name: str) -> subprocess.Popen[bytes]:
    files = (f"--use-file=/run/{name}.conf", f"--pid=/run/{name}.pid", f"--vrrp_pid=/run/{name}-vrrp.pid")
    options = ("--vrrp", "--dont-fork", "--log-console", "--no-syslog")
    return subprocess.Popen(["ip", "netns", "exec", name, *sys.argv[1:], *options, *files])


def holders() -> list[str]:
    return [name for name in ADDRESSES if must("ip", "-n", name, "-o", "addr", "show", "to", VIP)]


def arp_problem() -> str:
    names, entry = holders(), must("ip", "neigh", "show", VIP)
    return "" if len(names) == 1 and MACS[names[0]] in entry else f"the VIP is on {names}, but the client has {entry}"


def main() -> None:
    network()
    for name in ADDRESSES:
        configure(name)
    daemons, problems = {name: start(name) for name in ADDRESSES}, []
    for _handover in range(HANDOVERS):
        time.sleep(ELECTION_SECONDS)
        assert not wait(arp_problem, 30, 0.1), arp_problem()
        name = holders()[0]
        daemons[name].terminate()
        time.sleep(ELECTION_SECONDS)
        problems.append(wait(arp_problem, ARP_SECONDS, 0.1))
        daemons[name].wait()
        daemons[name] = start(name)
    sys.stdout.write(json.dumps(problems))


if __name__ == "__main__":
    main()
