# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A mock of all upstream servers and of a company mirror, and a firewall that keeps nodes inside the lab."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from lab import network, publications
from lab.network import LABEL
from lab.podman import IMAGE_LABEL, RUN, containers, inside, like_existing
from lab.settings import Settings
from lab.shell import parallel, run, step, wait_for

NODE = "pub1"
UPSTREAM_HOSTS = ("pkgs.k8s.io", "dl.k8s.io", "github.com", "registry.k8s.io", "ghcr.io")
MIRROR = "mirror.lab"
USER = "reader"
READY_TIMEOUT = 30.0
KEYS = "/usr/local/lib/upstream/keys"
SIGN_TIMEOUT = 300.0
# The repositories that `MockUpstream.sign` creates, for kube_source_repository.
RESIGNED = f"https://{MIRROR}/keys/v{{series}}/{{kind}}"
# Seconds until the key in the repository expires. Upstream last renewed its key 13 days before that.
KEY_LIFETIMES = {"renewed": 13 * 86400, "expiring": 120}
CA = "/usr/local/share/ca-certificates/lab-publishers.crt"
# The default route is kept: without it the kernel has no route to Service addresses, which kube-proxy then rewrites.
# The nodes' /etc/hosts is a mount, so it can be written, but not replaced.
FORGET_UPSTREAM = "sed '/# lab upstream$/d' /etc/hosts >/run/hosts && cat /run/hosts >/etc/hosts"
TRUSTED = "/etc/ssl/certs/ca-certificates.crt"
# The files are synced, so that they survive the power cut of a VM.
RESOLVE_UPSTREAM = f"""
set -e
if ! grep -qxF '{{entry}}' /etc/hosts; then
    {FORGET_UPSTREAM}
    echo '{{entry}}' >>/etc/hosts
fi
if ! grep -qxF '{{serial_line}}' {TRUSTED}; then
    printf %s '{{certificate}}' >{CA}
    update-ca-certificates >/dev/null 2>&1
fi
sync /etc/hosts {CA} {TRUSTED}
"""
TRUST_TIMEOUT = 300.0
FENCE_TABLE = "lab_fence"
# Remove other name servers, because a resolver tries the next one after a timeout.
FENCE = """
sed -E '/^nameserver /{{/ {subnet}\\./!d}}' /etc/resolv.conf >/run/resolv.conf && cat /run/resolv.conf >/etc/resolv.conf
nft -f - <<'END'
table inet {table} {{
  set tried {{ type ipv4_addr . inet_service; flags dynamic; size 64; }}
  chain out {{
    type filter hook output priority -200;
    oifname lo accept
    ip daddr {{ {subnet}.0/24, 10.96.0.0/12, 10.244.0.0/16, 127.0.0.0/8, 224.0.0.0/4 }} accept
    meta nfproto ipv6 ip6 daddr {{ fe80::/10, ff00::/8 }} accept
    add @tried {{ ip daddr . th dport }}
    counter reject
  }}
  chain pods {{
    type filter hook forward priority 0;
    ip daddr != {{ {subnet}.0/24, 10.244.0.0/16, 224.0.0.0/4 }} reject
  }}
  # kube-proxy rewrites the address of a Service with endpoints. Packets that it did not rewrite would leave the lab.
  chain services {{
    type filter hook postrouting priority 0;
    ip daddr 10.96.0.0/12 drop
  }}
}}
END
"""
COUNT_REJECTED = "nft -j list chain inet {table} out"


