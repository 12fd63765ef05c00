# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the DNS name through which outside clients reach a cluster without a VIP. Pure."""

from __future__ import annotations

from collections.abc import Mapping

from ..common.next_steps import Manual, NextStep
from ..common.report_rows import Row, names
from .checks import ReadyzResponse

CHECK = "endpoint name"


def check_endpoint_name(
    name: str, responses: Mapping[str, ReadyzResponse], control_planes: Mapping[str, str]
) -> list[Row]:
    """responses: to a request for this name at each of its addresses. control_planes: their addresses, by name."""
    step = NextStep(Manual(f"Point {name} at the address of every control plane node, and at no other"))
    if not responses:
        return [Row(CHECK, name, "warn", "does not resolve on the host that runs this check", step)]
    broken = {address: response.found for address, response in responses.items() if response.status != 200}
    status = "fail" if len(broken) == len(responses) else "warn"
    rows = []
    for address, found in broken.items():
        repair = "Check that API server, and that its certificate has this name"
        rows.append(
            Row(CHECK, name, status, f"{address}: {found}", repair if address in control_planes.values() else step)
        )
    missing = sorted(host for host, address in control_planes.items() if address not in responses)
    # With NAT or a load balancer, the name has none of the control planes' own addresses.
    if 0 < len(missing) < len(control_planes):
        rows.append(Row(CHECK, name, "warn", f"lacks the address of {names(missing)}", step))
    return rows or [Row(CHECK, name, "ok", f"ready at {names(responses)}")]
