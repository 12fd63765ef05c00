# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of a host's shared keys, for the plans that do not read node_info."""

from __future__ import annotations

from typing import Any

from .damaged_files import SHARED_FILES, damage
from .host import Host
from .operations import CA_ROTATION, RESTORE, read_unfinished
from .shared_keys import read_key_marks, read_missing_keys

KEY = "shared_keys"


def read_damaged_keys(host: Host) -> dict[str, str]:
    damaged = {path: found for path in SHARED_FILES if (found := damage(path, host.read_text(path)))}
    return damaged | read_missing_keys(host)


def report_keys(host: Host) -> dict[str, Any]:
    """Empty during an operation that writes these files, because nothing must keep it from resuming."""
    if read_unfinished(host).keys() & {CA_ROTATION.name, RESTORE.name}:
        return {KEY: {}}
    return {KEY: {"damaged": read_damaged_keys(host), "key_marks": read_key_marks(host)}}
