# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What other operations tell the user about CA rotation. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..common.commands import playbook_command
from ..common.report_rows import Row, names
from ..errors import RefusedError

EXTEND = playbook_command("rotate_ca", rotate_mode="extend")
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


def check_rotation(results: Mapping[str, Mapping[str, Any] | None]) -> list[Row]:
    """A warning for `verify`. results: the node_info result of each host."""
    records = {name: ((result or {}).get("kubernetes") or {}).get("ca_rotation") for name, result in results.items()}
    stages = {name: record["stage"] for name, record in records.items() if record}
    if not stages:
        return []
    found = f"a CA rotation is unfinished, in stage {', '.join(sorted(set(stages.values())))}"
    return [Row("CA rotation", names(list(stages)), "warn", found, FINISH)]
