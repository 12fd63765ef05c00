# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The facts that only `verify` and `status` need: the health of the daemons, and the certificates.

Each function imports what it needs, because every host would otherwise compile it on every call.
"""

from __future__ import annotations

from typing import Any

from ..common.host_timeouts import scaled
from ..common.node_result import NodeResult
from ..host.host import Host
from .collect import OptionalReaders

PORT_SECONDS = 3.0


def health_facts(host: Host, node: NodeResult) -> dict[str, Any]:
    from ..host.health_probes import read_health  # noqa: PLC0415 - see above
    from ..software.damage import read_damaged_software  # noqa: PLC0415 - see above

    health = read_health(host, node)
    responds = node["units"]["containerd"]["active"] == "active" and "containerd" not in health["errors"]
    return {**health, "damaged_software": read_damaged_software(host, images=responds)}


def certificate_files(host: Host, options: dict[str, Any]) -> list[dict[str, Any]]:
    from ..certificates.read import read_host_certificates  # noqa: PLC0415 - see above

    return read_host_certificates(host, {**options, "timeout": scaled(PORT_SECONDS)})


READERS = OptionalReaders(health=health_facts, certificates=certificate_files)
