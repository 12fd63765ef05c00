# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filters that convert registry mirrors to containerd's hosts.toml files."""

from __future__ import annotations

import base64
import json
from collections.abc import Mapping, Sequence
from typing import Any

from ansible.errors import AnsibleFilterError
from ansible.utils.display import Display

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.source_files import CERTS_D, MARK
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.cleartext import cleartext_logins, http_hosts
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.registries import (
    LOGINS,
    MIRRORS,
    RegistryEndpoint,
    RegistryHosts,
    parse_logins,
    parse_registries,
    registry_warnings,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain


def _registries(mirrors: Mapping[str, Any]) -> list[RegistryHosts]:
    try:
        return parse_registries(plain(mirrors))
    except KubeadmError as exc:
        raise AnsibleFilterError(f"{MIRRORS}: {exc}") from None


def mirror_directories(mirrors: Mapping[str, Any]) -> list[dict[str, str]]:
    """One directory for each registry, in the format of host_config."""
    return [{"path": f"{CERTS_D}/{registry.name}"} for registry in _registries(mirrors)]


def _quoted(text: str) -> str:
    """JSON strings are valid TOML strings, except for surrogate pairs."""
    return json.dumps(text, ensure_ascii=False)


def _login(endpoint: RegistryEndpoint, logins: Mapping[str, str]) -> str:
    return next((logins[name] for name in endpoint.login_names if name in logins), "")


def _settings(endpoint: RegistryEndpoint, ca_path: str, login: str, table: str) -> list[str]:
    """table: the prefix of the endpoint's subtables. The server's settings are at the top level."""
    lines = [f"ca = {_quoted(ca_path if endpoint.ca else endpoint.ca_file)}"] if endpoint.ca or endpoint.ca_file else []
    lines += ["skip_verify = true"] if endpoint.skip_verify else []
    lines += ["override_path = true"] if endpoint.override_path else []
    if login:
        lines += [f"[{table}header]", f'  Authorization = ["Basic {base64.b64encode(login.encode()).decode()}"]']
    return lines


def _files(registry: RegistryHosts, logins: Mapping[str, str]) -> list[dict[str, str]]:
    folder = f"{CERTS_D}/{registry.name}"
    ca_paths = [f"{folder}/ca-{number}.pem" for number in range(len(registry.endpoints))]
    lines = [MARK]
    if registry.server:
        lines.append(f"server = {_quoted(registry.server.url)}")
        lines += _settings(registry.server, ca_paths[-1], _login(registry.server, logins), "")
    for mirror, ca_path in zip(registry.mirrors, ca_paths):
        table = f"host.{_quoted(mirror.url)}"
        settings = [
            'capabilities = ["pull", "resolve"]',
            *_settings(mirror, ca_path, _login(mirror, logins), f"{table}."),
        ]
        lines += ["", f"[{table}]", *(f"  {line}" for line in settings)]
    text = "\n".join(lines) + "\n"
    is_secret = any(_login(one, logins) for one in registry.endpoints)
    content = {"secret_b64": base64.b64encode(text.encode()).decode()} if is_secret else {"content": text}
    authorities = [{"path": path, "content": one.ca} for one, path in zip(registry.endpoints, ca_paths) if one.ca]
    return [*authorities, {"path": f"{folder}/hosts.toml", **content}]


def _warn(registries: Sequence[RegistryHosts], logins: Mapping[str, str], sources: Sequence[str]) -> None:
    urls = [one.url for registry in registries for one in registry.endpoints]
    for host in http_hosts(urls):
        Display().warning(
            f"The registry mirror {host} in {MIRRORS} uses http://, so images can be replaced in transit. Use an "
            "https:// URL."
        )
    for warning in (*cleartext_logins(urls, logins), *registry_warnings(registries, list(logins), sources)):
        Display().warning(warning)


def mirror_files(
    mirrors: Mapping[str, Any], logins: Mapping[str, Mapping[str, str]] | None = None, sources: Sequence[str] = ()
) -> list[dict[str, str]]:
    """One hosts.toml for each registry, and the endpoints' CA certificates, in the format of host_config.

    logins: username and password by host, with the port if the URL has one. A file with a login is secret.
    sources: the other URLs that a login can be meant for.
    """
    registries = _registries(mirrors)
    try:
        parsed = parse_logins(plain(logins))
    except KubeadmError as exc:
        raise AnsibleFilterError(f"{LOGINS}: {exc}") from None
    _warn(registries, parsed, [str(url) for url in sources])
    return [file for registry in registries for file in _files(registry, parsed)]


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {"mirror_directories": mirror_directories, "mirror_files": mirror_files}
