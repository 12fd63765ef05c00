# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copy large files without SSH compression, which would limit each copy to what one core of the controller can pack."""

from __future__ import annotations

import hashlib
import shlex
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any


@contextmanager
def without_compression(connection: Any) -> Iterator[None]:
    """Compression belongs to the persistent connection, so this opens a second one.

    A ControlPath in ssh_args takes precedence, and the first connection is then used as it is.
    """
    arguments = shlex.split(connection.get_option("ssh_args") or "") if connection.transport == "ssh" else []
    if "-C" not in arguments:
        yield
        return
    saved = {name: connection.get_option(name) for name in ("ssh_args", "control_path")}
    login = repr([connection.get_option(name) for name in ("host", "port", "remote_user")])
    # The path of a socket is limited to about 100 bytes, so this is no longer than Ansible's default.
    default_path = f"%(directory)s/{hashlib.sha256(login.encode()).hexdigest()[:9]}"
    connection.set_option("ssh_args", shlex.join(argument for argument in arguments if argument != "-C"))
    connection.set_option("control_path", f"{saved['control_path'] or default_path}-")
    try:
        yield
    finally:
        for name, value in saved.items():
            connection.set_option(name, value)
