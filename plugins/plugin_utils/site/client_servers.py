# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The servers in a client's kubeconfig. With local proxies, the one in admin.conf and cluster-info works only on nodes.

The usual context then points at the endpoint for clients, or else at a healthy control plane. Each control plane also
gets a context and a cluster, named after the usual ones: kubernetes-admin@kubernetes/cp1 and kubernetes/cp1.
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
        return self.endpoint or next((url for url in urls if not is_down(url)), urls[0])


def name_for(usual: str, control_plane: str) -> str:
    return f"{usual}/{control_plane}"


def entry(tree: Tree, kind: str, name: str) -> dict[str, Any]:
    """The cluster, context or user of this name, or an empty mapping."""
    named = (one.get(kind) for one in tree[f"{kind}s"] if isinstance(one, dict) and one.get("name") == name)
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


def with_servers(tree: Tree, server: str, control_planes: Mapping[str, str]) -> Tree:
    """A copy whose usual context points at `server`, with contexts for exactly these control planes."""
    tree = copy.deepcopy(tree)
    usual = usual_context(tree)
    context = entry(tree, "context", usual)
    cluster = entry(tree, "cluster", context["cluster"])
    cluster["server"] = server
    gone = listed_control_planes(tree, usual).keys() - control_planes.keys()
    _remove(tree, "context", [name_for(usual, name) for name in gone])
    _remove(tree, "cluster", [name_for(context["cluster"], name) for name in gone])
    for name, url in control_planes.items():
        own = entry(tree, "context", name_for(usual, name))
        _put(tree, "context", name_for(usual, name), own | _references(context, name))
        _put(tree, "cluster", name_for(context["cluster"], name), copy.deepcopy(cluster) | {"server": url})
    if not entry(tree, "context", tree["current-context"]):
        tree["current-context"] = usual
    return tree


def for_clients(tree: Tree, servers: ClientServers, is_down: IsDown) -> Tree:
    """A copy for use outside the nodes. The current context is left only if its control plane is down or gone."""
    usual = usual_context(tree)
    server = servers.usual_server(server_of(tree, usual), is_down)
    tree = with_servers(tree, server, servers.control_planes)
    if tree["current-context"] != usual and is_down(server_of(tree, tree["current-context"])) and not is_down(server):
        tree["current-context"] = usual
    return tree


def server_of(tree: Tree, context: str) -> str:
    return str(entry(tree, "cluster", entry(tree, "context", context)["cluster"]).get("server") or "")


def _remove(tree: Tree, kind: str, names: Collection[str]) -> None:
    tree[f"{kind}s"] = [one for one in tree[f"{kind}s"] if not (isinstance(one, dict) and one.get("name") in names)]


def _put(tree: Tree, kind: str, name: str, value: Mapping[str, Any]) -> None:
    """An entry keeps its position, because kubectl sorts them and a run must not undo that."""
    if existing := entry(tree, kind, name):
        existing.clear()
        existing.update(value)
    else:
        tree[f"{kind}s"].append({"name": name, kind: dict(value)})
