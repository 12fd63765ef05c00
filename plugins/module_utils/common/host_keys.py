# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognize that SSH has rejected a host's key, and say how to fix that. Pure. No key is ever accepted for the user."""

from __future__ import annotations

import re
import shlex

from .next_steps import CONTROLLER, THEN_RERUN, Manual, NextStep, Shell
from .urls import split_endpoint

REJECTED = "Host key verification failed"
CHANGED_HOST = re.compile(r"[Hh]ost key for (\S+) has changed")
CHANGED_FILE = re.compile(r"Offending \S+ key in (.+?):\d+")
UNKNOWN_HOST = re.compile(r"host key is known for (\S+) ")
CHANGED, UNKNOWN = "its SSH host key has changed", "its SSH host key is not known"
# These read a description back, because plans carry the problem of a host as text.
DESCRIBED_CHANGE = re.compile(
    rf"{CHANGED}\. If the machine was reinstalled, remove the old key: (ssh-keygen .*-R (\S+))"
)
DESCRIBED_UNKNOWN = re.compile(rf"{UNKNOWN}(?: for (\S+))?\.")


def describe_rejected_key(ssh_output: str) -> str:
    """The problem and its fix in one line, for any report of an unreachable host. Empty for other SSH errors."""
    if changed := CHANGED_HOST.search(ssh_output):
        file = CHANGED_FILE.search(ssh_output)
        command = shlex.join(["ssh-keygen", *(["-f", file[1]] if file else []), "-R", changed[1]])
        return f"{CHANGED}. If the machine was reinstalled, remove the old key: {command}"
    if REJECTED in ssh_output:
        unknown = UNKNOWN_HOST.search(ssh_output)
        name = f" for {shlex.quote(unknown[1])}" if unknown else ""
        return f"{UNKNOWN}{name}. Log in once with ssh, and check its fingerprint"
    return ""


def host_key_step(problem: str) -> NextStep:
    """The next step for a problem from describe_rejected_key. Empty for any other problem."""
    if changed := DESCRIBED_CHANGE.search(problem):
        return NextStep(
            Manual("Make sure that the machine was reinstalled, because an attacker would also have another key"),
            ". Remove the old key on the Ansible host: ",
            Shell(changed[1], CONTROLLER),
            "; ",
            _accept(changed[2]),
        )
    unknown = DESCRIBED_UNKNOWN.search(problem)
    return NextStep("On the Ansible host, ", _accept(unknown[1] or "ADDRESS")) if unknown else NextStep()


def _accept(quoted_name: str) -> NextStep:
    """known_hosts calls a host with another port than 22 [HOST]:PORT."""
    name = quoted_name.strip("'")
    host, port = split_endpoint(name) if name.startswith("[") else (name, "")
    login = Shell(shlex.join(["ssh", *(["-p", port] if port else []), host, "true"]), CONTROLLER)
    return NextStep("accept the new key if its fingerprint matches the machine's: ", login, "; ", THEN_RERUN)
