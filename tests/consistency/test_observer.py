"""End-to-end tests and Molecule observe the cluster through the official client, not through the one under test."""

from __future__ import annotations

import ast
import re
from pathlib import Path

import pytest

from tests.consistency.repo import ROOT, load
from tests.consistency.rules import rule

OWN_CLIENT = "plugins.module_utils.kube"
SOURCES = sorted(path for folder in ("tests/e2e", "molecule") for path in (ROOT / folder).rglob("*.py"))
PLAYS = sorted((ROOT / "molecule").rglob("*.yml"))
API_MODULES = load(ROOT / "meta" / "runtime.yml")["action_groups"]["api"]
# support.py keeps Site.kubectl for the fault campaigns.
KUBECTL = re.compile(r"\.kubectl(?:_from)?\(|\bkubectl\W+(?:--kubeconfig|get|apply|-n)\b")


def imports(source: str) -> set[str]:
    """Return the dotted name of everything that the source imports."""
    found: set[str] = set()
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Import):
            found.update(alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            found.update(f"{node.module}.{alias.name}" for alias in node.names)
    return found


def violations(text: str, *, python: bool) -> list[str]:
    """Return each use of the collection's API client, of a module built on it, or of kubectl."""
    found = [name for name in imports(text) if f"{OWN_CLIENT}." in f"{name}."] if python else []
    found += [name for name in API_MODULES if re.search(rf"\b(?:quorum\.kubeadm|modules)\.{name}\b", text)]
    return found + KUBECTL.findall(text)


@rule([*SOURCES, *PLAYS])
def test_only_the_official_client_observes_the_cluster(path: Path) -> None:
    found = violations(path.read_text(), python=path.suffix == ".py")
    if path == ROOT / "tests/e2e/support.py":
        found = [one for one in found if "kubectl" not in one]
    assert not found, "Use tests/e2e/observer.py"


def test_the_observer_is_independent_of_the_collection() -> None:
    imported = imports((ROOT / "tests/e2e/observer.py").read_text())
    assert "kubernetes.client" in imported
    assert not [name for name in imported if name.startswith("ansible")]


@pytest.mark.parametrize(
    ("text", "python"),
    [
        (f"from ansible_collections.quorum.kubeadm.{OWN_CLIENT}.client import KubeClient", True),
        ("from ansible_collections.quorum.kubeadm.plugins.module_utils import kube", True),
        ("site.kubectl('get', 'nodes')", True),
        ("host.check_output('kubectl --kubeconfig admin.conf get nodes')", True),
        ("- quorum.kubeadm.cluster_info:", False),
    ],
)
def test_a_violation_is_found(text: str, python: bool) -> None:
    assert violations(text, python=python)
