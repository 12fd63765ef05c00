# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter for the HTTP proxy through which software is fetched: for modules, and for the services of a node."""

from __future__ import annotations

import base64
from collections.abc import Iterator, Mapping
from typing import Any

from ansible.errors import AnsibleFilterError

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.proxies import Proxy, direct_hosts, parse_url
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.environment import env_file
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.registries import parse_registries
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain

# systemd reads it as root. `systemctl show` shows any user the path, but not the content.
PATH = "/etc/default/quorum-kubeadm-proxy"


def _encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def _mirror_urls(mirrors: Mapping[str, Any]) -> Iterator[str]:
    """A registry without mirrors is reached directly under the same rules as a mirror."""
    for registry in parse_registries(plain(mirrors)):
        yield from (one.url for one in registry.mirrors or registry.endpoints)


def source_proxy(url: str | None, given: Mapping[str, Any]) -> dict[str, Any]:
    """`option` for modules that download, and `files` and `absent` for host_config."""
    if not str(url or "").strip():
        return {"option": {}, "files": [], "absent": [PATH]}
    try:
        urls = [*(given.get("urls") or []), *_mirror_urls(given.get("registry_mirrors") or {})]
        proxy = Proxy(parse_url(str(url)), direct_hosts({**given, "urls": urls}))
    except KubeadmError as exc:
        raise AnsibleFilterError(str(exc)) from exc
    return {
        "option": {"secret_b64": _encode(proxy.url), "direct": list(proxy.direct)},
        "files": [{"path": PATH, "secret_b64": _encode(env_file(proxy.environment()))}],
        "absent": [],
    }


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {"source_proxy": source_proxy}
