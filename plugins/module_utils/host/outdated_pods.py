# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the static pods of this host that do not run what their manifests say."""

from __future__ import annotations

import os
from collections.abc import Mapping

from ..common.paths import STATIC_PODS
from .host import Host
from .processes import read_containers, static_pod_containers
from .running_manifest import running_differences

# The kubelet rereads the directory every 20 s, gives the old pod 30 s to stop, and then needs some more to notice.
SETTLE_SECONDS = 90.0


def read_outdated_pods(host: Host, manifests: Mapping[str, str], now: float) -> dict[str, list[str]]:
    """The differences by component. A pod that does not run, or that the kubelet may still be replacing, has none."""
    settled = {name: text for name, text in manifests.items() if _is_settled(host, name, now)}
    containers = read_containers(host) if settled else []
    outdated = {}
    for component, manifest in settled.items():
        for newest in static_pod_containers(host, component, containers)[-1:]:
            outdated[component] = running_differences(component, manifest, newest.image, newest.argv)
    return {component: differences for component, differences in outdated.items() if differences}


def _is_settled(host: Host, component: str, now: float) -> bool:
    """The directory counts too, because removing a second manifest replaces the pod. `cp -p` cannot set a ctime."""
    try:
        changes = [os.stat(host.real(path)).st_ctime for path in (STATIC_PODS, f"{STATIC_PODS}/{component}.yaml")]
    except OSError:
        return False
    # A time far in the future means that the clock was set back.
    return all(abs(now - changed) > SETTLE_SECONDS for changed in changes)
