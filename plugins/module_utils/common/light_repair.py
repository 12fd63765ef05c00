# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A repair of one machine that stops no pod of the user. A diagnosis names it, and repair_node carries it out."""

from __future__ import annotations

from dataclasses import dataclass

RESUME, START, RESTART, RESTART_AGENT = "resume", "start", "restart", "restart_agent"
ENABLE_SYSCTL, DELETE_LOGS, RELEASE_ADDRESSES = "enable_sysctl", "delete_logs", "release_addresses"
WRITE_MANIFEST, DISCARD_FILES = "write_manifest", "discard_files"
JOURNAL_MIB = 200
JOURNAL_SIZE = f"{JOURNAL_MIB}M"
# In the order in which a machine is repaired: a daemon may need the space or the setting.
TITLES = {
    DELETE_LOGS: f"delete rotated container logs and the journal beyond {JOURNAL_SIZE} on {{}}",
    ENABLE_SYSCTL: "set {} to 1",
    RESUME: "resume {}",
    DISCARD_FILES: "delete the damaged files that the kubelet creates again, and restart it",
    START: "start {}",
    RESTART: "restart {}",
    RESTART_AGENT: "restart the container {}",
    WRITE_MANIFEST: "write the manifest of {} from the cluster's configuration",
    RELEASE_ADDRESSES: "release the leaked pod addresses",
}


@dataclass(frozen=True)
class LightRepair:
    action: str
    # The process, unit, component, sysctl or mount point.
    target: str = ""

    def __str__(self) -> str:
        return TITLES[self.action].format(self.target)
