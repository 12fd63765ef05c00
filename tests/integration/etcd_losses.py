# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A real etcd cluster that loses quorum during writes."""

from __future__ import annotations

import time

from tests.faults.etcd.etcd_writer import EtcdWriter
from tests.integration.etcd_cluster import EtcdCluster, eventually
from tests.integration.servers import client_context

# The number of writes before the loss. A count is used because a busy machine manages fewer in a fixed time.
WRITES = 300


def lose_majority(cluster: EtcdCluster) -> EtcdWriter:
    """Kill all members but the first under load, so that they cannot notify it. Then stop the first as well.

    A minority goes first. Otherwise the others could acknowledge a write that a slow first member has never received.
    """
    context = client_context(cluster.authority.pair, cluster.client)
    writer = EtcdWriter(lambda: [one.url for one in cluster.members.values()], context, rate=400, streams=6)
    writer.start()
    try:
        eventually(lambda: len(writer.acknowledged), lambda count: count > WRITES, 60)
        others = list(cluster.members.values())[1:]
        tolerance = len(others) // 2
        for member in others[:tolerance]:
            member.kill()
        # Each stream may still get one response from the former quorum.
        stale = len(writer.acknowledged) + writer.streams
        eventually(lambda: len(writer.acknowledged), lambda count: count > stale, 60)
        for member in others[tolerance:]:
            member.kill()
        time.sleep(0.5)
    finally:
        writer.stop()
    cluster.stop()
    return writer
