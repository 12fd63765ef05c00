# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Suggest a next step after kubeadm fails, based on its output."""

from __future__ import annotations

from ..common.next_steps import OR, NextStep, Playbook, Wait
from ..common.timeouts import VARIABLE

# kubeadm's own timeouts, and the limit for the whole command.
TIMEOUT_MESSAGES = ("context deadline", "timed out waiting", "not finished after")
NODE_IS_READY = 'status "Ready" already exists'


def repair_step(printed: str) -> str:
    """The first half of the error's next step."""
    # The first control plane node of a restored cluster may inherit an alarm from the snapshot.
    if "database space exceeded" in printed or "corrupt cluster" in printed:
        return NextStep("etcd is rejecting writes because of an alarm. Run ", Playbook("free_etcd_space"))
    if NODE_IS_READY in printed:
        return NextStep(
            "If another machine has the same name, rename this one",
            OR,
            ". Otherwise ",
            Wait(seconds=60).saying("wait a minute until its Node is NotReady"),
        )
    if any(message in printed for message in TIMEOUT_MESSAGES):
        return f"Fix the problem that kubeadm reports or, if the machine is just slow, increase {VARIABLE} (default 1)"
    return "Fix the problem that kubeadm reports"
