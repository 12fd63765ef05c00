# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a lab machine outside the inventory reaches on a node, for the campaign `cloud`."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager

from lab.releases import release
from tests.e2e.support import Site
from tests.faults.support.objects import api_object

STRANGER, NODE = "lb1", "cp2"
HOST_PORT, NODE_PORT = 8080, 30080
PUBLISHED = {"22", "6443", str(HOST_PORT), str(NODE_PORT)}
CLOSED = {"2379", "2380", "10250", "10256", "pod", "service", "vxlan"}
# Prints the targets that accept a connection, then sends one broadcast frame into flannel's tunnel.
CLIENT = """
import contextlib, json, socket, sys
for name, target in json.loads(sys.argv[2]).items():
    with contextlib.suppress(OSError), socket.create_connection(tuple(target), 2):
        print(name)
frame = bytes([255] * 6 + [2] * 6) + b"\\x88\\xb5" + b"stranger" * 8
socket.socket(type=socket.SOCK_DGRAM).sendto(b"\\x08\\0\\0\\0\\0\\0\\x01\\0" + frame, (sys.argv[1], 8472))
"""
# Creates a file when that frame comes out of the tunnel.
CAPTURE = """
import socket
capture = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(0x88B5))
open("/run/stranger/ready", "w").close()
capture.recv(99)
open("/run/stranger/vxlan", "w").close()
"""


@contextmanager
def published_pod(site: Site) -> Iterator[dict[str, tuple[str, int]]]:
    """Yields the addresses of the pod and its Service."""
    image = release(site.version).test_image
    options = ("--port=80", f"--overrides={json.dumps({'spec': {'nodeName': NODE}})}")
    pod = json.loads(site.kubectl("run", "web", f"--image={image}", *options, "--dry-run=client", "-o", "json"))
    pod["spec"]["containers"][0] |= {
        "args": ["netexec", "--http-port=80"],
        "ports": [{"containerPort": 80, "hostPort": HOST_PORT}],
    }
    spec = {"type": "NodePort", "selector": {"run": "web"}, "ports": [{"port": 80, "nodePort": NODE_PORT}]}
    site.apply(api_object("v1", "Service", "web", spec=spec), pod)
    try:
        site.kubectl("wait", "--for=condition=Ready", "pod/web", "--timeout=120s")
        addresses = site.kubectl("get", "pod/web", "service/web", "-o", "jsonpath={..podIP} {..clusterIP}").split()
        site.on(NODE, "curl", "-sf", "-m2", "--retry", "5", "--retry-all-errors", addresses[1])
        yield {"pod": (addresses[0], 80), "service": (addresses[1], 80)}
    finally:
        site.kubectl("delete", "pod/web", "service/web", "--now")


def reached(site: Site) -> set[str]:
    """Try every port on which the node listens, and send it packets for a pod, a Service and its tunnel."""
    node = site.settings.node(NODE).address
    listening = [line.split()[3] for line in site.on(NODE, "ss", "-Hltn").splitlines()]
    ports = {int(one.rpartition(":")[2]) for one in listening if not one.startswith(("127.", "[::1]"))}
    with published_pod(site) as inside:
        targets = {str(port): (node, port) for port in (*ports, HOST_PORT, NODE_PORT)} | inside
        for address, _port in inside.values():
            site.on(STRANGER, "ip", "route", "replace", address, "via", node)
        # The host masquerades these packets on its bridge, and the nodes behind the NAT do not otherwise reply to it.
        site.on(NODE, "ip", "rule", "add", "priority", "100", "from", inside["pod"][0], "lookup", "main")
        site.on(NODE, "sh", "-c", "rm -rf /run/stranger; mkdir /run/stranger")
        site.on(NODE, "systemd-run", "--collect", "--unit=stranger", "python3", "-c", CAPTURE)
        site.on(NODE, "timeout", "30", "sh", "-c", "until rm /run/stranger/ready 2>/dev/null; do sleep 0.2; done")
        connected = site.on(STRANGER, "python3", "-c", CLIENT, node, json.dumps(targets))
        captured = site.on(NODE, "sh", "-c", "sleep 1; systemctl stop stranger 2>/dev/null; ls /run/stranger")
        site.on(NODE, "ip", "rule", "delete", "priority", "100")
    return {*connected.split(), *captured.split()}


def unless_reaches(site: Site, expected: set[str] = PUBLISHED) -> str:
    found = reached(site)
    return "" if found == expected else f"a stranger reaches {sorted(found)}, expected {sorted(expected)}"
