"""The pages for contributors agree with the source: their indexes are complete, and their examples work."""

from __future__ import annotations

import re
import runpy
import subprocess
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight import hosts as preflight_hosts
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight import run as preflight_run
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify import hosts as verify_hosts
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify import machines as verify_machines
from docs.reference.source import public
from tests import scenarios
from tests.consistency.repo import ROLES, ROOT, SHARED_DEFAULTS, load


def index_rows(directory: str) -> dict[str, list[str]]:
    """Return the other cells of each table row in a README that starts with a link, by the link's text."""
    text = (ROOT / directory / "README.md").read_text()
    return {name: cells.split(" | ") for name, cells in re.findall(r"(?m)^\| \[`(\w+)`\]\(\S+\) \| (.*) \|$", text)}


def test_the_index_of_roles_is_complete() -> None:
    rows = index_rows("roles")
    assert set(rows) == {*ROLES, SHARED_DEFAULTS}, "give each role one row in roles/README.md"
    for role, cells in rows.items():
        assert cells[0] == ("Public" if role in public("roles") else "Internal"), role
        for name in re.findall(r"`(\w+\.yml)`", cells[-1]):
            assert (ROOT / "roles" / role / "tasks" / name).exists(), f"{role} has no {name}"


def test_the_index_of_scenarios_is_complete() -> None:
    rows = index_rows("molecule")
    present = {path.parent.name for path in scenarios.MOLECULE.glob("*/molecule.yml")}
    assert set(rows) == present, "give each scenario one row in molecule/README.md"
    for name in scenarios.distinct():
        machines = load(scenarios.MOLECULE / name / "molecule.yml")["provisioner"]["env"]["SCENARIO_NODES"]
        assert rows[name][0] == (machines or "None"), name


def test_the_architecture_names_only_what_is_in_the_source() -> None:
    """The page is read with a search box at hand, so each function, class, group and variable must be found."""
    page = (ROOT / "docs" / "architecture.md").read_text()
    paths = re.findall(r"`((?:playbooks|plugins|roles)/[\w/]+\.(?:py|yml))`", page)
    words = set(re.findall(r"\w+", " ".join([*paths, *((ROOT / path).read_text() for path in paths)])))
    modules = {path.stem for path in (ROOT / "plugins" / "modules").glob("*.py")}
    assert set(re.findall(r"`(\w+)`", page)) - words - modules == set()


def printed_example(heading: str) -> tuple[list[Path], list[str]]:
    """Return the Python files that a section of CONTRIBUTING.md names, and its code blocks."""
    text = (ROOT / "CONTRIBUTING.md").read_text()
    section = text.partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
    paths = [ROOT / name for name in re.findall(r"`([\w/]+\.py)`", section)]
    return paths, re.findall(r"```python\n(.*?)```", section, re.DOTALL)


def define(code: str, namespace: dict[str, Any]) -> Any:
    """Return the function that `code` defines, as if it were in the file that has this namespace."""
    defined: dict[str, Any] = {}
    exec(code, namespace, defined)
    (function,) = defined.values()
    return function


@pytest.mark.parametrize(
    ("heading", "topic", "caller", "table"),
    [
        ("Add a preflight check", preflight_hosts, preflight_run, "CHECKS"),
        ("Add a row to verify", verify_machines, verify_hosts, "MACHINE_CHECKS"),
    ],
    ids=["preflight", "verify"],
)
def test_the_printed_test_passes_only_with_the_printed_check(
    monkeypatch: pytest.MonkeyPatch, heading: str, topic: Any, caller: Any, table: str
) -> None:
    paths, (check_code, test_code) = printed_example(heading)
    assert paths[0].samefile(topic.__file__)
    assert set(topic.CHECKS) <= set(getattr(caller, table))
    (test_file,) = (path for path in paths if path.name.startswith("test_"))
    printed_test = define(test_code, runpy.run_path(str(test_file)))
    printed_check = define(check_code, vars(topic))
    # A contributor who follows the guide has already added the example.
    others = [check for check in getattr(caller, table) if check.__name__ != printed_check.__name__]
    monkeypatch.setattr(caller, table, others)
    with pytest.raises((AssertionError, ValueError)):
        printed_test()
    monkeypatch.setattr(caller, table, [*others, printed_check])
    printed_test()


def test_make_help_starts_with_the_main_targets_and_lists_each_target_once() -> None:
    printed = subprocess.run(["make", "help"], cwd=ROOT, capture_output=True, text=True, check=True).stdout
    listed = re.findall(r"(?m)^  make (\S+)", printed)
    described = re.findall(r"(?m)^([a-z0-9-]+):.*## ", (ROOT / "Makefile").read_text())
    assert listed[:4] == ["install", "test", "lab", "docs"]
    assert sorted(listed) == sorted(described)
