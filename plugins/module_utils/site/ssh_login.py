# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An ssh command that runs something as root on a host, the way that Ansible logs in to it. Pure."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

# These tune Ansible's own connections. SetEnv may hold a secret.
LEFT_OUT = re.compile(r"(?i)Control|ServerAlive|SetEnv|BatchMode")
# Any other proxy command, such as sshpass or ncat, may have a password among its arguments.
UNKNOWN_PROXY = re.compile(r"(?is)ProxyCommand(?![\s=]+(?:none$|(?:\S*/)?ssh\s(?!.*(?:pass|ProxyCommand))))")
PROXY_PLACEHOLDER = "ProxyCommand=YOUR_PROXY_COMMAND"


@dataclass(frozen=True)
class SshLogin:
    """Empty fields are left to the user's SSH configuration."""

    host: str
    user: str = ""
    port: str = ""
    key_file: str = ""
    # Ansible's ssh_args, ssh_common_args and ssh_extra_args.
    arguments: str = ""
    # The become method, such as sudo.
    become: str = ""
    asks_password: bool = False

    def as_root(self, command: Sequence[str]) -> str:
        become = "" if self.user == "root" else self.become
        remote = ["su", "-c", shlex.join(command)] if become == "su" else [*filter(None, [become]), *command]
        return shlex.join(
            [
                "ssh",
                *(["-t"] if become and self.asks_password else []),
                *(["-p", self.port] if self.port else []),
                *(["-i", self.key_file] if self.key_file else []),
                *_printable(self.arguments),
                f"{self.user}@{self.host}" if self.user else self.host,
                # The remote shell splits the words again.
                *map(shlex.quote, remote),
            ]
        )


def _printable(arguments: str) -> Iterator[str]:
    words = iter(shlex.split(arguments))
    for word in words:
        if word.startswith("-o"):
            option = word[2:] or next(words, "")
            if not LEFT_OUT.match(option):
                yield from ("-o", PROXY_PLACEHOLDER if UNKNOWN_PROXY.match(option) else option)
        elif word != "-C":
            yield word
