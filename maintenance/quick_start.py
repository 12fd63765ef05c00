# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the README's quick start against one fresh machine: `python3 -m maintenance.quick_start ADDRESS USER`.

This installs Kubernetes on that machine. The user must be able to log in with an SSH key and to use sudo without a
password, and the host key must be known. Needs only Python's standard library.
"""

from __future__ import annotations

import argparse
import shlex
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path

from tests import page_commands, quick_start

EXAMPLE_USER, INVENTORY = "ubuntu", "cluster"


def script(address: str, user: str, inventory_files: Sequence[Path] = ()) -> str:
    """A shell script that prints and runs each command, and stops at the first failure."""
    example = quick_start.EXAMPLES[0]
    start = quick_start.read([example])
    init = page_commands.substitute(start.init, {example: shlex.quote(address), EXAMPLE_USER: shlex.quote(user)})
    copies = [shlex.join(["cp", "-R", str(path.absolute()), f"{INVENTORY}/"]) for path in inventory_files]
    commands = [start.install, init, *copies, start.site, start.kubectl]
    # `set -e` would ignore a failure on the left of &&.
    return "".join(f"echo {shlex.quote('$ ' + command)}\n{command} || exit\n" for command in commands)


def main(argv: Sequence[str] | None = None) -> int:
    """Returns the exit status of the command that failed, or 0."""
    parser = argparse.ArgumentParser(prog="python3 -m maintenance.quick_start", description=__doc__)
    parser.add_argument("address", help="the machine's IP address or DNS name")
    parser.add_argument("user", help="the SSH user")
    parser.add_argument(
        "--inventory-file",
        action="append",
        default=[],
        type=Path,
        metavar="PATH",
        help=f"a file or directory to copy into {INVENTORY}/ between init and site; can be repeated",
    )
    options = parser.parse_args(argv)
    for path in options.inventory_file:
        if not path.exists():
            parser.error(f"{path} does not exist")
    text = script(options.address, options.user, options.inventory_file)
    return subprocess.run(["bash", "-c", text], cwd=quick_start.ROOT, check=False).returncode


if __name__ == "__main__":
    sys.exit(main())
