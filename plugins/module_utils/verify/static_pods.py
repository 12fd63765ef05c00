# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that each static pod has one manifest and runs it, and that the API servers have the expected version. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from ..common.next_steps import NextStep, Playbook
from ..common.report_rows import Row
from ..common.version import known_version
from ..host.second_manifests import CHECK
from ..kube.node import Node
from .checks import SHORT_PATIENCE_SECONDS
from .host_health import HostHealth


def check_manifests(host: HostHealth) -> Iterator[Row]:
    for copy in host.facts.kubernetes.second_manifests:
        yield Row(CHECK, host.name, "fail" if copy.is_component else "warn", copy.found, copy.next_step(host.name))
    for component, differences in host.outdated_pods.items():
        restart = Playbook("rolling_restart", nodes=host.name, restart_pods=component)
        found = f"{component} does not run its manifest: {'; '.join(differences)}"
        step = NextStep("Put any manual change that you want to keep into the inventory. Restart it: ", restart)
        yield Row("running pods", host.name, "fail", found, step)


def check_api_versions(versions: Mapping[str, str], nodes: Sequence[Node], expected: str) -> Iterator[Row]:
    """versions: what each control plane's API server reports, or "" if it does not respond."""
    wanted = known_version(expected)
    for node in nodes:
        running = known_version(versions.get(node.name))
        # If the kubelet has that version too, the check of the nodes reports it.
        if running and wanted and running not in (wanted, known_version(node.version)):
            step = NextStep("Run ", Playbook("upgrade", kube_version=str(max(running, wanted))))
            found = f"its API server runs v{running}, expected v{wanted}"
            yield Row("api version", node.name, "fail", found, step, SHORT_PATIENCE_SECONDS)
