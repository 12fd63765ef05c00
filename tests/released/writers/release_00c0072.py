# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# The imports resolve only in a checkout of that release.
# mypy: ignore-errors
"""Lets release 00c0072 write its upgrade record."""

from __future__ import annotations

from pathlib import Path
from unittest import mock

from ansible.plugins.action import ActionBase
from sample_file import write_missing

from tests.unit.plugins.action.test_upgrade_record import PLAN, note


def upgrade_record(folder: Path) -> None:
    """An upgrade that has finished."""

    def validated(action: ActionBase, argument_spec: dict) -> tuple[None, dict]:
        return None, {key: action._task.args.get(key, option.get("default")) for key, option in argument_spec.items()}

    path = str(folder / "controller" / ".upgrades" / "upgrade")
    with mock.patch.multiple(ActionBase, run=lambda *_arguments: {}, validate_argument_spec=validated):
        note(path, "begun", cluster="prod", plan=PLAN)
        for node in ("cp1", "cp2", "w1"):
            note(path, "node", node=node)
            note(path, "step", node=node, step="finished", told="1.36.3", results=[{"changed": True}])
        note(path, "done", after={"w1": {"kubelet_version": "1.36.3", "manifests": {}}})


if __name__ == "__main__":
    write_missing("00c0072", upgrade_record)
