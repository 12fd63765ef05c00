"""Role inputs are converted to their type where they are used, since INI inventories and -e pass them as strings.

Ansible validates a role's arguments against their types but discards the converted values. Modules convert their own
arguments. Everything else must convert explicitly, because `false` is a non-empty string and a comma-separated list is
a sequence of characters.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from functools import cache
from pathlib import Path
from typing import Any

import jinja2
import pytest
from jinja2 import nodes

from tests.consistency.repo import ROLES, ROOT, load, options, playbook_files, where
from tests.consistency.rules import rule
from tests.consistency.test_roles import EXPRESSIONS, AnyName

CONVERT = {
    "bool": {"bool"},
    "int": {"int"},
    "float": {"float", "int"},
    "list": {"quorum.kubeadm.as_list", "quorum.kubeadm.as_host_files", "quorum.kubeadm.as_taints"},
    "dict": {"quorum.kubeadm.as_dict"},
}
# These filters convert their input.
CONVERTING = {
    f"quorum.kubeadm.{name}"
    for name in ("addon_kernel_modules", "mirror_directories", "mirror_files", "release_logins")
}
NUMBERS = ("int", "float")
CALCULATES = (nodes.BinExpr, nodes.UnaryExpr, nodes.Compare, nodes.Operand)
# Ansible itself evaluates these.
NOT_FOR_A_MODULE = (*EXPRESSIONS, "loop")
WHOLE = re.compile(r"\s*\{\{ *\w+(?: \| default\([^()]*\))? *\}\}\s*")


@cache
def kinds() -> Mapping[str, str]:
    """The type of every role variable that is not a string."""
    every = {name: option["type"] for role in ROLES for name, option in options(role).items()}
    return {name: kind for name, kind in every.items() if kind in CONVERT}


def parse(text: str) -> nodes.Template:
    environment = jinja2.Environment(autoescape=False, extensions=["jinja2.ext.do", "jinja2.ext.loopcontrols"])
    environment.filters = AnyName(environment.filters)
    environment.tests = AnyName(environment.tests)
    return environment.parse(text)


def names(node: nodes.Node, above: tuple[nodes.Node, ...] = ()) -> Iterator[tuple[str, tuple[nodes.Node, ...]]]:
    """The typed variables in an expression, each with its ancestor nodes, nearest first."""
    if isinstance(node, nodes.Name) and node.name in kinds():
        yield node.name, above
    for child in node.iter_child_nodes():
        yield from names(child, (node, *above))


def is_fine(name: str, above: tuple[nodes.Node, ...]) -> bool:
    kind = kinds()[name]
    while isinstance(above[0], nodes.Filter) and above[0].name == "default":
        above = above[1:]
    user = above[0]
    if isinstance(user, nodes.Test):
        return user.name in ("defined", "undefined")
    if isinstance(user, nodes.Filter) and user.name in CONVERT[kind] | CONVERTING:
        return True
    if isinstance(user, nodes.Operand) and user.op == "in" and kind in ("list", "dict"):
        return True
    # A number that is only used as text needs no conversion.
    return kind in NUMBERS and not isinstance(user, CALCULATES)


def unconverted(text: str) -> list[str]:
    return [name for name, above in names(parse(text)) if not is_fine(name, above)]


def texts(value: Any, key: str = "") -> Iterator[tuple[str, str]]:
    """Every string in a YAML value, with its key. Bare conditions are wrapped in braces."""
    if isinstance(value, str):
        yield key, "{{ " + value + " }}" if key in EXPRESSIONS and "{{" not in value else value
    elif isinstance(value, dict):
        for name, inner in value.items():
            yield from texts(inner, str(name))
    elif isinstance(value, list):
        for inner in value:
            yield from texts(inner, key)


def expressions(path: Path) -> Iterator[str]:
    """The evaluated expressions, except those passed unchanged to a module."""
    if path.suffix == ".j2":
        yield path.read_text()
        return
    for key, text in texts(load(path)):
        for_a_module = path.parent.name != "vars" and key not in NOT_FOR_A_MODULE
        if "{{" in text and not (for_a_module and WHOLE.fullmatch(text)):
            yield text


# Ansible never templates the add-on files, whose braces are Helm's.
FILES = sorted(
    path
    for pattern in ("roles/*/tasks/*.yml", "roles/*/handlers/*.yml", "roles/*/vars/*.yml", "roles/*/templates/*.j2")
    for path in ROOT.glob(pattern)
) + [path for path in playbook_files("**/*.yml") if path.parent != ROOT / "playbooks" / "addons"]


@rule(FILES)
def test_variables_have_their_type_where_they_are_used(path: Path) -> None:
    for text in expressions(path):
        found = unconverted(text)
        assert not found, f"{where(path)} uses {', '.join(found)} as it was written; convert it: {text}"


# Extra variables cannot be overridden, so each use must convert these. release_component returns another version.
SPELLINGS = re.compile(
    r"(?<![\w.'\"])(?:kube_version\b(?!\s*\| (?:quorum\.kubeadm\.(?:as_version|release_component)|default\(omit\)))"
    r"|kube_node_taints\b(?! \| quorum\.kubeadm\.as_taints))"
)


@rule([*FILES, *sorted(ROOT.glob("roles/*/defaults/main.yml"))])
def test_versions_and_taints_are_converted_where_they_are_used(path: Path) -> None:
    strings = [path.read_text()] if path.suffix == ".j2" else [text for _key, text in texts(load(path))]
    for expression in re.findall(r"\{[{%].*?[%}]\}", "\n".join(strings), re.DOTALL):
        assert not SPELLINGS.search(expression), f"{where(path)} needs as_version or as_taints: {expression}"


@pytest.mark.parametrize(
    ("text", "found"),
    [
        ("{{ 'a' if kube_host_set_hostname else 'b' }}", 1),
        ("{{ 'a' if kube_host_set_hostname | default(true) else 'b' }}", 1),
        ("{{ 'a' if kube_host_set_hostname | default(true) | bool else 'b' }}", 0),
        ("{{ not kube_host_set_hostname | bool }}", 0),
        ("{{ kubelet_extra_args | join(' ') }}", 1),
        ("{{ ['a'] + kubelet_extra_args }}", 1),
        ("{{ ['a'] + kubelet_extra_args | quorum.kubeadm.as_list }}", 0),
        ("{{ {} | combine(kube_host_sysctls) }}", 1),
        ("{{ kube_lb_vrid > 0 }}", 1),
        ("{{ kube_lb_vrid | int > 0 }}", 0),
        ("port {{ kube_api_port }}", 0),
        ("{{ kube_host_set_hostname is defined }}", 0),
    ],
)
def test_an_unconverted_variable_is_found(text: str, found: int) -> None:
    assert len(unconverted(text)) == found
