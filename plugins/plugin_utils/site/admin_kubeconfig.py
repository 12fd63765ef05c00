# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The administrator's kubeconfig on the controller: where it is stored, and when it may be written."""

from __future__ import annotations

import base64
import copy
import hashlib
import os
import re
from collections.abc import Collection, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import x509
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import Finding, fatal, warning
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import OR, NextStep, SetVariable
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.user_text import clean
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.yaml_source import load_yaml
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.kubeconfig import KubeConfig, load, parse
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.controller_paths import write_obstacle
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import client_servers
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.client_servers import ClientServers, Health, Tree

# Hidden, because Ansible would read a visible file next to the inventory as part of it.
DIRECTORY = ".kube"
# An inventory file with one of these names is taken to be the only one in its directory.
GENERIC_NAMES = ("hosts", "inventory")
ADMINISTRATOR = "kubernetes-admin"
SECTIONS = ("clusters", "contexts", "users")
CREDENTIALS = ("client-certificate", "client-key")


@dataclass(frozen=True)
class StoredKubeconfig:
    """A kubeconfig that exists on the controller."""

    current: KubeConfig
    tree: dict[str, Any]
    content: bytes = field(repr=False)

    @property
    def has_other_entries(self) -> bool:
        without_control_planes = client_servers.with_servers(self.tree, self.current.server, {})
        return any(len(without_control_planes[section]) > 1 for section in SECTIONS)

    @property
    def is_administrators(self) -> bool:
        return _user_name(self.current) == ADMINISTRATOR

    def points_to(self, endpoints: Collection[str]) -> bool:
        """Whether its usual context, or that of any control plane, has one of these hosts."""
        usual = client_servers.usual_context(self.tree)
        control_planes = client_servers.listed_control_planes(self.tree, usual).values()
        return any(_is_among(url, endpoints) for url in (client_servers.server_of(self.tree, usual), *control_planes))

    def is_user_of(self, source: KubeConfig) -> bool:
        return _user_name(self.current) == _user_name(source)

    def holds(self, ca_pem: str) -> bool:
        return bool(ca_pem) and x509.same_ca(self.current.ca_pem, ca_pem)


def has_comments(content: bytes) -> bool:
    """Rewriting a file drops its comments."""
    return re.search(r"(^|\s)#", clean(content)) is not None


def archive_path(path: str, content: bytes) -> str:
    """Where a file's previous content is saved."""
    return f"{path}.{hashlib.sha256(content).hexdigest()[:8]}.old"


def host_of(endpoint: str) -> str:
    """The host in a URL, in HOST:PORT or in a bare address."""
    if endpoint.count(":") > 1 and "[" not in endpoint and "//" not in endpoint:
        return endpoint.lower()
    try:
        return urlsplit(endpoint if "//" in endpoint else f"//{endpoint}").hostname or ""
    except ValueError:
        return ""


def default_path(inventory_file: str, sources: Sequence[str], endpoints: Collection[str]) -> str:
    """.kube/config, or .kube/prod.config for `-i prod.yml`, which may share its directory with other inventories."""
    inventory = Path(inventory_file)
    shared, named = (inventory.parent / DIRECTORY / name for name in ("config", f"{inventory.stem}.config"))
    if inventory.stem in GENERIC_NAMES or inventory_file not in map(os.path.abspath, sources):
        return str(shared)
    if named.exists():
        return str(named)
    # Earlier releases always wrote .kube/config, and users have exported that path.
    try:
        return str(shared if _is_among(load(str(shared)).server, endpoints) else named)
    except KubeadmError:
        return str(named)


def _is_among(server: str, endpoints: Collection[str]) -> bool:
    return host_of(server) in {host_of(endpoint) for endpoint in endpoints if endpoint}


def _refusal(path: str, found: str) -> RefusedError:
    return RefusedError(
        "The kubeconfig on the Ansible host will not be overwritten",
        where=path,
        found=found,
        next_step=NextStep(
            SetVariable("kube_kubeconfig"), " to a dedicated file for this cluster", OR, ", or move this file away"
        ),
    )


