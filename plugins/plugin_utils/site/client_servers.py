# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The servers in a client's kubeconfig. With local proxies, the one in admin.conf and cluster-info works only on nodes.

The usual context then points at the endpoint for clients, or else at a healthy control plane. Each control plane also
gets a context and a cluster, named after the usual ones: kubernetes-admin@kubernetes/cp1 and kubernetes/cp1.

Each of these clusters repeats its server in an extension, which kubectl preserves. If the two differ, the user has set
the server, and it stays.
"""

from __future__ import annotations

import copy
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import urlsplit

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.addresses import LOOPBACKS

Tree = dict[str, Any]
IsDown = Callable[[str], bool]
EXTENSION = "quorum.kubeadm"
CA_FIELDS = ("certificate-authority", "certificate-authority-data")


@dataclass(frozen=True)
class Health:
    """By URL, whether an API server is not ready, and whether its machine does not answer at all."""

    is_down: IsDown
    is_gone: IsDown

    def without(self, urls: Collection[str]) -> Health:
        """The health once these servers have stopped."""
        return Health(lambda url: url in urls or self.is_down(url), lambda url: url in urls or self.is_gone(url))


@dataclass(frozen=True)
class ClientServers:
    """The layout's client_servers. endpoint: a URL, or "" if the cluster has no VIP or DNS name."""

    endpoint: str = ""
    control_planes: Mapping[str, str] = field(default_factory=dict)
    local_proxy: bool = False

    @property
    def urls(self) -> list[str]:
        return [*filter(None, [self.endpoint]), *self.control_planes.values()]

    def replace(self, server: str) -> bool:
        """Whether clients cannot use the nodes' server. It is a proxy until change_endpoint has caught up, too."""
        host = urlsplit(server).hostname
        is_proxy = host in LOOPBACKS and all(urlsplit(url).hostname != host for url in self.urls)
        return bool(self.control_planes) and (self.local_proxy or is_proxy)

    def usual_server(self, previous: str, is_down: IsDown) -> str:
        """A control plane stays in use for as long as it is healthy, or no other one is."""
        urls = sorted(self.control_planes.values(), key=lambda url: url != previous)
        if self.endpoint and (previous == self.endpoint or not is_down(self.endpoint)):
            return self.endpoint
        return next((url for url in urls if not is_down(url)), self.endpoint or urls[0])


def name_for(usual: str, control_plane: str) -> str:
    return f"{usual}/{control_plane}"


def entry(tree: Tree, kind: str, name: str) -> dict[str, Any]:
    """The cluster, context, user or extension of this name, or an empty mapping."""
    named = (one.get(kind) for one in tree[f"{kind}s"] if _is_named(one, [name]))
    return next((value for value in named if isinstance(value, dict)), {})


def usual_context(tree: Tree) -> str:
    """The current context, or the one that it was derived from."""
    current = str(tree["current-context"])
    usual, _slash, control_plane = current.rpartition("/")
    return usual if control_plane in listed_control_planes(tree, usual) else current


def listed_control_planes(tree: Tree, usual: str) -> dict[str, str]:
    """The URL of each control plane that has a context."""
    context = entry(tree, "context", usual)
    names = (str(one.get("name")).rpartition("/")[2] for one in tree["contexts"] if isinstance(one, dict))
    return {
        name: str(entry(tree, "cluster", name_for(context["cluster"], name)).get("server") or "")
        for name in names
        if {"cluster", "user"} <= context.keys()
        and _references(context, name).items() <= entry(tree, "context", name_for(usual, name)).items()
    }


def _references(usual: Mapping[str, Any], control_plane: str) -> dict[str, str]:
    return {"cluster": name_for(usual["cluster"], control_plane), "user": usual["user"]}


def _written_server(cluster: Mapping[str, Any]) -> str:
    """The server that a playbook last gave this cluster. Empty in files of 0.5.0 and earlier."""
    return str(entry({"extensions": cluster.get("extensions") or []}, "extension", EXTENSION).get("server") or "")


def _set_server(cluster: dict[str, Any], server: str, *, records: bool) -> None:
    others = [one for one in cluster.pop("extensions", None) or [] if not _is_named(one, [EXTENSION])]
    extensions = [*others, {"name": EXTENSION, "extension": {"server": server}}] if records else others
    cluster.update({"server": server, **({"extensions": extensions} if extensions else {})})


