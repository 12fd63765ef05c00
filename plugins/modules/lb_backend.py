#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Drain an API server on a load balancer, or return it to service."""

from __future__ import annotations

DOCUMENTATION = r"""
module: lb_backend
short_description: Drain an API server on a load balancer, or return it to service
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Talks to HAProxy on this host through its admin socket. The state is lost when HAProxy is reloaded or restarted.
  - Does not check whether enough API servers remain in service. M(quorum.kubeadm.etcd_gate) does that, with
    RV(backends_up).
options:
  state:
    description:
      - V(drained) stops new connections to the server and waits until it has no sessions. Sessions that remain after
        O(wait_seconds) are reported in RV(sessions). They are not an error, because watches can stay open for hours.
        The API server closes them when it stops, or O(close_sessions) does.
      - V(ready) returns the server to service, even from maintenance mode. It fails if the server's health check has
        not passed within O(wait_seconds), unless that is V(0).
      - V(queried) only reads the state of all servers.
    type: str
    required: true
    choices: [drained, ready, queried]
  server:
    description: Exact name of the control plane node. Required for V(drained) and V(ready).
    type: str
  backend:
    description: Name of the backend in C(haproxy.cfg).
    type: str
    default: kube_api
  socket:
    description: Path of HAProxy's admin socket.
    type: path
    default: /run/haproxy/admin.sock
  wait_seconds:
    description: Seconds to wait for the new state.
    type: float
    default: 5.0
  close_sessions:
    description:
      - With O(state=drained), close the sessions that remain after O(wait_seconds). Use it before you remove the API
        server's local etcd member, because requests on those sessions would hang.
    type: bool
    default: false
    version_added: 0.4.0
extends_documentation_fragment:
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details: Returns the state that the server would have, without waiting.
  diff_mode:
    details: The result contains the state.
"""

EXAMPLES = r"""
- name: Read the state of all servers
  quorum.kubeadm.lb_backend:
    state: queried
  register: __backends

- name: Stop sending new connections to cp1
  quorum.kubeadm.lb_backend:
    state: drained
    server: cp1
  delegate_to: lb1
"""

RETURN = r"""
answered:
  description: Whether HAProxy responded. With O(state=drained) or O(state=ready), no response is an error.
  returned: success
  type: bool
found:
  description: Why there was no response.
  returned: when HAProxy did not respond
  type: str
servers:
  description: The state of each server of the backend, by name, as HAProxy reports it.
  returned: success
  type: dict
  contains:
    status:
      description:
        - HAProxy's status, for example V(UP), V(DOWN 1/2), V(DRAIN) or V(MAINT). In check mode, this is the status
          before the change.
      type: str
    admin:
      description: The administrative state, V(ready), V(drain) or V(maint).
      type: str
    up:
      description: Whether the health check passes. V(false) in maintenance, where HAProxy runs no checks.
      type: bool
    sessions:
      description: Number of current sessions.
      type: int
    check:
      description: Result of the last health check.
      type: str
  sample:
    cp1: {status: UP, admin: ready, up: true, sessions: 12, check: L7OK Layer7 check passed}
backends_up:
  description: Number of servers that are up and in service.
  returned: success
  type: int
sessions:
  description: Number of sessions that O(server) still has.
  returned: O(state=drained) and O(state=ready)
  type: int
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.polling import SYSTEM_CLOCK
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError, UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer.haproxy_servers import (
    ServerRequest,
    read_servers,
    report,
    set_state,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer.haproxy_socket import AdminSocket


def read_state(send: AdminSocket, backend: str) -> dict[str, Any]:
    """Read all servers of the backend. An unresponsive HAProxy is reported in the result, not as an error."""
    try:
        return report(read_servers(send, backend))
    except UnreachableError as exc:
        return {"changed": False, "answered": False, "found": str(exc), "servers": {}, "backends_up": 0}


def run(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    send, backend, state = AdminSocket(params["socket"]), params["backend"], params["state"]
    if state == "queried":
        return read_state(send, backend)
    request = ServerRequest(params["server"], state, backend, params["wait_seconds"], params["close_sessions"])
    return set_state(send, request, SYSTEM_CLOCK, check_mode=check_mode)


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "required": True, "choices": ["drained", "ready", "queried"]},
            "server": {"type": "str"},
            "backend": {"type": "str", "default": "kube_api"},
            "socket": {"type": "path", "default": "/run/haproxy/admin.sock"},
            "wait_seconds": {"type": "float", "default": 5.0},
            "close_sessions": {"type": "bool", "default": False},
        },
        required_if=[("state", "drained", ["server"]), ("state", "ready", ["server"])],
        supports_check_mode=True,
    )
    try:
        module.exit_json(**run(module.params, check_mode=module.check_mode))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
