"""The argument specifications in playbooks/*.meta.yml match what the playbooks actually read."""

from __future__ import annotations

import re
from functools import cache
from pathlib import Path
from typing import Any

from jinja2 import Environment, nodes

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks import specs
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.option_checks import expected
from docs.reference import playbooks
from docs.reference.source import assigned, set_by_plays
from tests.consistency.repo import ROLES, load, options, playbook_files
from tests.consistency.rules import rule
from tests.consistency.test_wiring import FILES, templates
from tests.dependencies import included_files

FOLDER = playbooks.FOLDER
NAMES = playbooks.names()
IMPORT = re.compile(r"import_playbook: (\w+)\.yml")
READ = re.compile(r"(?<![\w.'\"$])(?<!\| )([a-z]\w*) \| default\(")
LOOKUP = re.compile(r"lookup\('quorum\.kubeadm\.option', '(\w+)'(?:, playbook='(\w+)')?(?:, default=([^)]+))?")
ROLE_VARIABLES = {name: option for role in ROLES for name, option in options(role).items()}
RULES = ("type", "default", "choices", "minimum", "format")
# OperationStep.roll_options reads these for the plan of a rolling operation.
READ_BY_PLANS = {"nodes", "roll_until", "allow_downtime"}
MAGIC = {"groups", "hostvars", "ansible_failed_task"}
# The roles read their own variables, including those that a playbook also documents as options.
OPTIONS = specs.all_playbook_options().keys() - ROLE_VARIABLES.keys()


@cache
def files_of(name: str) -> dict[Path, str]:
    """Return the text of a playbook, its task files and the internal playbooks that it imports, without comments."""
    todo, seen = [FOLDER / f"{name}.yml"], {}
    while todo:
        path = todo.pop()
        if path in seen:
            continue
        text = seen[path] = re.sub(r"(?m)^ *#.*\n", "", path.read_text())
        todo += [file for file in included_files(path, text) if not file.with_suffix(".meta.yml").exists()]
    return seen


def source(name: str) -> str:
    return "\n".join(files_of(name).values())


def looked_up(name: str) -> set[str]:
    return {option for option, _playbook, _default in LOOKUP.findall(source(name))}


def inapplicable(name: str) -> set[str]:
    """Return the options that the shared procedure reads only for parts that this playbook never stops."""
    stops = " ".join(re.findall(r"service_stops: (.*)", source(name)))
    drains = {option for title in ("drain", "gates", "daemon_sets") for option in specs.option_sets()[title]["options"]}
    unused = set() if re.search("pods|machine", stops) else drains
    # A machine that leaves the cluster is checked by the rules of its removal.
    if not re.search("api_server|etcd|machine", stops) or "removal_nodes" in source(name):
        unused.add("allow_downtime")
    return unused if stops else set()


def variables_in(path: Path) -> set[str]:
    """Return the variables that the file's templates and conditions read."""
    trees = [Environment(autoescape=True).parse(text) for text in templates(load(path)) if "{" in text]
    return {variable.name for tree in trees for variable in tree.find_all(nodes.Name)}


@rule(FILES)
def test_an_option_is_read_only_through_the_lookup(path: Path) -> None:
    """A plain variable would miss the aliases, and would take `nodes` or `confirm` from the inventory."""
    read = sorted(variables_in(path) & {*OPTIONS, "__drain"})
    assert not read, "use lookup('quorum.kubeadm.option', 'NAME')"
    text = path.read_text()
    assert not set(re.findall(r"hostvars\[.*?\]\.(\w+)", text)) & OPTIONS
    current = {option for name in NAMES for option in specs.own_options(name)}
    assert len(LOOKUP.findall(text)) == text.count("quorum.kubeadm.option")
    for option, _playbook, default in LOOKUP.findall(text):
        assert option in current, f"{option} is not the current name of an option"
        assert not re.fullmatch(r"\d+|true|false|'.*'", default), f"specify the default of {option}"


@rule(FILES)
def test_no_play_sets_a_common_option(path: Path) -> None:
    """It would count as the user's value."""
    assert not set(assigned(load(path))) & specs.common_options().keys()


@rule(playbook_files())
def test_a_common_option_names_its_playbook_where_the_running_one_is_unknown_or_another(path: Path) -> None:
    is_imported = any(path in files_of(imported) for name in NAMES for imported in specs.entry(name).get("imports", ()))
    for play in load(path):
        whole = is_imported or play.get("hosts") == "localhost"
        for text in templates(play if whole else [play.get("hosts"), play.get("serial")]):
            for option, playbook, _default in LOOKUP.findall(text):
                assert playbook or option not in specs.common_options(), f"{play['name']}: add playbook= for {option}"
                assert not playbook or option in specs.own_options(playbook)


@rule(NAMES)
def test_every_variable_that_a_playbook_reads_is_specified(name: str) -> None:
    declared = {*specs.accepted_options(name), *specs.entry(name).get("unused_options", ())}
    assert not looked_up(name) - inapplicable(name) - declared, f"add them to playbooks/{name}.meta.yml"
    assert not set(READ.findall(source(name))) - {*ROLE_VARIABLES, *set_by_plays(), *MAGIC}


@rule(NAMES)
def test_every_specified_option_is_read(name: str) -> None:
    by_plan = READ_BY_PLANS if FOLDER / "tasks" / "inspect.yml" in files_of(name) else set()
    assert not specs.own_options(name).keys() - looked_up(name) - by_plan - ROLE_VARIABLES.keys()


@rule(NAMES)
def test_specified_defaults_are_valid_and_equal_those_of_the_roles(name: str) -> None:
    for option, spec in specs.own_options(name).items():
        if "default" in spec:
            assert not expected(spec, spec["default"])
            for spelling in ROLE_VARIABLES.keys() & specs.spellings(option, spec):
                assert spec["default"] == ROLE_VARIABLES[spelling]["default"], spelling


@rule(NAMES)
def test_a_specification_lists_the_playbooks_that_are_imported(name: str) -> None:
    assert set(playbooks.playbook(name).includes) == set(IMPORT.findall(source(name))) & set(NAMES)


def test_an_option_has_the_same_rules_everywhere() -> None:
    """Whether it is required, its description and its aliases may depend on the playbook."""
    rules: dict[str, list[Any]] = {}
    for name in NAMES:
        for option, spec in specs.own_options(name).items():
            # A common option keeps the type and the default that its old name has in each playbook.
            keys = ("selects", "format") if option in specs.common_options() else RULES
            own = [spec.get(key) for key in keys]
            assert rules.setdefault(option, own) == own, f"{name}: {option}"
            for key in ("type", "choices") if option in ROLE_VARIABLES else ():
                assert spec.get(key) == ROLE_VARIABLES[option].get(key), f"{name}: {key} of {option}"


@rule(NAMES)
def test_a_common_concept_has_its_common_name(name: str) -> None:
    concept = re.compile(r"\w+_(allow_downtime|confirm|acknowledge|until|lost|output|output_file|hosts|nodes)|node")
    assert not list(filter(concept.fullmatch, specs.own_options(name).keys() - specs.common_options()))


@rule(NAMES)
def test_usage_comment_is_fresh(name: str) -> None:
    assert (FOLDER / f"{name}.yml").read_text() == playbooks.with_usage_comment(name), "run `make docs`"
