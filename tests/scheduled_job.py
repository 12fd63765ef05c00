# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The manual's CI job that patches a cluster, as the campaigns read it."""

from __future__ import annotations

from pathlib import Path

import yaml

from tests import page_commands

PAGE = Path(__file__).resolve().parent.parent / "docs" / "maintenance.md"


def commands() -> list[str]:
    """The playbook commands of the job's last step. The job stops at the first one that fails."""
    (workflow,) = page_commands.blocks(page_commands.section(PAGE, "Patch on a schedule"), "yaml")
    script: str = yaml.safe_load(workflow)["jobs"]["patch"]["steps"][-1]["run"]
    return script.splitlines()
