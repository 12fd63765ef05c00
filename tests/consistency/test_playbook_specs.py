"""The argument specifications in playbooks/*.meta.yml match what the playbooks actually read."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from functools import cache
from importlib import import_module
from pathlib import Path
from typing import Any

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions import step_action
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks import drain_options
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.option_checks import expected
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.specs import accepted_options, by_spelling
from docs.reference import playbooks
from docs.reference.source import documentation, set_by_plays
from tests.consistency.repo import ROLES, STEPS, call, load, options, playbook_files

FOLDER = playbooks.FOLDER
NAMES = playbooks.names()
IMPORT = re.compile(r"import_playbook: (\w+)\.yml")
READ = re.compile(r"(?<![\w.'\"$])(?<!\| )([a-z]\w*) \| default\(")
ROLE_VARIABLES = {name: option for role in ROLES for name, option in options(role).items()}
MAGIC = {"groups", "hostvars", "ansible_failed_task"}
# These are read by a shared part, but have no effect in this playbook.
UNUSED = {
    "diff": {"addon_wait_seconds"},
    "remove_node": {"replace_anew"},
    "replace_node": {"remove_confirm_even", "remove_confirm_no_tolerance"},
    "upgrade": {"restart_nodes", "restart_pods"},
    "upgrade_etcd": {"roll_pools", "roll_batches"},
    "upgrade_containerd": {"restart_nodes", "restart_pods"},
}


def referenced_files(path: Path, text: str) -> Iterator[Path]:
    """Yield the playbooks and task files that this file may load. A template in a name matches any text."""
    text = text.replace("{{ __preparation }}", "site/prepare_*")
    for name in re.findall(r'(?m)(?:import_playbook|_tasks|file): "?(.*\.yml)"?$', text):
        if not re.fullmatch(r"\.\./\{\{ \w+ \}\}\.yml", name):
            yield from (file.resolve() for file in path.parent.glob(re.sub(r"\{\{.*?\}\}", "*", name)))
    # A variable such as roll_change names a task file without its suffix.
    for name in re.findall(r'(?m)^ +\w+: "?(\w+/[\w{}. ]+)"?$', text):
        yield from FOLDER.glob("tasks/" + re.sub(r"\{\{.*?\}\}", "*", name) + ".yml")


@cache
def source(name: str) -> str:
    """Return the text of a playbook, its task files and the internal playbooks that it imports, without comments."""
    todo, seen = [FOLDER / f"{name}.yml"], {}
    while todo:
        path = todo.pop()
        if path in seen:
            continue
        text = seen[path] = re.sub(r"(?m)^ *#.*\n", "", path.read_text())
        todo += [file for file in referenced_files(path, text) if not file.with_suffix(".meta.yml").exists()]
    return "\n".join(seen.values())


def module_arguments(value: Any) -> Iterator[tuple[str, str, str]]:
    """Yield the module, option and value of every argument that is passed to one of our modules."""
    if isinstance(value, Mapping):
        for key, inner in value.items():
            if isinstance(inner, Mapping) and str(key).startswith("quorum.kubeadm."):
                name, options = call(key, inner)
                yield from ((name, option, str(given)) for option, given in options.items())
        value = list(value.values())
    for inner in value if isinstance(value, list) else ():
        yield from module_arguments(inner)


def documented_options(name: str) -> dict[str, Any]:
    if name in STEPS:
        return dict(import_module(f"{step_action.PACKAGE}.{name}").SPEC)
    return dict(documentation("modules", name).get("options", {}))


@cache
def omitted_defaults() -> dict[str, list[Any]]:
    """Map each variable that is read with `default(omit)` to the defaults of the module options that receive it."""
    drain = documentation("modules", "kube_drain")["options"]
    found = {name: [drain[option]["default"]] for option, name in drain_options.VARIABLES.items()}
    for path in playbook_files("**/*.yml"):
        for module, option, given in module_arguments(load(path)):
            for name in re.findall(r"(?<![\w.])([a-z]\w*) \| default\(omit\)", given):
                documented = documented_options(module).get(option, {})
                found.setdefault(name, []).extend([documented["default"]] if "default" in documented else [])
    return found


def defaults_in_code(playbook: str, name: str) -> list[Any]:
    literals = re.findall(rf"(?<![\w.]){name} \| default\((\d+|true|false|'[\w%]+')\)", source(playbook))
    role = [ROLE_VARIABLES[name]["default"]] if "default" in ROLE_VARIABLES.get(name, {}) else []
    return [*map(yaml.safe_load, literals), *omitted_defaults().get(name, ()), *role]


@pytest.mark.parametrize("name", NAMES)
def test_every_variable_that_a_playbook_reads_is_specified(name: str) -> None:
    known = {*by_spelling(accepted_options(name)), *ROLE_VARIABLES, *set_by_plays(), *MAGIC, *UNUSED.get(name, ())}
    assert not set(READ.findall(source(name))) - known, f"add them to playbooks/{name}.meta.yml"


@pytest.mark.parametrize("name", NAMES)
def test_every_specified_option_is_read(name: str) -> None:
    read = {*re.findall(r"\w+", source(name)), *ROLE_VARIABLES}
    if "drain_options" in read:
        read |= {
            prefix + one for one in drain_options.VARIABLES.values() for prefix in ("", drain_options.DEPRECATED_PREFIX)
        }
    assert not set(by_spelling(playbooks.spec(name)["options"])) - read


@pytest.mark.parametrize("name", NAMES)
def test_specified_defaults_equal_those_in_the_code(name: str) -> None:
    for option, spec in playbooks.spec(name)["options"].items():
        if "default" in spec:
            assert not expected(spec, spec["default"])
            # This default depends on the pod network, so the playbook computes it.
            if option != "verify_timeout":
                assert set(defaults_in_code(name, option)) == {spec["default"]}, option


@pytest.mark.parametrize("name", NAMES)
def test_a_specification_lists_the_playbooks_that_are_imported(name: str) -> None:
    assert set(playbooks.playbook(name).includes) == set(IMPORT.findall(source(name))) & set(NAMES)


def test_an_option_has_the_same_rules_everywhere() -> None:
    """Whether it is required, its description and its aliases may depend on the playbook."""
    rules: dict[str, list[Any]] = {}
    for name in NAMES:
        for option, spec in playbooks.spec(name)["options"].items():
            own = [spec.get(key) for key in ("type", "default", "choices", "minimum", "format")]
            assert rules.setdefault(option, own) == own, f"{name}: {option}"
            for key in ("type", "choices") if option in ROLE_VARIABLES else ():
                assert spec.get(key) == ROLE_VARIABLES[option].get(key), f"{name}: {key} of {option}"


@pytest.mark.parametrize("name", NAMES)
def test_usage_comment_is_fresh(name: str) -> None:
    assert (FOLDER / f"{name}.yml").read_text() == playbooks.with_usage_comment(name), "run `make docs`"
