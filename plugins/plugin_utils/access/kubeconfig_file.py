# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write an issued credential to a kubeconfig, without losing the entries of other users or clusters. Pure."""

from __future__ import annotations

import itertools
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, field
from typing import Any

import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import OR, NextStep, Rerun, SetVariable
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.access.credentials import IssuedCredential
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.client_servers import name_for

EMPTY = "apiVersion: v1\nkind: Config\n"
SECTIONS = ("clusters", "contexts", "users")
# This extension marks the users that a later run may replace. kubectl keeps it when it rewrites the file.
EXTENSION = "quorum.kubeadm"
Entry = dict[str, Any]


@dataclass(frozen=True)
class KubeconfigTarget:
    """cluster: the server and CA, as a kubeconfig has them. merge: whether the file may hold other entries."""

    path: str
    cluster_name: str
    cluster: Mapping[str, str]
    merge: bool
    # The URL of each control plane that gets a context.
    control_planes: Mapping[str, str] = field(default_factory=dict)
    # The UID of kube-system, if the server is a control plane. Unlike that, it outlives replacements and restores.
    uid: str = ""

    @property
    def identity(self) -> dict[str, str]:
        return {"cluster": self.uid} if self.uid else {"server": self.cluster["server"]}


def with_credential(text: str, target: KubeconfigTarget, credential: IssuedCredential, token: str) -> tuple[str, str]:
    """The new content of the file, and the name of the credential's context."""
    document, tree = _parse(text if text.strip() else EMPTY, target.path)
    clusters, contexts, users = (tree.get(section) or [] for section in SECTIONS)
    owner = {"user": credential.user, **target.identity}
    mark = owner | {"role": credential.role, "namespace": credential.namespace}
    is_shared = any(not owner.items() <= _mark(user).items() for user in users) or bool(clusters and not users)
    if is_shared and not target.merge:
        raise RefusedError(
            "The kubeconfig will not be overwritten. Nothing was changed",
            where=target.path,
            found="it has entries for other users or clusters",
            next_step=NextStep(
                "Add ",
                Rerun(kubeconfig_merge=True),
                " to add a context to it",
                OR,
                ", or set kubeconfig_file to another path",
            ),
        )
    if not target.merge:
        # The file is about to be sent to its user, and an earlier token may have broader permissions.
        document, tree = _parse(EMPTY, target.path)
        clusters, contexts, users = [], [], []
    cluster = _free_name(target.cluster_name, clusters, lambda entry: entry.get("cluster") == target.cluster)
    own = {user["name"] for user in users if _mark(user) == mark}
    base = "-".join(filter(None, (credential.user, credential.role, credential.namespace)))
    name = _free_name(
        f"{base}@{target.cluster_name}",
        [*users, *contexts],
        lambda entry: entry["name"] in own and (entry.get("context") or {}).get("user", entry["name"]) == entry["name"],
    )
    earlier = next((entry.get("context") or {} for entry in contexts if entry["name"] == name), {})
    context = {**({"namespace": credential.namespace} if credential.namespace else {}), **earlier}
    user = {"token": token, "extensions": [{"name": EXTENSION, "extension": mark}]}
    new_clusters, new_contexts = _entries(target, context | {"cluster": cluster, "user": name}, clusters, contexts)
    earlier_names = {entry["name"] for entry in contexts if _is_for_control_plane(entry, name)}
    gone = earlier_names - {entry["name"] for entry in new_contexts}
    _put(document, "clusters", clusters, new_clusters)
    _put(document, "contexts", contexts, new_contexts, gone)
    _put(document, "users", users, [{"name": name, "user": user}])
    if not (target.merge and tree.get("current-context")) or tree["current-context"] in gone:
        _set(document, "current-context", _node(name))
    return str(yaml.serialize(document, allow_unicode=True, width=2**16)), name


