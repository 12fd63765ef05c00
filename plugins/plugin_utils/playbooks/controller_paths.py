# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where a run may write on the controller. The project may be read-only, as it can be in AWX."""

from __future__ import annotations

import os
import stat
from pathlib import Path


def write_obstacle(directory: str) -> str:
    """Why no file can be created in this directory, which need not exist yet. "" if one can."""
    real = Path(os.path.realpath(os.path.expanduser(directory)))
    nearest = next(one for one in (real, *real.parents) if os.path.exists(one))
    writable = nearest.is_dir() and os.access(nearest, os.W_OK | os.X_OK)
    return "" if writable else f"{nearest} is not a writable directory"


def ignored_configuration(directory: Path) -> str:
    """A warning if Ansible ignores the ansible.cfg in this working directory, as on a Windows drive in WSL, or ""."""
    path = directory / "ansible.cfg"
    if "ANSIBLE_CONFIG" in os.environ or not path.is_file() or not directory.stat().st_mode & stat.S_IWOTH:
        return ""
    return (
        f"SSH pipelining is off, because Ansible ignores {path} in a world-writable directory. Module arguments, "
        "including keys, go to temporary files on the hosts. Next: Move the project to your Linux home directory, "
        "or point ANSIBLE_CONFIG to that file"
    )


def record_directory(inventory_dir: str, name: str, ansible_home: str, cluster: str) -> str:
    """The directory `name` next to the inventory if it is writable, otherwise one in Ansible's home directory."""
    if inventory_dir and not write_obstacle(os.path.join(inventory_dir, name)):
        return os.path.join(inventory_dir, name)
    return os.path.join(os.path.expanduser(ansible_home), "quorum-kubeadm", "records", cluster, name.lstrip("."))


def shown_path(file: str) -> str:
    """Relative if the file is below the current directory."""
    path = Path(os.path.abspath(file))
    return str(path.relative_to(Path.cwd()) if path.is_relative_to(Path.cwd()) else path)
