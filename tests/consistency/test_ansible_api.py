# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plugins and benchmarks use only the parts of ansible-core that are meant for plugin authors."""

from __future__ import annotations

import ast
import re

import pytest

from tests.consistency.repo import ROOT

# Despite the underscore, these are how a plugin talks to its base class.
PLUGIN_API = {"_connection", "_display", "_execute_module", "_loader", "_task", "_templar"}
FILE_TRANSFER_API = {"_make_tmp_path", "_remove_tmp_path", "_transfer_file"}
# A module reads `_diff` for diff mode, and an action uses `_shell` for paths on the host. The rest is the standard
# library's: os._exit, hashlib._Hash and the `_replace` of named tuples.
OTHER_OBJECTS = {"_diff", "_shell", "_exit", "_Hash", "_replace"}
INTERNAL_MODULES = re.compile(r"ansible\.(executor|vars)\b|ansible(\.\w+)*\._[a-z]")
SOURCES = sorted(path for folder in ("plugins", "bench") for path in (ROOT / folder).rglob("*.py"))


def is_private(name: str) -> bool:
    return bool(re.fullmatch(r"_[A-Za-z]\w*", name))


def is_self(node: ast.expr) -> bool:
    return ast.unparse(node) in ("self", "cls", "super()")


def base_class_names() -> set[str]:
    """The private names that Ansible's base classes define for their own use."""
    from ansible.plugins.action import ActionBase  # noqa: PLC0415 - slow to import
    from ansible.plugins.callback import CallbackBase  # noqa: PLC0415 - slow to import
    from ansible.plugins.lookup import LookupBase  # noqa: PLC0415 - slow to import

    names = {name for base in (ActionBase, CallbackBase, LookupBase) for name in dir(base) if is_private(name)}
    return (names | {"_play_context", "_shared_loader_obj"}) - PLUGIN_API - FILE_TRANSFER_API


def internal_imports(tree: ast.AST) -> list[str]:
    names = [alias.name for node in ast.walk(tree) if isinstance(node, ast.Import) for alias in node.names]
    for node in ast.walk(tree):
        if isinstance(node, ast.ImportFrom):
            names += [f"{node.module}.{alias.name}" for alias in node.names]
    return [name for name in names if INTERNAL_MODULES.match(name)]


def foreign_names(tree: ast.AST) -> list[str]:
    """Private attributes of other objects, and Ansible's `_ansible_*` result keys."""
    found = []
    for node in ast.walk(tree):
        if isinstance(node, ast.Attribute) and not is_self(node.value):
            found.append(node.attr)
        elif isinstance(node, ast.Call) and ast.unparse(node.func) in ("getattr", "hasattr", "setattr"):
            found += [str(name.value) for name in node.args[1:2] if isinstance(name, ast.Constant)]
        elif isinstance(node, ast.Constant) and str(node.value).startswith(("_ansible_", "_Ansible")):
            found.append(str(node.value))
    return [name for name in found if is_private(name) and name not in OTHER_OBJECTS]


def inherited_names(tree: ast.AST) -> list[str]:
    """Internals of a base class that a plugin class reads, sets or overrides."""
    plugins = [
        node
        for node in ast.walk(tree)
        if isinstance(node, ast.ClassDef) and re.search(r"Action|Callback|Lookup|^Step$", node.name) and node.bases
    ]
    used = {
        getattr(node, field, None)
        for plugin in plugins
        for node in ast.walk(plugin)
        for field in ("attr", "id", "name")
    }
    return sorted(base_class_names() & used) if plugins else []


def private_uses(source: str) -> list[str]:
    tree = ast.parse(source)
    return [*internal_imports(tree), *foreign_names(tree), *inherited_names(tree)]


@pytest.mark.slow
def test_no_source_file_uses_ansible_internals() -> None:
    found = {str(path.relative_to(ROOT)): private_uses(path.read_text()) for path in SOURCES}
    assert {path: names for path, names in found.items() if names} == {}


@pytest.mark.parametrize(
    "source",
    [
        "from ansible._internal._templating import _lazy_containers",
        "from ansible.module_utils import _internal",
        "import ansible.executor.process.worker",
        "known = getattr(variables, '_vars', variables)",
        "task._uuid",
        "self._task._role",
        "result['_ansible_delegated_vars']",
        "class ActionModule(ActionBase):\n    def _configure_module(self): ...",
        "class ActionModule(ActionBase):\n    _requires_connection = False",
    ],
)
def test_a_private_use_is_detected(source: str) -> None:
    assert private_uses(source)
