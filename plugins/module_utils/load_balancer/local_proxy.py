# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The HAProxy on each node's loopback address, which kube_local_proxy puts in front of the API servers. Pure."""

from __future__ import annotations

from ..common.addresses import LOOPBACKS

ADDRESS = LOOPBACKS[0]
# The default of kube_local_proxy_port.
PORT = 7445
# How many health checks each API server gets per second, at most, from all proxies together. The fallback's
# checks add a tenth.
CHECKS_PER_SECOND = 100
# Few steps, because a change reloads every proxy.
CHECK_INTERVALS = (1, 2, 5, 10, 20, 50)


def notice_seconds(interval: int) -> int:
    """How long every proxy may need to put a healthy API server back: one check with its spread, and a fast one."""
    return interval + interval // 5 + 2


def check_seconds(proxies: int) -> int:
    """The interval at which each of this many proxies checks an API server."""
    return next((seconds for seconds in CHECK_INTERVALS if proxies <= seconds * CHECKS_PER_SECOND), CHECK_INTERVALS[-1])
