"""Helpers that load the checkout as data for the consistency tests."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml

ROOT = Path(__file__).resolve().parents[2]
# The shared inputs are documented in one role. Their defaults are in another, which every role depends on.
SHARED, SHARED_DEFAULTS = "kube_inputs", "kube"
ROLES = sorted(path.name for path in (ROOT / "roles").iterdir() if path.is_dir() and path.name != SHARED_DEFAULTS)
MODULES = sorted(path.stem for path in (ROOT / "plugins" / "modules").glob("*.py") if path.stem != "__init__")
STEPS = sorted(path.stem for path in (ROOT / "plugins" / "plugin_utils" / "steps").rglob("*.py"))
# The modules whose action plugin is run_module.
ROUTED = sorted(yaml.safe_load((ROOT / "meta" / "runtime.yml").read_text())["plugin_routing"]["modules"])
BLOCKS = ("block", "rescue", "always")
# A default that also reads the variable's old name.
RENAMED = re.compile(r"\{\{ lookup\('quorum\.kubeadm\.renamed', '(\w+)', default=(.*)\) \}\}")


class Loader(yaml.CSafeLoader):
    """A YAML loader that tolerates Ansible's custom tags."""


Loader.add_multi_constructor("!", lambda loader, _suffix, node: loader.construct_scalar(node))


def load(path: Path) -> Any:
    """Load one YAML document, or return None if the file does not exist."""
    return yaml.load(path.read_text(), Loader) if path.exists() else None


def playbook_files(*patterns: str) -> list[Path]:
    """The playbooks and their phases, or the files under playbooks/ that match a pattern. Omits specifications."""
    paths = [path for pattern in patterns or ("*.yml", "phases/*.yml") for path in (ROOT / "playbooks").glob(pattern)]
    return sorted(path for path in paths if not path.name.endswith(".meta.yml"))


def entry_playbooks() -> list[Path]:
    """The playbooks that a user can run."""
    return [path for path in playbook_files() if path.with_suffix(".meta.yml").exists()]


def imported_playbook(path: Path, entry: dict[str, Any]) -> Path | None:
    """The file that an entry of this playbook imports, or None if the entry is a play."""
    name = entry.get("ansible.builtin.import_playbook")
    return (path.parent / name).resolve() if name else None


def specs(role: str) -> dict[str, Any]:
    """The role's entry points."""
    return dict((load(ROOT / "roles" / role / "meta" / "argument_specs.yml") or {}).get("argument_specs") or {})


def options(role: str) -> dict[str, Any]:
    """All variables that the role accepts, across all entry points."""
    found: dict[str, Any] = {}
    for spec in specs(role).values():
        found.update(spec.get("options") or {})
    # A standalone role repeats the shared variables that it reads, so that Ansible validates them.
    shared = {} if role == SHARED else specs(SHARED)["main"]["options"]
    return {name: option for name, option in found.items() if name not in shared}


def defaults(role: str) -> dict[str, Any]:
    """The defaults of the variables that the role documents, assuming that no deprecated name is set."""
    given = load(defaults_file(role)) or {}
    renamed = {name: RENAMED.fullmatch(str(value)) for name, value in given.items()}
    return given | {name: yaml.safe_load(match[2]) for name, match in renamed.items() if match}


def defaults_file(role: str) -> Path:
    """The file that holds the role's defaults."""
    return ROOT / "roles" / (SHARED_DEFAULTS if role == SHARED else role) / "defaults" / "main.yml"


def task_files(role: str) -> list[Path]:
    """Task and handler files of a role."""
    base = ROOT / "roles" / role
    return sorted([*base.glob("tasks/**/*.yml"), *base.glob("handlers/*.yml")])


def tasks(path: Path) -> Iterator[dict[str, Any]]:
    """Every task in a file, including those inside plays and blocks."""
    yield from _tasks(load(path) or [])


def _tasks(items: list[dict[str, Any]]) -> Iterator[dict[str, Any]]:
    for item in items:
        for key in ("pre_tasks", "tasks", "post_tasks", "handlers"):
            yield from _tasks(item.get(key) or [])
        if "hosts" in item or "ansible.builtin.import_playbook" in item:
            continue
        yield item
        for key in BLOCKS:
            yield from _tasks(item.get(key) or [])


def call(key: str, arguments: Any) -> tuple[str, Any]:
    """The name and options of the module or step that a task's key and its value call."""
    if key == "quorum.kubeadm.step":
        return arguments["name"], arguments.get("args", {})
    return key.removeprefix("quorum.kubeadm."), arguments


def strings(value: Any) -> Iterator[str]:
    """All strings in a YAML value, including keys."""
    if isinstance(value, str):
        yield value
    elif isinstance(value, dict):
        for key, inner in value.items():
            yield from strings(key)
            yield from strings(inner)
    elif isinstance(value, list):
        for inner in value:
            yield from strings(inner)


def where(path: Path) -> str:
    """A path formatted for messages."""
    return str(path.relative_to(ROOT))
