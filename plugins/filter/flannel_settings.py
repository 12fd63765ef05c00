# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter: flannel's settings for a cluster."""

from __future__ import annotations

from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network import flannel


def flannel_settings(pod_cidr: str, backend: str, port: int | str = flannel.DEFAULT_PORT) -> dict[str, Any]:
    return {"network": flannel.network_config(pod_cidr, backend, int(port)), "args": flannel.arguments(pod_cidr)}


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {"flannel_settings": flannel_settings}
