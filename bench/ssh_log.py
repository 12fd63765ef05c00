# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Count a playbook's remote calls from outside Ansible, by wrapping the ssh, sftp and scp binaries."""

from __future__ import annotations

import os
import shlex
import tempfile
from pathlib import Path

# ssh takes the host and then one command. sftp and scp take it in brackets. Only the host is logged, never a command.
# `ssh -O` talks to the local control socket, so it is not a remote call.
WRAPPER = r"""#!/bin/sh
host= previous= control=
for argument in "$@"; do
    case {binary}:$argument in
    ssh:-O) control=yes ;;
    ssh:*) host=$previous previous=$argument ;;
    *:\[*\]*) host=${{argument#\[}}; host=${{host%%\]*}} ;;
    esac
done
[ -n "$control" ] || [ -z "$host" ] || printf '%s\n' "$host" >>{log}
exec {binary} "$@"
"""


def counting_environment(report: Path) -> dict[str, str]:
    """Environment variables that make one ansible-playbook run write its report to this path."""
    folder = Path(tempfile.mkdtemp(prefix="ssh-calls-", dir=report.parent))
    log = folder / "log"
    log.touch()
    callbacks = [str(Path(__file__).with_name("callback_plugins")), os.environ.get("ANSIBLE_CALLBACK_PLUGINS", "")]
    environment = {
        "ANSIBLE_CALLBACK_PLUGINS": os.pathsep.join(filter(None, callbacks)),
        "ANSIBLE_CALLBACKS_ENABLED": "ssh_calls",
        "SSH_CALLS_REPORT": str(report),
        "SSH_CALLS_LOG": str(log),
    }
    for binary in ("ssh", "sftp", "scp"):
        wrapper = folder / binary
        wrapper.write_text(WRAPPER.format(binary=binary, log=shlex.quote(str(log))), encoding="utf-8")
        wrapper.chmod(0o755)
        environment[f"ANSIBLE_{binary.upper()}_EXECUTABLE"] = str(wrapper)
    return environment
