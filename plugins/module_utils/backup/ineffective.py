# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find backup settings that are valid, but do not have the intended effect. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator

from .config import BackupConfig, DestinationConfig

TEMPORARY = re.compile(r"/+(?:var/+)?tmp(?:/|$)")
# The keys that only one type of destination reads.
OWN_KEYS = {
    "directory": ("mounted",),
    "ssh": ("host", "port", "user", "key", "host_keys"),
    "s3": ("bucket", "endpoint", "region", "provider", "access_key", "secret_key", "options"),
}


def ineffective_settings(config: BackupConfig) -> Iterator[tuple[str, str]]:
    """Yield what was found, and the next step."""
    for path in (config.directory, *(one.path for one in config.destinations if one.type == "directory")):
        if TEMPORARY.match(path):
            yield f"backups go to {path}, which the system cleans up", "Use a permanent directory, like /var/backups"
    for one in config.destinations:
        unset = DestinationConfig(one.name, one.type)
        others = [key for kind, keys in OWN_KEYS.items() if kind != one.type for key in keys]
        ignored = [key for key in others if getattr(one, key) != getattr(unset, key)]
        if ignored:
            found = f"the destination {one.name} has {', '.join(ignored)}, which the type {one.type} does not use"
            yield found, "Correct its type, or remove these keys"
