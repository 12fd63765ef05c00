# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the expressions in the plugins that end up as a next step."""

from __future__ import annotations

import ast
import importlib
from collections import defaultdict
from collections.abc import Iterator
from functools import cache
from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextAction, alternatives_of
from tests.consistency.repo import ROOT, where

# The names of the parameters and fields that take a next step.
PARAMETERS = ("next_step", "next", "step", "advice", "fix")
BUILDERS = {"NextStep", "join_steps", "saying", *(kind.__name__ for kind in NextAction.__subclasses__())}


def called(node: ast.AST) -> str:
    return getattr(node.func, "id", "") or getattr(node.func, "attr", "") if isinstance(node, ast.Call) else ""


def _parameters(node: ast.AST) -> list[str]:
    if isinstance(node, ast.FunctionDef):
        return [argument.arg for argument in node.args.args if argument.arg not in ("self", "cls")]
    fields = node.body if isinstance(node, ast.ClassDef) else ()
    return [ast.unparse(field.target) for field in fields if isinstance(field, ast.AnnAssign)]


class Source:
    """One file. Names are followed to their assignments in the same function, or else at the top of the file."""

    def __init__(self, path: Path) -> None:
        self.path, self.tree = path, ast.parse(path.read_text())
        self.nodes = list(ast.walk(self.tree))
        self.functions = {node.name: node for node in self.nodes if isinstance(node, ast.FunctionDef)}
        self.positions = {
            node.name: [index for index, name in enumerate(_parameters(node)) if name in PARAMETERS]
            for node in self.nodes
            if isinstance(node, (ast.FunctionDef, ast.ClassDef))
        }
        self.scopes: dict[ast.AST, ast.AST] = {}
        self.assigned: dict[tuple[ast.AST, str], list[ast.expr]] = defaultdict(list)
        for statement in self.tree.body:
            for part in statement.body if isinstance(statement, ast.ClassDef) else [statement]:
                for node in ast.walk(part):
                    self.scopes[node] = part if isinstance(part, ast.FunctionDef) else self.tree
                    self._record(node)

    def _record(self, node: ast.AST) -> None:
        if not isinstance(node, (ast.Assign, ast.AnnAssign, ast.AugAssign)) or node.value is None:
            return
        target = node.targets[0] if isinstance(node, ast.Assign) else node.target
        pairs = [(target, node.value)]
        if isinstance(target, ast.Tuple) and isinstance(node.value, ast.Tuple):
            pairs = list(zip(target.elts, node.value.elts, strict=False))
        for name, value in pairs:
            if isinstance(name, ast.Name):
                self.assigned[self.scopes[node], name.id].append(value)

    def place(self, node: ast.expr) -> str:
        return f"{where(self.path)}:{node.lineno}"

    def constant(self, node: ast.AST) -> object:
        """The value of a name in capitals, which may have been imported."""
        if not isinstance(node, ast.Name) or not node.id.isupper():
            return None
        name = ".".join(self.path.relative_to(ROOT).with_suffix("").parts)
        return getattr(importlib.import_module(f"ansible_collections.quorum.kubeadm.{name}"), node.id, None)

    def origins(self, node: ast.expr, seen: frozenset[ast.expr] = frozenset()) -> Iterator[ast.expr]:
        """The expressions whose value this one can have."""
        choices: list[ast.expr] = []
        if isinstance(node, ast.IfExp):
            choices = [node.body, node.orelse]
        elif isinstance(node, (ast.BoolOp, ast.Dict)):
            choices = node.values
        elif isinstance(node, ast.Subscript):
            choices = [node.value]
        elif isinstance(node, ast.Name):
            choices = self.assigned[self.scopes[node], node.id] or self.assigned[self.tree, node.id]
        elif called(node) in self.functions:
            returns = (part for part in ast.walk(self.functions[called(node)]) if isinstance(part, ast.Return))
            choices = [statement.value for statement in returns if statement.value]
        if not choices:
            yield node
        for choice in set(choices) - seen:
            yield from self.origins(choice, seen | {choice})

    def text(self, node: ast.expr) -> str:
        """The words of a plain string, with {} for a part that is computed."""
        if isinstance(node, ast.JoinedStr):
            return "".join(map(self.text, node.values))
        if isinstance(node, ast.FormattedValue):
            return self.text(node.value)
        if isinstance(node, ast.BinOp):
            return self.text(node.left) + self.text(node.right)
        value = node.value if isinstance(node, ast.Constant) else self.constant(node)
        return value if isinstance(value, str) and not alternatives_of(value) else "{}"

    def may_have_actions(self, node: ast.expr) -> bool:
        for origin in self.origins(node):
            value = self.constant(origin)
            if isinstance(value, NextAction) or alternatives_of(value if isinstance(value, str) else ""):
                return True
            if called(origin) in BUILDERS or getattr(origin, "attr", getattr(origin, "id", "")) == "next_step":
                return True
        return False

    def loses_actions(self, node: ast.expr) -> bool:
        """An f-string, `+`, str() and str.join keep only the text of a NextStep."""
        if isinstance(node, ast.JoinedStr):
            return any(
                self.may_have_actions(part.value) for part in node.values if isinstance(part, ast.FormattedValue)
            )
        if isinstance(node, ast.BinOp):
            return any(self.may_have_actions(part) or self.loses_actions(part) for part in (node.left, node.right))
        if isinstance(node, ast.Call) and called(node) == "str":
            return any(map(self.may_have_actions, node.args))
        return isinstance(node, ast.Call) and ast.unparse(node.func) in ("'. '.join", "'; '.join")


@cache
def sources() -> list[Source]:
    paths = sorted((ROOT / "plugins").rglob("*.py"))
    return [Source(path) for path in paths if path.name not in ("next_steps.py", "errors.py")]


def next_steps() -> Iterator[tuple[Source, ast.expr]]:
    """Every expression that is passed as a next step."""
    shared = {name: indexes for source in sources() for name, indexes in source.positions.items() if indexes}
    for source in sources():
        passed: list[ast.expr] = []
        for call in (node for node in source.nodes if isinstance(node, ast.Call)):
            indexes = source.positions.get(called(call), shared.get(called(call), []))
            passed += [argument for index, argument in enumerate(call.args) if index in indexes]
            passed += [keyword.value for keyword in call.keywords if keyword.arg in PARAMETERS]
        origins = {origin for argument in passed for origin in source.origins(argument)}
        yield from ((source, origin) for origin in sorted(origins, key=lambda origin: origin.lineno))