def read_replaceable(path: str, ca_pem: str, endpoints: Collection[str]) -> StoredKubeconfig | None:
    """The file, None if it is missing or empty. Refuses one that belongs to something else.

    A file for this endpoint with another CA is accepted if it holds nothing else: the cluster has been rebuilt.
    """
    try:
        content = Path(path).read_bytes() if os.path.exists(path) else b""
        text = clean(content, path)
        if not text.strip():
            return None
        stored = StoredKubeconfig(load(path), load_yaml(text), content)
    except (KubeadmError, OSError) as exc:
        reason = exc.what if isinstance(exc, KubeadmError) else exc.strerror
        raise _refusal(path, f"it is not a kubeconfig that this collection can use ({reason})") from None
    if stored.holds(ca_pem):
        return stored
    if stored.has_other_entries:
        raise _refusal(path, "it has several contexts, and the current one is not for this cluster")
    if not stored.points_to(endpoints):
        raise _refusal(path, f"it is for another cluster, at {stored.current.server}")
    return stored


def private_content(path: str) -> bytes | None:
    """The file's content; None when it does not exist or others may read it."""
    try:
        return None if os.stat(path).st_mode & 0o077 else Path(path).read_bytes()
    except FileNotFoundError:
        return None


def for_controller(admin: bytes, servers: ClientServers, health: Health) -> bytes:
    """A control plane's kubeconfig with servers that the controller can use."""
    if not servers.replace(parse_admin(admin).server):
        return admin
    return _dump(client_servers.for_clients(load_yaml(admin.decode()), servers, health, new_endpoint=True))


def refreshed(
    stored: StoredKubeconfig, admin: bytes, servers: ClientServers, health: Health, *, new_endpoint: bool
) -> bytes:
    """This cluster's file with the credentials from the control plane. Whatever the user has added is kept."""
    source = parse_admin(admin)
    tree, wanted = copy.deepcopy(stored.tree), load_yaml(admin.decode())
    _update(_usual(tree, "cluster"), "certificate-authority", source.ca_pem)
    for key, pem in zip(CREDENTIALS, (source.client_cert_pem, source.client_key_pem)):
        _update(_usual(tree, "user"), key, pem)
    if servers.replace(source.server):
        tree = client_servers.for_clients(tree, servers, health, new_endpoint=new_endpoint)
    else:
        tree = client_servers.with_servers(tree, source.server, {})
    return admin if tree == wanted else content_of(stored, tree)


def content_of(stored: StoredKubeconfig, tree: Tree) -> bytes:
    """An unchanged file keeps its comments and its formatting."""
    return stored.content if tree == stored.tree else _dump(tree)


def _dump(tree: Tree) -> bytes:
    return str(yaml.safe_dump(tree, allow_unicode=True)).encode()


def parse_admin(content: bytes) -> KubeConfig:
    """kubeadm embeds all certificates, so no other file is read."""
    return parse(clean(content), "the control plane node's kubeconfig", lambda _name: "")


def _user_name(config: KubeConfig) -> str:
    return next((x509.common_name(der) for der in x509.certificates(config.client_cert_pem)), "")


def _usual(tree: Tree, kind: str) -> dict[str, Any]:
    context = client_servers.entry(tree, "context", client_servers.usual_context(tree))
    return client_servers.entry(tree, kind, context[kind])


def _update(entry: dict[str, Any], key: str, pem: str) -> None:
    entry.pop(key, None)
    entry[f"{key}-data"] = base64.b64encode(pem.encode()).decode()


def check_destination(path: str, ca_pem: str, endpoints: Collection[str], *, rewrites: bool = False) -> list[Finding]:
    """For a plan: the kubeconfig is written after the cluster has changed, which is too late to refuse it.

    rewrites: the run replaces the credentials, even if the file is this cluster's.
    """
    try:
        stored = read_replaceable(path, ca_pem, endpoints)
    except RefusedError as exc:
        return [fatal("", "kubeconfig", f"{path} will not be overwritten: {exc.found}", exc.next_step)]
    if stored and stored.holds(ca_pem) and not stored.is_administrators:
        found = f"the current context of {path} is not {ADMINISTRATOR}. Playbooks use it as it is, and never renew it"
        return [warning("", "kubeconfig", found, "Unless that user is a cluster administrator, move the file away")]
    obstacle = write_obstacle(os.path.dirname(os.path.realpath(path)))
    if (stored and stored.holds(ca_pem) and not rewrites) or not obstacle:
        return []
    found = f"{path} cannot be written, because {obstacle}"
    return [fatal("", "kubeconfig", found, NextStep(SetVariable("kube_kubeconfig"), " to a path that you can write"))]
