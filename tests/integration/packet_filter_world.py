# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An isolated node with a pod, and a neighbour that has one address of the cluster and one of a stranger.

Run it as root under `unshare`. It prints its findings as JSON.
"""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall import detect
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.packet_filter import PacketFilter
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.systemd import read_units
from tests.integration.firewall_world import NEIGHBOUR, OWN, network
from tests.integration.reset_world import must, private, write
from tests.integration.support import run_module

STRANGER, POD, SERVICE, FORGED = "10.0.0.99", "10.244.1.2", "10.96.0.10", "10.244.7.7"
TARGETS = {
    "ssh": ("tcp", OWN, 22),
    "api": ("tcp", OWN, 6443),
    "node port": ("tcp", OWN, 30080),
    "etcd": ("tcp", OWN, 2380),
    "kubelet": ("tcp", OWN, 10250),
    "overlay": ("udp", OWN, 8472),
    "pod": ("tcp", POD, 80),
    "pod by udp": ("udp", POD, 53),
    "service": ("tcp", SERVICE, 80),
}
# A pod on another node, while the tunnel is gone.
LEAK = {"leak": ("udp", FORGED, 9)}
NAT = f"""table ip services {{ chain prerouting {{ type nat hook prerouting priority -100;
tcp dport 30080 dnat to {POD}:80; ip daddr {SERVICE} dnat to {POD}; }}; }}"""
# Logs every packet or connection that arrives at one of its ports, which are "tcp/80" and the like.
SERVER = """
import select, socket, sys
servers = {}
for name in sys.argv[1:]:
    server = socket.socket(type=socket.SOCK_STREAM if name.startswith("tcp") else socket.SOCK_DGRAM)
    server.bind(("", int(name[4:])))
    name.startswith("tcp") and server.listen()
    servers[server] = name
print(flush=True)
while True:
    for server in select.select(list(servers), [], [])[0]:
        text = (server.accept()[0] if servers[server].startswith("tcp") else server).recv(99)
        print(text.decode(), file=open("/run/arrived", "a"), flush=True)
"""
CLIENT = """
import contextlib, json, socket, sys, time
for name, (protocol, address, port) in json.loads(sys.argv[2]).items():
    with contextlib.suppress(OSError), socket.socket(type=1 if protocol == "tcp" else 2) as client:
        client.settimeout(1)
        client.bind((sys.argv[1], 0))
        client.connect((address, port))
        client.send(name.encode())
time.sleep(1)
"""


def pod_network() -> None:
    for command in (
        "netns add pod",
        "link add cni0 type veth peer name eth0 netns pod",
        "addr add 10.244.1.1/24 dev cni0",
        "link set cni0 up",
        f"-n pod addr add {POD}/24 dev eth0",
        "-n pod link set eth0 up",
        "-n pod route add default via 10.244.1.1",
        f"-n neighbour addr add {STRANGER}/24 dev far",
        f"-n neighbour addr add {FORGED}/32 dev far",
        f"-n neighbour route add default via {OWN}",
        f"route add default via {NEIGHBOUR}",
    ):
        must("ip", *command.split())
    must("sysctl", "-w", "net.ipv4.ip_forward=1", "net.ipv4.conf.all.rp_filter=0", "net.ipv4.conf.eth0.rp_filter=0")
    must("nft", NAT)


def reached(source: str, namespace: str = "neighbour", targets: dict[str, Any] = TARGETS) -> list[str]:
    write("/run/arrived")
    must("ip", "netns", "exec", namespace, sys.executable, "-c", CLIENT, source, json.dumps(targets))
    arrived = Path("/run/arrived").read_text().splitlines()
    return [name for name in targets if name in arrived]


def facts() -> Any:
    host = Host()
    return detect.read_packet_filter(host, read_units(host, list(detect.UNITS)))


def exercise() -> dict[str, Any]:
    many = {f"x{number}": [f"10.1.{number // 100}.{number % 100 * 2}", "fd00::1"] for number in range(1000)}
    networks = ["10.244.0.0/16", "10.96.0.0/12"]
    config = PacketFilter({"w1": [OWN], "w2": [NEIGHBOUR], **many}, [2380, 10250], [8472], [], networks[:1], networks)
    present = {"state": "present", "config": config.as_json()}
    told: dict[str, Any] = {"before": must("nft", "list", "ruleset"), "open": reached(STRANGER)}
    told["leaks"] = [reached(POD, "pod", LEAK)]
    told["untouched"] = run_module("packet_filter", {"state": "updated", "admit": {"w3": [STRANGER]}})
    told["check"], told["install"] = (run_module("packet_filter", present, check=check) for check in (True, False))
    told |= {"stranger": reached(STRANGER), "machine": reached(NEIGHBOUR), "forged": reached(FORGED)}
    told |= {"pod": reached(POD, "pod"), "again": run_module("packet_filter", present), "facts": facts()}
    told["leaks"].append(reached(POD, "pod", LEAK))
    told["firewall"] = detect.find_firewalls(Host()).tables
    run_module("packet_filter", {"state": "updated", "admit": {"w3": [STRANGER]}, "forget": ["w2"]})
    told |= {"admitted": reached(STRANGER), "forgotten": reached(NEIGHBOUR)}
    must("nft", "flush table inet quorum-kubeadm-filter")
    told["flushed"], told["repair"] = facts(), run_module("packet_filter", present)
    run_module("packet_filter", {"state": "absent"})
    told |= {"after": must("nft", "list", "ruleset"), "gone": facts()}
    told["files"] = [str(path) for path in Path("/etc").rglob("*filter*") if "quorum" in str(path)]
    return told


def main() -> None:
    private()
    Path("/run/units").mkdir()
    network()
    pod_network()
    node = [f"{protocol}/{port}" for protocol, address, port in TARGETS.values() if address == OWN]
    commands = [
        [sys.executable, "-c", SERVER, *node],
        ["ip", "netns", "exec", "pod", sys.executable, "-c", SERVER, "tcp/80", "udp/53"],
        ["ip", "netns", "exec", "neighbour", sys.executable, "-c", SERVER, "udp/9"],
    ]
    servers = [subprocess.Popen(command, stdout=subprocess.PIPE) for command in commands]
    try:
        assert all(server.stdout and server.stdout.readline() for server in servers)
        print(json.dumps(exercise()))
    finally:
        for server in servers:
            server.kill()


if __name__ == "__main__":
    main()
