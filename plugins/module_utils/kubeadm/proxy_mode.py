# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Warn about a mode of kube-proxy that upstream is removing. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..common.findings import Finding, warning
from ..common.next_steps import NextStep, Playbook, SetVariable

CHECK = "proxy mode"
VARIABLE = "kube_control_plane_kube_proxy_config"


def check_proxy_mode(config: Mapping[str, Any]) -> list[Finding]:
    """config: the KubeProxyConfiguration in the cluster's ConfigMap."""
    if config.get("mode") != "ipvs":
        return []
    found = "kube-proxy uses IPVS, which Kubernetes plans to disable by default in 1.40 and to remove in 1.43"
    step = NextStep(
        SetVariable(VARIABLE).saying(f"Set {VARIABLE}: {{mode: nftables}}, keeping its other keys"),
        ", then run ",
        Playbook("site"),
        ". This interrupts connections to Services: see docs/dns.md#switch-from-ipvs",
    )
    return [warning("", CHECK, found, step)]
