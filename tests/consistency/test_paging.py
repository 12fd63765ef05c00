# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""No request lists all pods or events at once. FakeApi also rejects one whose path is put together at run time."""

from __future__ import annotations

import ast
import re
from pathlib import Path

import pytest

from tests.consistency.repo import ROOT, where
from tests.consistency.rules import rule

ALL_NAMESPACES = re.compile(r"/v1/(pods|events)(?![\w/])")
NARROW = re.compile(r"(spec\.nodeName|involvedObject\.(name|uid))(=|%3D)")
PAGED = re.compile(r"pages\(|[?&]limit=")
# These have tables of paths, which they read page by page.
TABLES = ("ca_rotation/leak.py", "endpoint/cluster.py", "support/cluster_files.py")


def unpaged(node: ast.AST, context: ast.AST | None = None) -> list[str]:
    """The innermost call or statement around each offending path."""
    if context and isinstance(node, ast.Constant) and ALL_NAMESPACES.search(str(node.value)):
        code = ast.unparse(context)
        return [] if NARROW.search(code) or (PAGED.search(code) and "resourceVersion" not in code) else [code]
    context = node if isinstance(node, (ast.Call, ast.stmt)) else context
    return [code for child in ast.iter_child_nodes(node) for code in unpaged(child, context)]


@rule(path for path in (ROOT / "plugins").rglob("*.py") if ALL_NAMESPACES.search(path.read_text()))
def test_all_pods_and_events_are_listed_in_pages(path: Path) -> None:
    offenders = unpaged(ast.parse(path.read_text()))
    if where(path).endswith(TABLES):
        offenders = [code for code in offenders if re.search(r"\.(get|list|raw)\(", code)]
    assert not offenders


@pytest.mark.parametrize(
    "code",
    [
        'ALL = "/api/v1/pods?resourceVersion=0&limit=500"',
        'api.list("/api/v1/pods", {"fieldSelector": "status.phase=Pending"})',
        'join(api.pages(NODES), api.get(f"/apis/events.k8s.io/v1/events?{query}"))',
    ],
)
def test_the_rule_finds_an_unpaged_list(code: str) -> None:
    assert unpaged(ast.parse(code))
