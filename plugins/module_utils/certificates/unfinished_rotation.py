# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What other operations tell the user while a CA rotation is unfinished. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..common.commands import playbook_command
from ..errors import RefusedError

FINISH = (
    f"Resume it with {playbook_command('rotate_ca')}. Add -e rotate_drop=true to finish it, or "
    "-e rotate_rollback=true to roll it back"
)


def rotation_error(config_map: Mapping[str, Any]) -> RefusedError:
    data = config_map.get("data") or {}
    return RefusedError(
        "This playbook cannot run during a CA rotation, so nothing was changed",
        where="ConfigMap kube-system/quorum-kubeadm-ca-rotation",
        found=f"a rotation started at {data.get('started', 'an unknown time')}, stage {data.get('stage', 'unknown')}",
        next_step=FINISH,
    )
