# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The gate finds the change, and selects the tests that can notice it."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.old_names import ENTRY_POINTS
from tests import lanes, selection
from tests.consistency.repo import ROOT, SHARED, entry_playbooks, specs, where
from tests.consistency.rules import rule
from tests.dependencies import distances

CANDIDATES = lanes.candidates()


def affected_by(name: str) -> list[str]:
    assert (ROOT / name).is_file()
    return [part.id for part in selection.affected(CANDIDATES, [ROOT / name])]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("changed", "first", "unaffected"),
    [
        ("plugins/module_utils/power/reboot_checks.py", "rehearsals:power_plays", "molecule:kube_lb"),
        ("playbooks/tasks/upgrade/kubelet.yml", "rehearsals:upgrade_plays", "rehearsals:backup_plays"),
        ("playbooks/tasks/reboot/upgrade_packages.yml", "rehearsals:abort_plays", "integration:etcd_member"),
        ("roles/kube_lb/templates/keepalived.conf.j2", "molecule:kube_lb", "molecule:containerd"),
        ("roles/kube_worker/tasks/join.yml", "molecule:cluster", "molecule:kube_host"),
        ("plugins/modules/etcd_member.py", "integration:etcd_member", "rehearsals:site_plays"),
        ("tests/integration/test_run_lock.py", "integration:run_lock", "unit:model"),
    ],
)
def test_the_closest_test_runs_first(changed: str, first: str, unaffected: str) -> None:
    selected = affected_by(changed)
    assert first in selected[:3], selected
    assert unaffected in {candidate.part.id for candidate in CANDIDATES} - set(selected)


@pytest.mark.slow
def test_each_changed_file_gets_its_closest_test_before_any_gets_a_second() -> None:
    names = ("plugins/module_utils/power/reboot_plan.py", "roles/kube_host/templates/sysctl.conf.j2")
    first = selection.affected(CANDIDATES, [ROOT / name for name in names])[:2]
    assert {part.id for part in first} == {"rehearsals:power_plays", "molecule:kube_host"}


@pytest.mark.slow
def test_a_guide_affects_no_cluster_test() -> None:
    assert not [part for part in affected_by("docs/upgrade.md") if not part.startswith(("unit:", "consistency:"))]


def test_references_lead_to_every_task_file_and_template() -> None:
    """A new way to include a file must be added to tests/dependencies.py, or changes to it would select nothing."""
    roles = [path.name for path in (ROOT / "roles").iterdir() if path.is_dir() and path.name != SHARED]
    entries = [
        f"roles/{role}/tasks/{name}.yml" for role in roles for name in (*specs(role), *ENTRY_POINTS.get(role, ()))
    ]
    reached = distances([*entry_playbooks(), *(ROOT / name for name in entries)])
    patterns = ("playbooks/**/*.yml", "roles/*/tasks/*", "roles/*/templates/*", "roles/*/files/*")
    files = {path for pattern in patterns for path in ROOT.glob(pattern) if SHARED not in path.parts}
    assert sorted(where(path) for path in files - reached.keys()) == []


def test_the_rotation_is_repeatable_and_gives_every_part_a_turn() -> None:
    parts = [candidate.part for candidate in CANDIDATES]
    assert selection.rotation(parts, "a") == selection.rotation(parts, "a")
    assert {part.id for seed in range(200) for part in selection.rotation(parts, str(seed))[:15]} == {
        part.id for part in parts
    }


def commit(root: Path, name: str, hour: int) -> str:
    (root / name).touch()
    identity = {f"GIT_{who}_{what}": "test" for who in ("AUTHOR", "COMMITTER") for what in ("NAME", "EMAIL")}
    env = {
        **os.environ,
        **identity,
        "GIT_COMMITTER_DATE": f"2026-01-01T{hour:02}:00:00Z",
        "GIT_CONFIG_GLOBAL": os.devnull,
    }
    for command in (["init", "--quiet"], ["add", name], ["commit", "--quiet", "--message", name]):
        subprocess.run(["git", *command], cwd=root, env=env, check=True)
    return selection.git(root, "rev-parse", "HEAD")


def test_the_change_is_found_in_a_clone_and_on_a_branch(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def changed() -> set[str]:
        return {path.name for path in selection.current_change(tmp_path).files}

    monkeypatch.delenv("CI_BASE", raising=False)
    assert selection.current_change(tmp_path) == selection.Change("", frozenset())
    first, _old, recent, head = (commit(tmp_path, *made) for made in (("a", 1), ("b", 2), ("c", 9), ("d", 10)))
    (tmp_path / "untracked").touch()
    selection.git(tmp_path, "update-ref", "refs/remotes/origin/main", head)
    assert changed() == {"c", "d", "untracked"}
    selection.git(tmp_path, "update-ref", "refs/remotes/origin/main", recent)
    assert changed() == {"d", "untracked"}
    monkeypatch.setenv("CI_BASE", first)
    assert changed() == {"b", "c", "d", "untracked"}
    monkeypatch.setenv("CI_BASE", "missing")
    with pytest.raises(selection.UnknownBaseError, match="CI_BASE=missing"):
        changed()


def test_a_rule_lists_all_of_its_offenders() -> None:
    def is_even(number: int, modulus: int) -> None:
        assert number % modulus == 0, "odd"

    rule([2, 4])(is_even)(modulus=2)
    with pytest.raises(pytest.fail.Exception, match=r"2 of 3 break the rule: 1, 3\n1\n +AssertionError: odd"):
        rule([1, 2, 3])(is_even)(modulus=2)
    with pytest.raises(AssertionError, match="nothing to check"):
        rule([])(is_even)(modulus=2)
