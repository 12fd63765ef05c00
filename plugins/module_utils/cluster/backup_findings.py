# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report the backup destinations that receive the PKI unencrypted. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..common.findings import Finding, fatal, warning
from ..common.next_steps import OR, NextStep, SetVariable
from .backup_encryption import ALLOW

CHECK = "backups"
EXPOSED = "the cluster's CA keys and the key that decrypts its Secrets, unencrypted"
ENCRYPT_STEP = NextStep(
    SetVariable("etcd_backup_recipient"),
    " to encrypt them (docs/backups.md)",
    OR,
    ", or accept the risk with ",
    SetVariable(ALLOW, True).saying(f"{ALLOW}: true"),
)


def check_destinations(
    by_host: Mapping[str, Mapping[str, str]], nodes: Mapping[str, Mapping[str, Any]], *, restores: bool = False
) -> list[Finding]:
    """Refuse a new destination, and warn about one that any host already sends unencrypted archives to.

    by_host: the results of `wanted`. nodes: `node` of node_info by host. restores: the hosts that had the
    configuration are lost, and a disaster recovery must not be refused for it.
    """
    existing: set[str] = set()
    for node in nodes.values():
        backups = node.get("backups") or {}
        existing.update(backups.get("unencrypted", ()))
    names = {place: name for destinations in by_host.values() for place, name in destinations.items()}
    findings = []
    for place, name in names.items():
        if restores or place in existing:
            findings.append(warning("", CHECK, f"the backup destination {name} receives {EXPOSED}", ENCRYPT_STEP))
        else:
            findings.append(fatal("", CHECK, f"the backup destination {name} would receive {EXPOSED}", ENCRYPT_STEP))
    return findings