def _is_edited(cluster: Mapping[str, Any]) -> bool:
    return _written_server(cluster) not in ("", cluster.get("server"))


def with_servers(tree: Tree, server: str | None, control_planes: Mapping[str, str]) -> Tree:
    """A copy whose usual context points at `server`, if given, with contexts for exactly these control planes."""
    tree = copy.deepcopy(tree)
    usual = usual_context(tree)
    context = entry(tree, "context", usual)
    cluster = entry(tree, "cluster", context["cluster"])
    if server and not _is_edited(cluster):
        _set_server(cluster, server, records=bool(control_planes))
    gone = listed_control_planes(tree, usual).keys() - control_planes.keys()
    _remove(tree, "context", [name_for(usual, name) for name in gone])
    _remove(tree, "cluster", [name_for(context["cluster"], name) for name in gone])
    trust = {key: cluster[key] for key in CA_FIELDS if key in cluster}
    for name, url in control_planes.items():
        own_context = entry(tree, "context", name_for(usual, name))
        _put(tree, "context", name_for(usual, name), own_context | _references(context, name))
        existing = entry(tree, "cluster", name_for(context["cluster"], name))
        own = {key: copy.deepcopy(value) for key, value in (existing or cluster).items() if key not in CA_FIELDS}
        if not _is_edited(existing):
            _set_server(own, url, records=True)
        _put(tree, "cluster", name_for(context["cluster"], name), own | trust)
    if not entry(tree, "context", tree["current-context"]):
        tree["current-context"] = usual
    return tree


def for_clients(tree: Tree, servers: ClientServers, health: Health, *, new_endpoint: bool = False) -> Tree:
    """A copy for use outside the nodes. A control plane's context stays current unless its machine is gone.

    new_endpoint: the file has the nodes' server, or the cluster's previous one. Otherwise, a file without contexts for
    the control planes is the user's own copy, and a server that no playbook would have written is the user's choice.
    """
    usual, chosen = usual_context(tree), str(tree["current-context"])
    listed, previous = listed_control_planes(tree, usual), server_of(tree, usual)
    if not (listed or new_endpoint):
        return tree
    is_known = previous in (_written_server(_cluster_of(tree, usual)), *listed.values(), *servers.urls)
    server = servers.usual_server(previous, health.is_down) if is_known or new_endpoint else None
    updated = with_servers(tree, server, servers.control_planes)
    if updated["current-context"] != usual and _has_lost_its_machine(tree, updated, health):
        updated["current-context"] = chosen if health.is_down(server_of(updated, usual)) else usual
    # kubectl commands that name no namespace must not end up in another one.
    if updated["current-context"] != chosen and (namespace := entry(tree, "context", chosen).get("namespace")):
        entry(updated, "context", usual).setdefault("namespace", namespace)
    return updated


def _has_lost_its_machine(before: Tree, after: Tree, health: Health) -> bool:
    """Whether the current context's machine is gone. A replacement at another address may not have joined yet."""
    server = current_server(after)
    return health.is_gone(server) if server == current_server(before) else health.is_down(server)


def urls_of(tree: Tree, servers: ClientServers, names: Collection[str]) -> set[str]:
    """The servers of these control planes. The file may still have an address that the inventory has replaced."""
    sources = (servers.control_planes, listed_control_planes(tree, usual_context(tree)))
    return {urls[name] for urls in sources for name in names if name in urls}


def current_server(tree: Tree) -> str:
    return server_of(tree, tree["current-context"])


def _cluster_of(tree: Tree, context: str) -> dict[str, Any]:
    return entry(tree, "cluster", entry(tree, "context", context)["cluster"])


def server_of(tree: Tree, context: str) -> str:
    return str(_cluster_of(tree, context).get("server") or "")


def _is_named(one: Any, names: Collection[str]) -> bool:
    return isinstance(one, dict) and one.get("name") in names


def _remove(tree: Tree, kind: str, names: Collection[str]) -> None:
    tree[f"{kind}s"] = [one for one in tree[f"{kind}s"] if not _is_named(one, names)]


def _put(tree: Tree, kind: str, name: str, value: Mapping[str, Any]) -> None:
    """An entry keeps its position, because kubectl sorts them and a run must not undo that."""
    if existing := entry(tree, kind, name):
        existing.clear()
        existing.update(value)
    else:
        tree[f"{kind}s"].append({"name": name, kind: dict(value)})
