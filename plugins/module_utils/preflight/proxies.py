# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight check of HTTP proxies."""

from __future__ import annotations

from collections.abc import Iterator

from ..common.findings import Finding, warning
from ..common.next_steps import NextStep, Playbook
from .context import Check, PreflightContext


def static_pods(context: PreflightContext) -> Iterator[Finding]:
    """Warn about proxy variables that kubeadm copied from its environment into static pods."""
    for host, node in context.joined_control_planes():
        pods = node.kubernetes.proxied_pods
        if pods:
            yield warning(
                host.name,
                "proxy",
                f"an HTTP proxy is set in the environment of {', '.join(pods)}, so internal cluster traffic may go "
                "through it",
                NextStep("Regenerate these static pod manifests: ", Playbook("rolling_restart", nodes=host.name)),
            )


CHECKS: tuple[Check, ...] = (static_pods,)
