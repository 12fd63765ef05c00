# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options of all modules that connect to the Kubernetes API."""

from __future__ import annotations


class ModuleDocFragment:
    DOCUMENTATION = r"""
options:
  kubeconfig:
    description:
      - Path of the kubeconfig on the host where the module runs, normally the Ansible host.
      - The current context is used. It needs a CA and a client certificate or a token.
        C(exec), C(auth-provider), C(proxy-url) and C(insecure-skip-tls-verify) are refused.
    type: path
    required: true
  endpoints:
    description:
      - URLs of API servers to try in this order, such as V(https://192.0.2.10:6443). A typical list has the VIP first,
        then each control plane node. If empty, the kubeconfig's server is used.
      - Endpoints that do not respond, or whose certificate is not signed by the kubeconfig's CA, are skipped. HTTP
        errors from 400 to 499 are final.
      - The first endpoint that responds is used for the rest of the call.
    type: list
    elements: str
    default: []
  timeout:
    description:
      - How long to retry each request, in seconds, while no endpoint responds or all return 429 or 5xx, as an API
        server does right after it starts. With V(0), each endpoint is tried once.
    type: int
    default: 30
attributes:
  action_group:
    description: Use C(group/quorum.kubeadm.api) in C(module_defaults) to set O(kubeconfig) and O(endpoints) once.
    support: full
    membership:
      - quorum.kubeadm.api
notes:
  - Needs only Python's standard library, so it can be delegated to any node.
  - Proxies from the environment are not used.
  - In check mode the API server checks every change in a dry run and stores nothing.
  - Errors contain the endpoints, the problem at each of them, and what to do next, as text in RV(ignore:msg) and as
    separate values in RV(ignore:error).
"""
