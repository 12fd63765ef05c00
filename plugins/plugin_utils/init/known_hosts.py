# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fetch the SSH host keys that the controller does not know, and print the command that accepts exactly those.

ssh itself fetches them, because ssh-keyscan knows nothing of aliases, ports and jump hosts in ~/.ssh/config.
"""

from __future__ import annotations

import base64
import hashlib
import os
import re
import shlex
import subprocess
import tempfile
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.host_keys import describe_rejected_key

# With the other values of StrictHostKeyChecking, the user has told ssh to accept new keys.
REFUSES_NEW_KEYS = ("ask", "true", "yes")
# The probe offers no credentials, so it never logs in to a machine whose key is unverified.
PROBE_OPTIONS = (
    "StrictHostKeyChecking=accept-new",
    "PreferredAuthentications=none",
    "BatchMode=yes",
    "ControlPath=none",
    "ClearAllForwardings=yes",
    "ForwardAgent=no",
    "UpdateHostKeys=no",
    "LogLevel=ERROR",
)
NO_CONNECTION = re.compile(r"^ssh: (?:connect to host|Could not resolve hostname) .*", re.MULTILINE)
KEY_LINE = re.compile(r"[\w.,:%@\[\]|=+/-]+ [\w.@-]+ [A-Za-z0-9+/]+=*", re.ASCII)


@dataclass(frozen=True)
class KeyProbe:
    # The lines that ssh would add to `file`. Empty if it knows the key.
    lines: Sequence[str] = ()
    file: str = ""
    # Why ssh cannot connect.
    problem: str = ""


def _run(command: Sequence[str], seconds: float) -> subprocess.CompletedProcess[str]:
    """In a session without a terminal, not even the ssh of a jump host can prompt."""
    return subprocess.run(
        command,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        errors="replace",
        timeout=seconds,
        start_new_session=True,
        check=False,
    )


def _fetch(program: str, arguments: Sequence[str], files: Sequence[str], seconds: float) -> KeyProbe:
    """ssh reads all files, and adds a new key to the first, which is a temporary one."""
    with tempfile.NamedTemporaryFile("r", encoding="utf-8", prefix="known_hosts") as received:
        listed = " ".join(f'"{path}"' for path in (received.name, *files))
        options = [word for option in (*PROBE_OPTIONS, f"UserKnownHostsFile={listed}") for word in ("-o", option)]
        errors = _run([program, *options, *arguments, "true"], seconds).stderr
        lines = [line for line in received.read().splitlines() if KEY_LINE.fullmatch(line)]
    if lines:
        return KeyProbe(lines, files[0])
    failure = NO_CONNECTION.search(errors)
    return KeyProbe(problem=describe_rejected_key(errors) or (failure[0].strip() if failure else ""))


def probe_host_key(program: str, arguments: Sequence[str], seconds: float) -> KeyProbe:
    """arguments: those with which Ansible calls ssh, ending with the host. Changes none of the user's files."""
    try:
        printed = _run([program, "-G", *arguments], seconds).stdout
        settings = {name: value for name, _space, value in (line.partition(" ") for line in printed.splitlines())}
        if settings.get("stricthostkeychecking") not in REFUSES_NEW_KEYS:
            return KeyProbe()
        files = re.split(r" (?=[/~])", settings.get("userknownhostsfile", os.devnull))
        return _fetch(program, arguments, [os.path.expanduser(path) for path in files], seconds)
    except subprocess.TimeoutExpired:
        return KeyProbe(problem=f"ssh got no answer within {seconds:.0f} seconds")
    except OSError as exc:
        return KeyProbe(problem=f"the Ansible host cannot run {program}: {exc.strerror}")


def fingerprint(line: str) -> str:
    """The type of the key in a line of known_hosts, and its fingerprint as `ssh-keygen -l` prints it."""
    _names, kind, key = line.split()
    digest = base64.b64encode(hashlib.sha256(base64.b64decode(key)).digest()).decode()
    return f"{kind} SHA256:{digest.rstrip('=')}"


def _append_command(file: Path, lines: Iterable[str]) -> str:
    prepare = "" if file.parent.is_dir() else f"mkdir -p -m 700 {shlex.quote(str(file.parent))} && "
    content = file.read_bytes() if os.access(file, os.R_OK) else b""
    # Without this, the first new key would continue the file's last line.
    separator = [""] if content and not content.endswith(b"\n") else []
    return f"{prepare}printf '%s\\n' {shlex.join([*separator, *dict.fromkeys(lines)])} >> {shlex.quote(str(file))}"


def accept_command(probes: Iterable[KeyProbe]) -> str:
    """The command contains the keys. Fetching them again could accept others than the user has compared."""
    by_file: dict[str, list[str]] = {}
    for probe in probes:
        by_file.setdefault(probe.file, []).extend(probe.lines)
    return " && ".join(_append_command(Path(file), lines) for file, lines in by_file.items())
