"""Helpers for the generated pages: read YAML and plugin documentation, and write Markdown."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cache
from pathlib import Path
from typing import Any

import yaml

ROOT = Path(__file__).resolve().parents[2]
MARKUP = re.compile(r"\b(?:C|V|O|RV|E|I|B|M)\(([^)]*)\)")
LINK = re.compile(r"\bL\(([^,)]*),\s*([^)]*)\)")
URL = re.compile(r"\bU\(([^)]*)\)")
# The start of the short description of every plugin and role entry point that is not in public.yml.
INTERNAL = "(Internal) "


class Loader(yaml.SafeLoader):
    """A safe loader that tolerates Ansible's YAML tags."""


Loader.add_multi_constructor("!", lambda loader, _suffix, node: loader.construct_scalar(node))


@cache
def load(path: Path) -> Any:
    """Parse a YAML file, or return None if it does not exist."""
    return yaml.load(path.read_text(), Loader) if path.exists() else None  # noqa: S506 - a SafeLoader


def public(kind: str) -> Any:
    """Return the public modules, filters, lookups or roles."""
    return load(Path(__file__).with_name("public.yml"))[kind]


def plain(text: str | Sequence[str] | None) -> str:
    """Convert Ansible's documentation markup to one line of Markdown."""
    joined = text if isinstance(text, str) else " ".join(text or [])
    joined = URL.sub(r"<\1>", LINK.sub(r"[\1](\2)", MARKUP.sub(r"`\1`", joined)))
    return joined.replace("|", "\\|").replace("\n", " ").strip()


def table(head: Sequence[str], rows: Iterable[Sequence[str]]) -> list[str]:
    """Return the lines of a Markdown table, or none if it has no rows."""
    body = [f"| {' | '.join(row)} |" for row in rows]
    return [f"| {' | '.join(head)} |", "|" + "---|" * len(head), *body, ""] if body else []


def page(lines: Iterable[str]) -> str:
    """Join lines into a page, collapsing repeated blank lines."""
    return re.sub(r"\n{3,}", "\n\n", "\n".join(lines)).rstrip() + "\n"


def fill(text: str, marker: str, lines: Iterable[str]) -> str:
    """Replace what a hand-written page has between `<!-- marker -->` and the next `<!-- end -->`."""
    part = re.search(rf"<!-- {marker} -->\n(.*?)<!-- end -->", text, re.DOTALL)
    if not part:
        raise LookupError(f"The page lacks the markers <!-- {marker} --> and <!-- end -->")
    return text[: part.start(1)] + "\n".join(["", *lines, ""]) + text[part.end(1) :]


def assigned(value: Any) -> Iterator[str]:
    """Yield the names under every `vars` key."""
    if isinstance(value, Mapping):
        given = value.get("vars")
        yield from given if isinstance(given, Mapping) else ()
        for inner in value.values():
            yield from assigned(inner)
    elif isinstance(value, list):
        for inner in value:
            yield from assigned(inner)


@cache
def set_by_plays() -> frozenset[str]:
    """Return every variable that our playbooks pass to a role or to another playbook."""
    names: set[str] = set()
    for path in (ROOT / "playbooks").rglob("*.yml"):
        # adopt overrides three backup variables for its own backup, but they remain the operator's.
        if not path.name.endswith(".meta.yml") and path.name != "adopt.yml":
            document = load(path)
            names |= set(document if isinstance(document, Mapping) else assigned(document))
    return frozenset(names)


@cache
def set_by_roles() -> frozenset[str]:
    """Return every variable that a role passes to its own task files or to another role."""
    return frozenset(name for path in (ROOT / "roles").glob("*/tasks/*.yml") for name in assigned(load(path)))


@cache
def documentation(kind: str, name: str) -> Mapping[str, Any]:
    """Return a plugin's DOCUMENTATION without importing it. kind is its folder in plugins/."""
    if kind == "filter":
        return dict(load(ROOT / "plugins" / kind / f"{name}.yml")["DOCUMENTATION"])
    path = ROOT / "plugins" / kind / f"{name}.py"
    for node in ast.parse(path.read_text()).body:
        if isinstance(node, ast.Assign) and getattr(node.targets[0], "id", "") == "DOCUMENTATION":
            return dict(yaml.safe_load(ast.literal_eval(node.value)))
    raise LookupError(f"{path} has no DOCUMENTATION")


def plugin_names(kind: str) -> list[str]:
    """Return the names of all plugins of a kind, public and internal."""
    paths = (ROOT / "plugins" / kind).glob("*.yml" if kind == "filter" else "*.py")
    return sorted(path.stem for path in paths if path.stem != "__init__")
