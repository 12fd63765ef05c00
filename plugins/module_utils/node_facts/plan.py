# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The facts that only a plan needs: the valid receipts, and the settings that run on a control plane.

Each function imports what it needs, because every host would otherwise compile it on every call.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Any

from ..host import network_probes, receipts
from ..host.host import Host
from .collect import OptionalReaders


def valid_receipts(host: Host) -> dict[str, Any]:
    from ..software.receipt_checks import PLANNERS  # noqa: PLC0415 - see above

    return receipts.proven(host, PLANNERS)


def start_reading_settings(
    host: Host, background: network_probes.BackgroundProbes
) -> Callable[[dict[str, Any]], dict[str, Any] | None]:
    """Returns a function that completes a control plane's settings with the results of the background queries."""
    from ..cluster import running_host  # noqa: PLC0415 - see above

    return partial(running_host.add_stored, running_host.read_running(host, background))


def component_files(host: Host, params: dict[str, Any]) -> dict[str, Any] | None:
    if params.get("file_digests") is None:
        return None
    from ..kubeadm.component_files import compare_files  # noqa: PLC0415 - see above

    return compare_files(host, params["file_digests"], params.get("host_paths") or ())


READERS = OptionalReaders(receipts=valid_receipts, settings=start_reading_settings, component_files=component_files)