@dataclass(frozen=True)
class MockUpstream:
    """The running server."""

    settings: Settings
    tree: Path

    @property
    def address(self) -> str:
        return self.settings.node(NODE).address

    @property
    def fingerprint(self) -> str:
        """The fingerprint of the key that signs the packages."""
        return (self.tree / "fingerprint").read_text().strip()

    @property
    def password(self) -> str:
        """The password for the mirror."""
        return (self.tree / "tls" / "password").read_text()

    @property
    def company_ca(self) -> str:
        """The CA certificate of the mirror."""
        return (self.tree / "tls" / "company-ca.pem").read_text()

    @property
    def checksums(self) -> dict[str, str]:
        """The value for kube_source_checksums."""
        return publications.own_checksums(self.tree)

    @property
    def all_checksums(self) -> dict[str, str]:
        """The same with the files that the collection does not pin, so that preflight does not warn about them."""
        return publications.all_checksums(self.tree)

    def sign(self, seconds: int) -> str:
        """Serve the packages at RESIGNED, with a new key that expires after `seconds`. Returns its fingerprint."""
        return inside(self.settings, NODE, f"{KEYS} sign {seconds}", timeout=SIGN_TIMEOUT).strip()

    def renew(self) -> None:
        """Renew that key as upstream does: only the next release's repository gets it, and no index is signed again."""
        inside(self.settings, NODE, f"{KEYS} renew", timeout=SIGN_TIMEOUT)

    def with_key(self, kind: str) -> dict[str, str]:
        """Sign the packages with a key of KEY_LIFETIMES. Returns the facts that change."""
        fingerprint = self.sign(KEY_LIFETIMES[kind])
        if kind == "renewed":
            self.renew()
        return {"repository": RESIGNED, "fingerprint": fingerprint}

    def facts(self) -> dict[str, Any]:
        """The settings that a user of the mirror needs."""
        return {
            "mirror": MIRROR,
            "repository": f"https://{MIRROR}/apt/v{{series}}/{{kind}}",
            "fingerprint": self.fingerprint,
            "checksums": self.checksums,
            "ca": self.company_ca,
            "username": USER,
            "password": self.password,
        }

    def fetched(self) -> Counter[str]:
        """Number of downloaded bytes by address."""
        bytes_of: Counter[str] = Counter()
        for line in inside(self.settings, NODE, "cat /srv/log/access.log").splitlines():
            address, _host, _status, amount, _what = line.split(" ", 4)
            bytes_of[address] += int(amount)
        return bytes_of

    def requests(self) -> list[str]:
        """All requests: address, server name, status, bytes, request."""
        return inside(self.settings, NODE, "cat /srv/log/access.log").splitlines()

    def reset_counters(self) -> None:
        """Reset the log of requests."""
        inside(self.settings, NODE, ": >/srv/log/access.log")


def up(settings: Settings, *kube_versions: str) -> MockUpstream:
    """Start the server with these releases, or replace a running one."""
    tree = publications.build_mirror(settings, *kube_versions)
    image, net = publications.image(settings), network.ensure(like_existing(settings))
    down(settings)
    command: list[str | Path] = [*RUN, "--detach", "--name", settings.container(NODE), "--hostname", NODE]
    command += ["--label", f"{LABEL}={settings.name}", "--label", f"{IMAGE_LABEL}={image}", "--log-driver", "none"]
    command += ["--network", net, "--ip", settings.node(NODE).address, "--volume", f"{tree}:/srv/publications:ro"]
    with step("mock upstream server"):
        run([*command, image, "/usr/local/lib/upstream/serve"])
        ask = "curl -skf --resolve registry.k8s.io:443:127.0.0.1 https://registry.k8s.io/v2/"
        wait_for("The mock upstream server", lambda: "{}" in inside(settings, NODE, ask, check=False), READY_TIMEOUT)
    return MockUpstream(settings, tree)


def ensure(settings: Settings, *kube_versions: str) -> MockUpstream:
    """Start the server, unless it is already running with exactly these releases."""
    wanted = MockUpstream(settings, publications.build_mirror(settings, *kube_versions))
    server = containers(settings).get(NODE)
    if server and server.running and inside(settings, NODE, "cat /srv/publications/fingerprint") == wanted.fingerprint:
        return wanted
    return up(settings, *kube_versions)


def down(settings: Settings) -> None:
    """Stop the server."""
    run(["podman", "rm", "--force", "--ignore", "--time", "0", settings.container(NODE)])


def make_known(upstream: MockUpstream, names: Sequence[str]) -> None:
    """Make nodes resolve the upstream host names to this server, and trust its certificates. It is safe to repeat.

    A container forgets the names when it starts again.
    """
    entry = f"{upstream.address} {' '.join((*UPSTREAM_HOSTS, MIRROR))} # lab upstream"
    certificate = (upstream.tree / "tls" / "public-ca.pem").read_text()
    # The first line of a certificate's content has its random serial number.
    script = RESOLVE_UPSTREAM.format(entry=entry, certificate=certificate, serial_line=certificate.splitlines()[1])
    parallel(lambda name: inside(upstream.settings, name, script, timeout=TRUST_TIMEOUT), names)


def fence(settings: Settings, names: Sequence[str]) -> None:
    """Block all traffic from nodes and their pods to the outside of the lab, and count the packets of the nodes."""
    script = FENCE.format(table=FENCE_TABLE, subnet=settings.subnet)
    parallel(lambda name: inside(settings, name, script), names)


def rejected_packets(settings: Settings, names: Sequence[str]) -> dict[str, int]:
    """Number of packets that tried to leave the lab, by node."""

    def count(name: str) -> int:
        chain: dict[str, Any] = json.loads(inside(settings, name, COUNT_REJECTED.format(table=FENCE_TABLE)))
        rules = [entry["rule"]["expr"] for entry in chain["nftables"] if "rule" in entry]
        return sum(part["counter"]["packets"] for rule in rules for part in rule if "counter" in part)

    return dict(zip(names, parallel(count, names)))
