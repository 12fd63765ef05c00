# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that the API endpoint accepts connections."""

from __future__ import annotations

import socket

from ..common import http_client, polling
from ..common.next_steps import OR, NextStep, Playbook, SetVariable, Shell
from ..common.urls import https_url
from ..errors import UnreachableError

CONNECT_SECONDS, PAUSE_SECONDS = 3.0, 0.5
VIP_ADVICE = NextStep(
    "Check that keepalived and HAProxy are running on the load balancers, and that no firewall "
    "blocks the port. Public clouds, OpenStack port security and hypervisors with an IP filter drop "
    "traffic to self-assigned addresses: allow the VIP there",
    OR,
    ", or ",
    SetVariable("kube_vip").saying(
        "leave kube_lb empty and set kube_vip to your provider's load balancer. No cluster was started, "
        "so you can still change kube_vip"
    ),
)
OWN_ADVICE = NextStep(
    "Check that your load balancer forwards this port to the first control plane node, and that it "
    "accepts connections from this machine. Then run ",
    Playbook("site"),
    " again",
)
PROXY_ADVICE = NextStep(
    "Check that this machine can connect to kube_api_bind_port on the control plane nodes. HAProxy logs why "
    "their checks fail: ",
    Shell("journalctl -u haproxy"),
    ". Then run ",
    Playbook("site"),
    " again",
)


def wait_for_proxy(address: str, port: int, timeout: float) -> None:
    """The proxy accepts connections without a backend, so wait for a response from an API server."""
    url = https_url(address, port)

    def request() -> None:
        status, error = http_client.probe(url, CONNECT_SECONDS)
        if status is None:
            raise OSError(error)

    try:
        polling.retry(request, OSError, timeout, PAUSE_SECONDS)
    except OSError as exc:
        raise UnreachableError(
            "This machine reaches no API server through its local proxy",
            where=url,
            found=f"no response within {timeout:g} s: {exc}",
            next_step=PROXY_ADVICE,
        ) from exc


def wait_for_endpoint(address: str, port: int, timeout: float, *, keepalived: bool) -> None:
    """Connect, retrying while keepalived elects the VIP's holder or a load balancer discovers its backend."""
    try:
        polling.retry(
            lambda: socket.create_connection((address, port), timeout=CONNECT_SECONDS).close(),
            OSError,
            timeout,
            PAUSE_SECONDS,
        )
    except OSError as exc:
        raise UnreachableError(
            "This machine cannot connect to the API endpoint",
            where=f"kube_vip {address}, port {port}",
            found=f"no connection within {timeout:g} s: {exc}",
            next_step=VIP_ADVICE if keepalived else OWN_ADVICE,
        ) from exc
