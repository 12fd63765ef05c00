"""Every playbook that an unfinished operation refuses has the task that refuses it."""

from __future__ import annotations

import re
from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.module_utils.host.operations import OPERATIONS, REPAIRS
from docs.reference.unfinished import WITHOUT_LOCK
from tests.consistency.repo import ROOT, entry_playbooks, imported_playbook, load, tasks
from tests.consistency.rules import rule

LOCK, CHECK = "take_run_lock.yml", "check_unfinished.yml"


def imported_files(path: Path) -> list[str]:
    """The names of the task files that a playbook or a task file imports, in order."""
    names = []
    for entry in load(path):
        if playbook := imported_playbook(path, entry):
            names += imported_files(playbook)
    for task in tasks(path):
        if name := task.get("ansible.builtin.import_tasks"):
            name = re.sub(r"\{\{ \w+ \| default\('(.*)'\) \}\}", r"\1", name)
            names += [Path(name).name, *imported_files((path.parent / name).resolve())]
    return names


def test_the_table_names_only_public_playbooks() -> None:
    named = set(REPAIRS)
    for operation in OPERATIONS:
        named |= {*operation.resumed_by, *(operation.permits or ()), *operation.refuses, *operation.permits_elsewhere}
    assert named <= {path.stem for path in entry_playbooks()}


@rule(entry_playbooks())
def test_a_changing_playbook_checks_the_records_that_refuse_it(path: Path) -> None:
    files = imported_files(path)
    refusing = [operation.name for operation in OPERATIONS if not (operation.config_map or operation.allows(path.stem))]
    assert (LOCK in files) is (path.stem not in WITHOUT_LOCK)
    assert CHECK in files or LOCK not in files or not refusing, f"import tasks/cluster/{CHECK}"


def test_no_playbook_decides_for_itself_whether_it_runs_during_a_ca_rotation() -> None:
    assert not [path.name for path in (ROOT / "playbooks").rglob("*.yml") if "during_ca_rotation" in path.read_text()]
