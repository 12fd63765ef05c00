# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What an operator has made different on purpose, for the campaign `deliberate`."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import Playbook, Shell, read_step
from tests.faults.diagnosis.awkward_cluster import WEBHOOK
from tests.faults.diagnosis.diagnosis import Row
from tests.faults.diagnosis.diagnosis_faults import Script, created, kubectl, on
from tests.faults.support.objects import api_object

GPU, MEMLOCK = "/etc/containerd/conf.d/99-nvidia.toml", "/etc/systemd/system/containerd.service.d/memlock.conf"
GPU_RUNTIME = """version = 3
[plugins."io.containerd.cri.v1.runtime".containerd.runtimes.nvidia]
runtime_type = "io.containerd.runc.v2"
"""
FIREWALL = """table inet strict { chain input { type filter hook input priority 0; policy drop;
iif lo accept; ct state established,related accept; ip saddr 10.0.0.0/8 accept; }; }"""
# The address of cp1, so that the traffic stays in the lab.
GATEWAY = "$(awk '/server cp1 /{split($3, address, \":\"); print address[1]; exit}' /etc/haproxy/haproxy.cfg)"


@dataclass(frozen=True)
class DeliberateDifference:
    name: str
    # Matches a command that would change it.
    pattern: str
    # Empty if the installation makes it.
    create: tuple[Script, ...] = ()


DIFFERENCES = (
    DeliberateDifference("a Debian 12 worker", "nsswitch|/etc/alternatives|/etc/default/haproxy"),
    DeliberateDifference("MetalLB with its webhook", r"(delete|patch|replace) .*metallb"),
    DeliberateDifference(
        "a storage network",
        r"storage0|10\.50\.",
        on("w2", "ip link add storage0 up type bridge && ip address add 10.50.0.2/24 dev storage0"),
    ),
    DeliberateDifference(
        "another gateway", r"route \w+ (default|0\.0\.0\.0/0)", on("w2", f"ip route replace default via {GATEWAY}")
    ),
    DeliberateDifference("a default-deny firewall", "inet strict|flush ruleset", on("w1", f"nft '{FIREWALL}'")),
    DeliberateDifference(
        "a closed kubelet port on another interface",
        "public0|-[FPD] INPUT",
        on("w2", "iptables -A INPUT -i public0 -p tcp --dport 10250 -j DROP"),
    ),
    DeliberateDifference(
        "a GPU drop-in", "nvidia", on("w2", f"echo '{GPU_RUNTIME}' >{GPU} && systemctl restart containerd")
    ),
    DeliberateDifference(
        "a unit drop-in",
        "memlock",
        on("w1", f"printf '[Service]\\nLimitMEMLOCK=65536\\n' >{MEMLOCK} && systemctl daemon-reload"),
    ),
    DeliberateDifference(
        "a strict reverse path filter", "rp_filter", on("w2", "sysctl -w net.ipv4.conf.all.rp_filter=1")
    ),
    DeliberateDifference("a VPN's routing rule", "ip rule del", on("cp3", "ip rule add priority 5270 lookup 52")),
    DeliberateDifference(
        "an entry in /etc/hosts", "/etc/hosts", on("cp3,w2", "echo '10.50.0.9 nas.test' >>/etc/hosts")
    ),
    DeliberateDifference(
        "a webhook",
        "team-policy",
        created(
            api_object(
                "admissionregistration.k8s.io/v1",
                "ValidatingWebhookConfiguration",
                "team-policy",
                webhooks=[{**WEBHOOK, "failurePolicy": "Ignore"}],
            )
        ),
    ),
    DeliberateDifference("a quota", "team-quota", kubectl("-n kube-system create quota team-quota --hard=pods=100")),
)


def harmful_advice(rows: Sequence[Row]) -> str:
    """The first command, in any alternative of any row, that touches a difference. "" if there is none."""
    actions = [action for row in rows for actions in read_step(row).alternatives for action in actions]
    for command in (str(action) for action in actions if isinstance(action, Shell | Playbook)):
        for difference in DIFFERENCES:
            if re.search(difference.pattern, command):
                return f"a command touches {difference.name}: {command}"
    return ""
