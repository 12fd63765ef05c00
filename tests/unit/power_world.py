# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Results of machine_info, for the tests of reboot, shutdown and startup."""

from __future__ import annotations

import time
from typing import Any

RUNNING = {"active": "active", "starts_at_boot": True}


def machine_state(
    name: str, stage: str = "", *, rebooted: bool = False, age: float = 60, **more: Any
) -> dict[str, Any]:
    """A healthy machine. With `stage`, it has a record that is `age` seconds old."""
    boot = f"boot-of-{name}/1"
    record = {"stage": stage, "boot": "earlier/1" if rebooted else boot, "time": time.time() - age}
    record["selection"] = more.pop("selection", "")
    return {"boot": boot, "record": record, "services": {"kubelet.service": RUNNING}, "backends_up": 3, **more}
