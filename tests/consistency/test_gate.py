"""Test hygiene: a scenario per role, no colliding labs, no machine-specific paths and no unexplained suppressions."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

from lab.settings import DEFAULT_NAME, subnet_of
from tests import lanes, scenarios
from tests.consistency.repo import ROLES, ROOT, SHARED, load
from tests.consistency.rules import rule

SUPPRESSION = re.compile(r"#\s*(?:noqa|type: ignore|pylint: disable|nosec|pragma: no cover|shellcheck disable)")
BASE_SCENARIO = load(ROOT / ".config" / "molecule" / "config.yml")["scenario"]
TEXT = {".py", ".yml", ".yaml", ".md", ".j2", ".sh", ".toml", ".cfg", ".ini", ".txt", ""}


def tracked() -> list[Path]:
    command = ["git", "ls-files", "--cached", "--others", "--exclude-standard", "-z"]
    names = subprocess.run(command, cwd=ROOT, check=True, capture_output=True, text=True).stdout.split("\0")
    return sorted(ROOT / name for name in set(names) if name and (ROOT / name).is_file())


def lines(path: Path) -> list[tuple[int, str]]:
    return list(enumerate(path.read_text(errors="replace").splitlines(), 1))


@rule([role for role in ROLES if role != SHARED])
def test_role_has_a_scenario_that_ci_runs(role: str) -> None:
    scenario = ROOT / "molecule" / scenarios.scenario_of(role)
    assert (scenario / "tests" / f"test_{role}.py").is_file(), "assertions by testinfra"
    assert role in (scenario / "converge.yml").read_text()
    sequence = (load(scenario / "molecule.yml").get("scenario") or BASE_SCENARIO)["test_sequence"]
    assert {"converge", "idempotence", "verify"} <= set(sequence)
    assert f"molecule:{scenario.name}" in {candidate.part.id for candidate in lanes.candidates()}
    assert lanes.select([], f"molecule:{role}")[-1].name == scenario.name


def test_ci_runs_the_fast_suite_and_the_gate() -> None:
    assert re.findall(r"(?m)^suite (\S+)", (ROOT / ".ci" / "run").read_text()) == ["test", "test-gate"]


def test_the_gate_can_run_every_part_but_the_longer_cluster_tests() -> None:
    candidates = lanes.candidates()
    covered = {*lanes.FAST, *lanes.GATE, *(candidate.part.id for candidate in candidates)}
    by_file = {"rehearsals:other", "unit:slow", "integration:pytest", "integration:slow"}
    assert {part for part in lanes.suite("all") if not part.startswith("e2e:")} - covered == {*by_file, "newest:all"}
    assert len({candidate.part.id for candidate in candidates}) == len(candidates)
    files = {path for candidate in candidates for path in candidate.files}
    slow = lanes.with_marker("tests/unit", "slow")
    assert {*slow, *ROOT.glob("tests/integration/test_*.py")} <= files
    for path in set(ROOT.glob("tests/unit/plays/test_*.py")) - files:
        assert path.read_text().count("\ndef test_") == path.read_text().count("\n@pytest.mark.main\n")


def test_every_lane_has_parts() -> None:
    parts = lanes.all_parts()
    assert {part.lane for part in parts} == {lanes.SETUP, *lanes.LANES}
    assert len({part.id for part in parts}) == len(parts)
    known = {part.id for part in parts}
    assert all(set(part.needs) <= known for part in parts)


def test_labs_of_the_gate_stand_beside_each_other_and_beside_the_users() -> None:
    names = {part.lab for part in lanes.all_parts() if part.lab} | {DEFAULT_NAME}
    subnets = {subnet_of(name) for name in names}
    assert len(subnets) == len(names), "two labs would share a subnet: rename a scenario"
    assert all(len(name) <= 21 for name in names)


def test_no_path_of_one_machine() -> None:
    # Assembled from pieces, so that this file does not match itself.
    words = re.compile("|".join(["/" + "work/", "/" + "root/", r"/home/\w+/", "/" + r"Users/\w+/"]))
    hits = [
        f"{p.relative_to(ROOT)}:{n}"
        for p in tracked()
        if p.suffix in TEXT
        for n, line in lines(p)
        if words.search(line)
    ]
    assert not hits


def test_no_private_key_or_token_is_kept() -> None:
    words = re.compile("-----BEGIN " + r"(?:\w+ )?PRIVATE KEY" + r"-----\s*$")
    assert not [
        str(p.relative_to(ROOT)) for p in tracked() if p.suffix in TEXT for _n, line in lines(p) if words.search(line)
    ]


def test_a_suppression_carries_its_reason() -> None:
    paths = [p for p in tracked() if p.suffix in {".py", ".yml", ".sh"}]
    bare = [
        f"{path.relative_to(ROOT)}:{number}"
        for path in paths
        for number, line in lines(path)
        if SUPPRESSION.search(line) and not re.search(SUPPRESSION.pattern + r".* - \w", line)
    ]
    assert not bare


def test_lint_has_no_skip_list() -> None:
    config = load(ROOT / ".ansible-lint")
    assert config["profile"] == "production"
    assert not config.get("skip_list")
    assert not config.get("warn_list")
    assert not list((ROOT / "tests" / "sanity").glob("ignore*")) if (ROOT / "tests" / "sanity").exists() else True
