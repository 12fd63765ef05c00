# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Readers of node_info, etcd_info and cluster_info ask only for keys that the results have.

mypy checks `result["key"]` against the TypedDict, but it accepts any key in `result.get("key")`.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.cluster_result import ApiNodeResult, ClusterResult
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.etcd_result import EtcdResult, MemberResult
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.node_result import KubernetesResult, NodeResult
from tests.consistency.repo import ROOT, where

TYPES = (NodeResult, KubernetesResult, EtcdResult, MemberResult, ClusterResult, ApiNodeResult)
ACCESSORS = {
    "as_node": NodeResult,
    "as_kubernetes": KubernetesResult,
    "kubernetes_of": KubernetesResult,
    "etcd_of": EtcdResult,
    "cluster_of": ClusterResult,
}
KEYS = {kind.__name__: set(kind.__annotations__) for kind in TYPES}
KEYS |= {name: set(kind.__annotations__) for name, kind in ACCESSORS.items()}


def source_of(node: ast.AST | None) -> str:
    """The name of a variable or a type, or of the function that a call calls."""
    return getattr(node.func if isinstance(node, ast.Call) else node, "id", "")


def unknown_keys(function: ast.FunctionDef) -> Iterator[str]:
    """Follows typed parameters, calls of the accessors, and variables that are assigned such a call."""
    nodes = list(ast.walk(function))
    sources = {node.arg: source_of(node.annotation) for node in nodes if isinstance(node, ast.arg)}
    sources |= {source_of(node.targets[0]): source_of(node.value) for node in nodes if isinstance(node, ast.Assign)}
    for call in nodes:
        if isinstance(call, ast.Call) and isinstance(call.func, ast.Attribute) and call.func.attr == "get":
            receiver = source_of(call.func.value)
            known = KEYS.get(receiver) or KEYS.get(sources.get(receiver, "") if receiver else "")
            if known and isinstance(call.args[0], ast.Constant) and call.args[0].value not in known:
                yield str(call.args[0].value)


def unknown_keys_in(text: str) -> list[str]:
    functions = (node for node in ast.walk(ast.parse(text)) if isinstance(node, ast.FunctionDef))
    return [key for function in functions for key in unknown_keys(function)]


def test_no_reader_asks_for_a_key_that_the_result_lacks() -> None:
    texts = {where(path): path.read_text() for path in (ROOT / "plugins").rglob("*.py")}
    unknown = {path: unknown_keys_in(text) for path, text in texts.items() if "_result import" in text}
    assert unknown
    assert {path: keys for path, keys in unknown.items() if keys} == {}


def test_a_misspelled_key_is_detected() -> None:
    text = """
def read(node: NodeResult, result):
    cluster = cluster_of(result)
    return node.get("host_name"), kubernetes_of(node).get("admin"), cluster.get("node"), cluster.get("nodes")
"""
    assert sorted(unknown_keys_in(text)) == ["admin", "host_name", "node"]
