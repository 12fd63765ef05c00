# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The results of a task on a host that SSH cannot log in to."""

from __future__ import annotations


def unreachable(output: str) -> dict[str, object]:
    return {"unreachable": True, "msg": f"Task failed: Failed to connect to the host via ssh: {output}"}


def changed_key(name: str, file: str = "/srv/operator/.ssh/known_hosts") -> dict[str, object]:
    """The name and the file come after a long warning."""
    lines = (
        "@" * 400,
        f"Offending ED25519 key in {file}:3",
        f"Host key for {name} has changed and you have requested strict checking.",
        "Host key verification failed.",
    )
    return unreachable("\r\n".join(lines))
