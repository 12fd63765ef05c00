# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""keepalived and HAProxy as the guides for kubeadm set them up: VRRP 2 by multicast, a password, and preemption."""

from __future__ import annotations

from collections.abc import Mapping

PORT, ROUTER_ID = 8443, 51
KEEPALIVED, HAPROXY = "/etc/keepalived/keepalived.conf", "/etc/haproxy/haproxy.cfg"
INSTANCE, SCRIPT = "/etc/keepalived/conf.d/api.conf", "/etc/keepalived/check_apiserver.sh"
# keepalived uses only the first eight characters.
PASSWORD = "Tr0ub4dor-and-more"


def balancer_files(vip: str, interface: str, backends: Mapping[str, str], *, is_first: bool) -> dict[str, str]:
    """The content of each file, by path. backends: the address of each control plane."""
    servers = "".join(f"    server {name} {address}:6443 check verify none\n" for name, address in backends.items())
    return {
        SCRIPT: f"#!/bin/sh\nexec curl -sfk --max-time 2 -o /dev/null https://localhost:{PORT}/healthz\n",
        KEEPALIVED: f"""\
! Written by hand.
global_defs {{
    router_id k8s
}}
vrrp_script check_apiserver {{
    script "/bin/sh {SCRIPT}"
    interval 3
    weight -2
    fall 10
    rise 2
}}
include conf.d/*.conf
""",
        INSTANCE: f"""\
vrrp_instance VI_1 {{
    state {"MASTER" if is_first else "BACKUP"}
    interface {interface}
    virtual_router_id {ROUTER_ID}
    priority {101 if is_first else 100}
    advert_int 1
    authentication {{
        auth_type PASS
        auth_pass {PASSWORD}
    }}
    virtual_ipaddress {{
        {vip}/24  # the API
    }}
    track_script {{
        check_apiserver
    }}
}}
""",
        HAPROXY: f"""\
defaults
    mode tcp
    option redispatch
    timeout connect 5s
    timeout client 1h
    timeout server 1h

frontend apiserver
    bind *:{PORT}
    default_backend apiservers

listen stats
    bind 127.0.0.1:8404
    mode http
    stats enable

backend apiservers
    option httpchk
    http-check connect ssl
    http-check send meth GET uri /healthz
    http-check expect status 200
{servers}""",
    }
