# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Replace outdated copies of the repository's key in the RPM database.

dnf imports a key only once, so it never picks up a renewal. rpm builds that check the expiry then reject every package.
"""

from __future__ import annotations

from ..common.next_steps import THEN_RERUN, NextStep
from ..errors import CommandError, KubeadmError
from ..host.host import Host
from ..host.package_manager import last_lines
from .openpgp import read_keys

SHORT_ID = 8


def outdated_keys(host: Host, key_text: str) -> tuple[str, ...]:
    """The gpg-pubkey packages that contain a key of this file, but with an earlier expiry."""
    found = []
    for key in read_keys(key_text, ""):
        name = f"gpg-pubkey-{key.fingerprint[-SHORT_ID:].lower()}"
        answer = host.run(["rpm", "--query", "--queryformat", "%{DESCRIPTION}\\n", name])
        try:
            imported = read_keys(answer.out, name)
        except KubeadmError:
            # The key is not imported yet. dnf imports it with the first package.
            continue
        if all(old.fingerprint == key.fingerprint and old.valid_until < key.valid_until for old in imported):
            found.append(name)
    return tuple(found)


def replace_keys(host: Host, names: tuple[str, ...], key_path: str) -> None:
    """If this is interrupted between the two commands, dnf imports the key with the next package."""
    for command in (["rpm", "--erase", "--allmatches", *names], ["rpm", "--import", key_path]):
        answer = host.run(command)
        if answer.code:
            raise CommandError(
                "The package repository's key cannot be renewed in the RPM database",
                where=key_path,
                found=f"`{' '.join(command)}` failed with exit status {answer.code}: {last_lines(answer)}",
                next_step=NextStep("Fix the problem that rpm reports, ", THEN_RERUN),
            )
