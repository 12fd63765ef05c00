# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`molecule test -s ROLE`, as Molecule itself reads the configuration."""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from molecule.config import Config
from molecule.verifier.testinfra import Testinfra as Verifier

from lab import settings
from molecule import util
from tests import scenario, scenarios
from tests.scenarios import CLUSTER, ROOT, WITHOUT_MACHINES

ROLES = sorted(path.name for path in (ROOT / "roles").iterdir() if path.is_dir())


@pytest.fixture
def export(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """The working directory is a copy of Molecule's files, outside any Git checkout."""
    root = tmp_path / "export"
    for name in ("molecule", "extensions", ".config"):
        shutil.copytree(ROOT / name, root / name, symlinks=True)
    shutil.copy(ROOT / "galaxy.yml", root)
    monkeypatch.chdir(root)
    monkeypatch.setenv("MOLECULE_EPHEMERAL_DIRECTORY", str(tmp_path / "state"))
    monkeypatch.setattr(util, "find_vcs_root", lambda default: default)
    util.get_collection_metadata.cache_clear()
    yield root
    util.get_collection_metadata.cache_clear()


def configured(root: Path, name: str) -> Config:
    base = util.lookup_config_file(".config/molecule/config.yml")
    assert base, "Molecule does not find the shared configuration"
    return Config(str(root / "molecule" / name / "molecule.yml"), args={"base_config": [base]})


def verified_files(config: Config) -> list[str]:
    return [Path(path).name for path in Verifier(config)._get_tests()]


@pytest.mark.slow
def test_every_role_has_a_scenario_that_builds_converges_and_verifies_it(export: Path) -> None:
    for role in ROLES:
        config = configured(export, role)
        data = config.config_data
        sequence, playbooks = data["scenario"]["test_sequence"], data["ansible"]["playbooks"]
        assert {"converge", "idempotence", "verify"} <= set(sequence), role
        assert role in Path(config.scenario.directory, playbooks["converge"]).read_text(), role
        # Molecule passes if it finds no test file.
        assert verified_files(config) == [f"test_{role}.py"]
        assert bool(data["ansible"]["env"]["SCENARIO_NODES"]) == (role not in WITHOUT_MACHINES), role
        if role not in WITHOUT_MACHINES:
            assert sequence[:3] == ["dependency", "destroy", "create"], role
            assert str(data["dependency"]["command"]).endswith(f"tests.scenario build {role}")
            assert Path(playbooks["create"]).is_file(), role


@pytest.mark.slow
def test_the_distinct_scenarios_run_every_test_file_once(export: Path) -> None:
    files = [name for one in scenarios.distinct() for name in verified_files(configured(export, one))]
    assert sorted(files) == sorted(path.name for path in scenarios.MOLECULE.rglob("test_*.py"))
    assert scenarios.distinct()[0] == scenarios.scenario_of("kube_worker") == CLUSTER


def test_every_scenario_has_a_dedicated_lab() -> None:
    labs = [settings.load({"LAB_NAME": scenarios.scenario_lab(name)}) for name in {*ROLES, *scenarios.distinct()}]
    assert len({lab.subnet for lab in labs}) == len(labs)


@pytest.mark.parametrize(
    ("name", "failing", "expected"),
    [
        (CLUSTER, "", ["deps", "artifacts", "chart"]),
        ("kube_worker", "", ["deps", "artifacts"]),
        (CLUSTER, "deps", ["deps"]),
    ],
)
def test_a_scenario_builds_what_it_needs(
    name: str, failing: str, expected: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    ran: list[str] = []

    def lab(_name: str, *argv: str) -> None:
        ran.append(argv[0])
        if argv[0] == failing:
            raise subprocess.CalledProcessError(1, argv)

    monkeypatch.setattr(scenario, "lab", lab)
    assert (scenario.build(name), ran) == (int(bool(failing)), expected)