def _entries(
    target: KubeconfigTarget, context: Entry, clusters: list[Entry], contexts: list[Entry]
) -> tuple[list[Entry], list[Entry]]:
    """The credential's clusters and contexts: the usual one, which is named after its user, and the control planes'."""
    name = context["user"]
    new_clusters = [{"name": context["cluster"], "cluster": dict(target.cluster)}]
    new_contexts = [{"name": name, "context": context}]
    for control_plane, url in target.control_planes.items():
        cluster = {**target.cluster, "server": url}
        others = [entry for entry in clusters if entry.get("cluster") != cluster]
        cluster_name = _free_name(name_for(context["cluster"], control_plane), others, lambda _entry: False)
        own = _free_name(name_for(name, control_plane), contexts, lambda entry: _is_for_control_plane(entry, name))
        new_clusters.append({"name": cluster_name, "cluster": cluster})
        new_contexts.append({"name": own, "context": context | {"cluster": cluster_name}})
    return new_clusters, new_contexts


def _is_for_control_plane(entry: Entry, name: str) -> bool:
    return str(entry["name"]).startswith(name_for(name, "")) and (entry.get("context") or {}).get("user") == name


def _parse(text: str, path: str) -> tuple[yaml.MappingNode, dict[str, Any]]:
    """The document is edited as nodes, so that every other value is written back exactly as it was."""
    try:
        document, tree = yaml.compose(text, yaml.SafeLoader), yaml.safe_load(text)
    except (yaml.YAMLError, ValueError):
        # PyYAML's message would quote the line, which may contain a key.
        document = tree = None
    if not isinstance(document, yaml.MappingNode) or not _is_kubeconfig(tree):
        raise RefusedError(
            "The file will not be overwritten. Nothing was changed",
            where=path,
            found="it is not a valid kubeconfig",
            next_step=SetVariable("kubeconfig_file").saying("Set kubeconfig_file to another path"),
        )
    return document, tree


def _is_kubeconfig(tree: Any) -> bool:
    if not isinstance(tree, dict) or not (tree.get("kind") == "Config" or "clusters" in tree):
        return False
    for section in SECTIONS:
        entries = tree.get(section) or []
        kind = section.removesuffix("s")
        if not isinstance(entries, list) or not all(_is_entry(entry, kind) for entry in entries):
            return False
    return True


def _is_entry(entry: Any, kind: str) -> bool:
    return isinstance(entry, dict) and "name" in entry and isinstance(entry.get(kind) or {}, dict)


def _mark(user: Entry) -> dict[str, str]:
    extensions = (user.get("user") or {}).get("extensions") or []
    return next((dict(one["extension"]) for one in extensions if one.get("name") == EXTENSION), {})


def _free_name(wanted: str, entries: list[Entry], is_replaceable: Callable[[Entry], bool]) -> str:
    taken = {entry["name"] for entry in entries if not is_replaceable(entry)}
    names = itertools.chain([wanted], (f"{wanted}-{number}" for number in itertools.count(2)))
    return next(name for name in names if name not in taken)


def _node(value: Any) -> yaml.Node:
    return yaml.representer.SafeRepresenter(default_flow_style=False).represent_data(value)


def _set(document: yaml.MappingNode, key: str, value: yaml.Node) -> None:
    pairs = [(name, value if name.value == key else old) for name, old in document.value]
    document.value = pairs if any(name.value == key for name, _value in pairs) else [*pairs, (_node(key), value)]


def _put(
    document: yaml.MappingNode, section: str, entries: list[Entry], new: list[Entry], gone: Collection[str] = ()
) -> None:
    """Replace the entries of the same names, or append them. entries: the parsed section. gone: names to remove."""
    replaced = [*gone, *(entry["name"] for entry in new)]
    nodes = [node.value for name, node in document.value if name.value == section][-1] if entries else []
    kept = [node for node, entry in zip(nodes, entries) if entry["name"] not in replaced]
    _set(document, section, yaml.SequenceNode("tag:yaml.org,2002:seq", [*kept, *map(_node, new)], flow_style=False))
