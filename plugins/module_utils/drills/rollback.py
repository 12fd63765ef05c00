# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A drill's automatic rollback: a program on the target host that runs on a timer and at boot.

It needs neither the controller nor SSH, and for most drills it does not need the API.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import asdict, dataclass
from typing import Any

from ..common import paths
from ..errors import InputError
from .catalog import DRILLS, Drill

# This file exists while a drill is in progress.
STATE = paths.DRILL_RECORD
PROGRAM = "/usr/local/lib/quorum-kubeadm/drill.pyz"
UNITS = "/etc/systemd/system"
SERVICE, TIMER = "quorum-kubeadm-drill.service", "quorum-kubeadm-drill.timer"
# The drop-in is in /run, so after a reboot the service starts normally.
DROP_IN = "/run/systemd/system/{}.d/99-quorum-kubeadm-drill.conf"
STAYS_STOPPED = "# Kept by quorum.kubeadm.\n[Service]\nRestart=no\n"

SERVICE_TEXT = f"""\
# Kept by quorum.kubeadm.
[Unit]
Description=End a drill of the Kubernetes cluster
ConditionPathExists={STATE}
After=network-online.target containerd.service kubelet.service
# It tries until it succeeds.
StartLimitIntervalSec=0

[Service]
Type=oneshot
ExecStart=/usr/bin/python3 -I {PROGRAM}
Restart=on-failure
RestartSec=5s
TimeoutStartSec=5min

[Install]
WantedBy=multi-user.target
"""
TIMER_TEXT = """\
# Kept by quorum.kubeadm.
[Unit]
Description=End a drill of the Kubernetes cluster

[Timer]
# Each daemon-reload would restart OnActiveSec.
OnStartupSec={deadline:.1f}s
AccuracySec=100ms
"""


@dataclass(frozen=True)
class ArmedDrill:
    """The state that the host needs to roll back a drill."""

    name: str
    node: str
    seconds: int  # until the automatic rollback
    # API server URLs, starting with the VIP. They are only needed to uncordon a node.
    endpoints: tuple[str, ...] = ()

    @property
    def drill(self) -> Drill:
        return DRILLS[self.name]

    def as_text(self) -> str:
        return json.dumps(asdict(self)) + "\n"


def parse_armed(text: str) -> ArmedDrill:
    try:
        raw: Mapping[str, Any] = dict(json.loads(text))
        known = DRILLS[raw["name"]]
        return ArmedDrill(known.name, str(raw["node"]), int(raw["seconds"]), tuple(raw["endpoints"]))
    except (ValueError, TypeError, KeyError) as exc:
        step = f"If static pods or services are stopped on this machine, start them, then delete {STATE}"
        raise InputError("The drill's state file cannot be read", where=STATE, found=str(exc), next_step=step) from exc


def unit_files(deadline: float) -> dict[str, str]:
    """Return the content of each unit file by path. deadline: the rollback's time in seconds since systemd started."""
    return {f"{UNITS}/{SERVICE}": SERVICE_TEXT, f"{UNITS}/{TIMER}": TIMER_TEXT.format(deadline=deadline)}
