# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The next step for a machine that is up, but on which Ansible cannot log in or become root. Pure."""

from __future__ import annotations

from .host_keys import host_key_step
from .next_steps import OR, THEN_RERUN, Manual, NextStep

PROMPT_TIMEOUT = "waiting for privilege escalation prompt"
NOT_ROOT = "Ansible does not run as root on this host, because ansible_become is not enabled"
ENABLE_BECOME = NextStep(Manual("Set `ansible_become: true` for it"), ", ", THEN_RERUN)


def sudo_prompt_step(problem: str) -> NextStep:
    """sudo-rs wraps the password prompt that Ansible waits for. Empty for any other problem."""
    if PROMPT_TIMEOUT not in problem:
        return NextStep()
    return NextStep(
        "Older ansible-core releases do not recognize the password prompt of sudo-rs, the default since Ubuntu 25.10. ",
        Manual("Set `ansible_become_exe: sudo.ws` for such hosts, which needs their package sudo"),
        ", ",
        THEN_RERUN,
        OR,
        ". On other systems, find out why sudo is slow, or raise ansible_timeout",
    )


def login_step(problem: str) -> NextStep:
    """problem: why a host could not be read. Empty unless it is a rejected host key or a problem with sudo."""
    return ENABLE_BECOME if NOT_ROOT in problem else host_key_step(problem) or sudo_prompt_step(problem)
