# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Files with credentials on the controller."""

from __future__ import annotations

import os
import tempfile
from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.admin_kubeconfig import DIRECTORY


def write_private(path: str, content: bytes) -> None:
    """Replace a file atomically. It is never readable by others, not even for a moment."""
    path = os.path.realpath(path)  # write through a symbolic link instead of replacing it
    directory = os.path.dirname(path)
    os.makedirs(directory, mode=0o700, exist_ok=True)
    descriptor, temporary = tempfile.mkstemp(dir=directory, prefix=".kubeconfig-")  # mkstemp makes it 0600
    try:
        with os.fdopen(descriptor, "wb") as handle:
            handle.write(content)
            handle.flush()
            os.fsync(handle.fileno())
        os.replace(temporary, path)
    except BaseException:
        os.unlink(temporary)
        raise


def ignore_in_git(dest: str, *, check_mode: bool) -> bool:
    """Add a .gitignore to the default directory, wherever the inventory is. Returns whether it was missing."""
    directory = Path(dest).parent
    marker = directory / ".gitignore"
    if directory.name != DIRECTORY or directory.parent == Path.home() or marker.exists():
        return False
    if directory.exists() and not os.access(directory, os.W_OK):
        return False
    if not check_mode:
        write_private(str(marker), b"# Credentials. Created by quorum.kubeadm.\n*\n")
    return True
