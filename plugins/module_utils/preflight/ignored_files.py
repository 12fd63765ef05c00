# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuse to create a cluster without the settings that are next to the user's playbook. Some are permanent."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from ..common.findings import Finding, fatal, warning
from ..common.report_rows import names

CHECK = "ignored-file"
MOVE = "Move the file's cluster settings into group_vars or host_vars next to the inventory"


def describe(path: str, variables: Sequence[str]) -> str:
    return f"{path} sets {names(variables)}, but Ansible does not apply that file to an imported playbook"


def check_ignored_files(files: Mapping[str, Sequence[str]], *, creates: bool) -> Iterator[Finding]:
    """files: the collection's variables in each file."""
    for path, variables in files.items():
        yield (fatal if creates else warning)("", CHECK, describe(path, variables), MOVE)
