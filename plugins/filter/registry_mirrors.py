# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filters that convert registry mirrors to containerd's hosts.toml files."""

from __future__ import annotations

import base64
import json
import re
from collections.abc import Mapping
from typing import Any
from urllib.parse import urlsplit

from ansible.errors import AnsibleFilterError
from ansible.module_utils.parsing.convert_bool import boolean
from ansible.utils.display import Display

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import user_text
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_dict
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.source_files import CERTS_D, MARK
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.cleartext import cleartext_logins, http_hosts

# Registries whose API host differs from their name.
SERVERS = {"docker.io": "registry-1.docker.io"}
REGISTRY = re.compile(r"[a-z0-9]([a-z0-9.-]*[a-z0-9])?(:\d{1,5})?|_default")


def _directory(registry: str) -> str:
    if not REGISTRY.fullmatch(registry):
        raise AnsibleFilterError(
            f"{registry[:80]!r} is not a valid registry name. Use HOST or HOST:PORT, like registry.k8s.io"
        )
    return f"{CERTS_D}/{registry}"


def mirror_directories(mirrors: Mapping[str, Any]) -> list[dict[str, str]]:
    """One directory for each registry, in the format of host_config."""
    return [{"path": _directory(registry)} for registry in sorted(as_dict(mirrors))]


def _ca_path(registry: str, number: int) -> str:
    return f"{_directory(registry)}/ca-{number}.pem"


def _host_of(url: str) -> str:
    try:
        return urlsplit(url).netloc
    except ValueError:
        return ""


def _endpoint(endpoint: Mapping[str, Any], ca_path: str, login: Mapping[str, str] | None) -> list[str]:
    # JSON strings are valid TOML strings, so json.dumps quotes all special characters.
    host = f"host.{json.dumps(endpoint['url'])}"
    lines = ["", f"[{host}]", '  capabilities = ["pull", "resolve"]']
    if endpoint.get("ca") or endpoint.get("ca_file"):
        lines.append(f"  ca = {json.dumps(ca_path if endpoint.get('ca') else endpoint['ca_file'])}")
    if boolean(endpoint.get("skip_verify") or False):
        lines.append("  skip_verify = true")
    if login:
        password = user_text.clean(str(login["password"]))
        text = base64.b64encode(f"{login['username']}:{password}".encode()).decode()
        lines += [f"  [{host}.header]", f"    Authorization = [{json.dumps(f'Basic {text}')}]"]
    return lines


def _warn_about_http(urls: list[str], logins: Mapping[str, object]) -> None:
    for host in http_hosts(urls):
        Display().warning(
            f"The registry mirror {host} in containerd_registry_mirrors uses http://, so images can be replaced in "
            "transit. Use an https:// URL."
        )
    for warning in cleartext_logins(urls, logins):
        Display().warning(warning)


def mirror_files(
    mirrors: Mapping[str, Any], logins: Mapping[str, Mapping[str, str]] | None = None
) -> list[dict[str, str]]:
    """One hosts.toml for each registry, and the endpoints' CA certificates, in the format of host_config.

    logins: username and password by host, with the port if the URL has one. A file with a login is secret.
    """
    files = []
    for registry, mirror in sorted(as_dict(mirrors).items()):
        lines, secret = [MARK], False
        if registry != "_default":
            lines.append(f"server = {json.dumps(mirror.get('server', 'https://' + SERVERS.get(registry, registry)))}")
        _warn_about_http([str(endpoint["url"]) for endpoint in mirror["endpoints"]], as_dict(logins))
        for number, endpoint in enumerate(mirror["endpoints"]):
            login = as_dict(logins).get(_host_of(str(endpoint["url"])))
            lines += _endpoint(endpoint, _ca_path(registry, number), login)
            secret = secret or bool(login)
            if endpoint.get("ca"):
                text = user_text.pem(endpoint["ca"], "containerd_registry_mirrors").strip()
                files.append({"path": _ca_path(registry, number), "content": text})
        text, path = "\n".join(lines) + "\n", f"{_directory(registry)}/hosts.toml"
        content = {"secret_b64": base64.b64encode(text.encode()).decode()} if secret else {"content": text}
        files.append({"path": path, **content})
    return files


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {"mirror_directories": mirror_directories, "mirror_files": mirror_files}
