# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""System users for services, created with systemd-sysusers."""

from __future__ import annotations

import grp
import pwd
import re
from typing import Callable

from ..errors import CommandError, InputError
from .atomic_write import sync_files
from .host import Host

NAME = re.compile(r"[a-z_][a-z0-9_-]{0,30}", re.ASCII)


def account_exists(name: str) -> bool:
    """Whether the user and a group with the same name exist."""
    try:
        pwd.getpwnam(name)
        grp.getgrnam(name)
    except KeyError:
        return False
    return True


def missing_users(names: list[str], exists: Callable[[str], bool] = account_exists) -> tuple[str, ...]:
    """The users that have to be created."""
    for name in names:
        if not NAME.fullmatch(name):
            raise InputError("Invalid system user name", found=repr(name[:80]), next_step="Correct `users`")
    return tuple(name for name in dict.fromkeys(names) if not exists(name))


def make_users(host: Host, names: tuple[str, ...]) -> None:
    """Create the users, each with a group of the same name, no login shell and no home directory."""
    if not names:
        return
    answer = host.run(["systemd-sysusers", "--inline", *(f'u {name} - "quorum.kubeadm"' for name in names)])
    if answer.code:
        raise CommandError(
            f"systemd-sysusers could not create {', '.join(names)}",
            where="/etc/passwd, /etc/group",
            found=answer.text,
            next_step="Create the user manually, as a system user with a group of the same name",
        )
    sync_files(host.real(f"/etc/{name}") for name in ("passwd", "group", "shadow", "gshadow"))
