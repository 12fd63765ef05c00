#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read what decides where the Thanos compactor runs."""

from __future__ import annotations

DOCUMENTATION = r"""
module: thanos_info
short_description: (Internal) Read whether a monitor has the Thanos compactor, and which of its peers run Thanos
version_added: 0.3.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - The peers are those that an earlier run configured, so they include monitors that have left the inventory since.
options: {}
extends_documentation_fragment:
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Read the state of Thanos
  quorum.kubeadm.thanos_info:
"""

RETURN = r"""
compactor:
  description: Whether the compactor is installed on this host, even if it is stopped.
  returned: success
  type: bool
peers:
  description: The addresses of the configured peers whose sidecar accepts connections.
  returned: success
  type: list
  elements: str
"""

import socket
from typing import Any
from urllib.parse import urlsplit

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.host.file_cache import json_object
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.thanos import COMPACTOR_UNIT, ENDPOINTS

CONNECT_SECONDS = 3.0


def accepts(address: str, port: int) -> bool:
    try:
        socket.create_connection((address, port), CONNECT_SECONDS).close()
    except OSError:
        return False
    return True


def run(host: Host) -> dict[str, Any]:
    endpoints = json_object(host.read_text(ENDPOINTS)).get("endpoints", [])
    # The first two are this host's store gateway and sidecar.
    urls = [urlsplit(f"//{one['address']}") for one in endpoints[2:]]
    peers = [url.hostname for url in urls if url.hostname and url.port and accepts(url.hostname, url.port)]
    return {"changed": False, "compactor": host.exists(COMPACTOR_UNIT), "peers": peers}


def main() -> None:
    module = AnsibleModule(argument_spec={}, supports_check_mode=True)
    module.exit_json(**run(Host()))


if __name__ == "__main__":
    main()
