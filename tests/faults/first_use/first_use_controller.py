# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A new user's shell: an empty home directory, a clean environment, and DNS names for the lab's machines.

ssh reads the home directory from /etc/passwd, not from $HOME. Each command therefore runs in a private mount namespace,
with its own /etc/passwd, /etc/hosts and /home, and without kubectl. The files of this machine do not change.
"""

from __future__ import annotations

import os
import re
import shutil
from collections.abc import Mapping
from pathlib import Path, PurePosixPath

from lab import conda
from lab.shell import run

USER, ID = "newcomer", 47111
HOME = PurePosixPath("/home", USER)
# This directory belongs to the test, so that the home directory starts empty.
TOOLS = PurePosixPath("/home/tools")
# pip needs these to reach the package index.
INHERITED = re.compile(r"PIP_\w+|(?i:(?:https?|no)_proxy)|SSL_CERT_(?:FILE|DIR)|REQUESTS_CA_BUNDLE")
ENTER = f"""
set -e
for name in passwd group hosts; do mount --bind "$0/$name" "/etc/$name"; done
mount --rbind "$0/home" /home
for path in /usr/local/bin/kubectl /usr/bin/kubectl; do [ ! -e $path ] || mount --bind /dev/null $path; done
cd {HOME}
exec setpriv --reuid {ID} --regid {ID} --clear-groups env -i "$@"
"""
# As in a terminal, variables and the current directory last from one command to the next.
SESSION = f"""
. {TOOLS}/session && cd "$(cat {TOOLS}/directory)" || exit
trap 'export -p >{TOOLS}/session; pwd >{TOOLS}/directory' EXIT
set -a
eval "$0"
"""


def environment(inherited: Mapping[str, str]) -> dict[str, str]:
    """The variables of a new login."""
    own = {"HOME": str(HOME), "USER": USER, "LOGNAME": USER, "SHELL": "/bin/bash", "LANG": "C.UTF-8"}
    own["PATH"] = f"{TOOLS}/bin:/usr/local/bin:/usr/bin:/bin"
    return {name: value for name, value in inherited.items() if INHERITED.fullmatch(name)} | own


class Controller:
    """All state is in the directory `root`, so that another process can continue the session."""

    def __init__(self, root: Path) -> None:
        self.root = root

    def _outside(self, path: PurePosixPath) -> Path:
        return self.root / path.relative_to("/")

    def create(self) -> None:
        """Start again, with nothing but an SSH key."""
        self.disconnect()
        shutil.rmtree(self.root, ignore_errors=True)
        self._outside(TOOLS / "bin").mkdir(parents=True)
        additions = {"passwd": f"{USER}:x:{ID}:{ID}::{HOME}:/bin/bash\n", "group": f"{USER}:x:{ID}:\n", "hosts": ""}
        for name, line in additions.items():
            (self.root / name).write_text(Path("/etc", name).read_text(encoding="utf-8") + line, encoding="utf-8")
        self._outside(TOOLS / "session").touch()
        self._outside(TOOLS / "directory").write_text(str(HOME), encoding="utf-8")
        self._outside(HOME / ".ssh").mkdir(mode=0o700, parents=True)
        run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", USER, "-f", self.path(f"{HOME}/.ssh/id_ed25519")])
        run(["chown", "-R", f"{ID}:{ID}", self._outside(HOME), self._outside(TOOLS)])

    @property
    def public_key(self) -> str:
        return self.path(f"{HOME}/.ssh/id_ed25519.pub").read_text(encoding="utf-8").strip()

    def argv(self, command: str) -> list[str]:
        """The command line that runs a shell command as the user."""
        variables = [f"{name}={value}" for name, value in environment(os.environ).items()]
        namespace = ["unshare", "--mount", "--propagation", "private", "sh", "-c", ENTER, str(self.root)]
        return [*namespace, *variables, "bash", "-c", SESSION, command]

    def path(self, name: str) -> Path:
        """Where a file of the user is stored. A relative name starts at the shell's current directory."""
        current = self._outside(TOOLS / "directory").read_text(encoding="utf-8").strip()
        return self._outside(PurePosixPath(current, name))

    def write(self, name: str, content: str | bytes) -> None:
        """Write a file as the user."""
        data = content.encode() if isinstance(content, str) else content
        run([*self.argv('mkdir -p "$(dirname "$1")" && cat >"$1"'), name], stdin=data)

    def provide(self, binary: Path) -> None:
        """Put a binary into the user's PATH."""
        target = self._outside(TOOLS / "bin" / binary.name)
        shutil.copyfile(binary, target)
        target.chmod(0o755)

    def provide_python(self, series: str) -> None:
        """Put another Python into the user's PATH, under a name such as python3.14."""
        prefix, name = TOOLS / "python", f"python{series}"
        conda.install_python(series, self._outside(prefix), Path(prefix))
        self._outside(TOOLS / "bin" / name).symlink_to(prefix / "bin" / name)

    def withdraw(self, name: str) -> None:
        self._outside(TOOLS / "bin" / name).unlink(missing_ok=True)

    @property
    def hosts(self) -> Path:
        """The user's /etc/hosts."""
        return self.root / "hosts"

    def resolve(self, name: str, *addresses: str) -> None:
        """Make a DNS name resolve to these addresses, in this order."""
        others = [line for line in self.hosts.read_text(encoding="utf-8").splitlines() if line.split()[1:] != [name]]
        self.hosts.write_text("\n".join([*others, *(f"{one} {name}" for one in addresses), ""]), encoding="utf-8")

    def disconnect(self) -> None:
        """Close the SSH connections that Ansible keeps open."""
        for socket in self._outside(HOME / ".ansible" / "cp").glob("*"):
            # The full path can be too long for a socket address.
            run(["ssh", "-F", "none", "-S", socket.name, "-O", "exit", "lab"], cwd=socket.parent, check=False)
