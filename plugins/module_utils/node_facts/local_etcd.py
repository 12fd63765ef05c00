# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""node_info's query to the etcd member on its host."""

from __future__ import annotations

from typing import Any

from ..errors import KubeadmError
from ..etcd.client import EtcdApi, tls_transport
from ..etcd.health import observe
from ..host import network_probes as host_probe


def probe_etcd(ca: str, certificate: str, key: str) -> dict[str, Any]:
    """The state of etcd from the member on this host, in the form of etcd_info, or the error."""
    try:
        transport = tls_transport(ca, certificate, key)
        sample = observe([host_probe.ETCD_URL], lambda url: EtcdApi(url, transport, host_probe.ETCD_TIMEOUT))
    except KubeadmError as exc:
        return exc.result()
    return {"etcd": sample.result()}
