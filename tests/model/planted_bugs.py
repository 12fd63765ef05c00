"""Bugs that the model must find. Each is planted in a copy of the repository, where the ordinary checks then run."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree

ROOT = Path(__file__).resolve().parents[2]
COPIED = ("bench", "lab", "meta", "playbooks", "plugins", "roles", "tests")
UTILS = "plugins/module_utils"
SHORT_RUN = ("tests/model/test_short_run.py",)
# The searches, the quickest first. The regressions are left out, because each was written for a known bug.
SEARCHES = (*SHORT_RUN, "tests/model/test_pairs.py", "tests/model/test_outages.py")
# Only this check runs the task files.
COMPARISON = ("tests/unit/plays/test_model_plays.py",)
VIOLATION = re.compile(r"[\w.]*ViolationError: ([^:]+):")


@dataclass(frozen=True)
class Edit:
    path: str
    old: str
    new: str

    def applied(self, root: Path) -> str:
        text = (root / self.path).read_text()
        if (count := text.count(self.old)) != 1:
            raise LookupError(f"{self.path} has {self.old!r} {count} times instead of once. Update {__name__}.")
        return text.replace(self.old, self.new)


@dataclass(frozen=True)
class Bug:
    name: str
    effect: str
    edit: Edit
    checks: tuple[str, ...] = SEARCHES


BUGS = (
    Bug(
        "no-quorum-check",
        "The check before a restart of an etcd member allows everything",
        Edit(
            f"{UTILS}/etcd/quorum_checks.py",
            "    loses_quorum = left < quorum(voters)\n",
            "    return SafetyCheck()\n",
        ),
    ),
    Bug(
        "fence-lifted-at-boot",
        "The boot service starts fenced etcd members",
        Edit(f"{UTILS}/interrupted/static_pods.py", ".cause != RESTART:", '.cause == "":'),
    ),
    Bug(
        "join-during-ca-rotation",
        "A CA rotation permits joins",
        Edit(f"{UTILS}/host/operations.py", 'permits=("maintain", ', 'permits=(*JOINS, "maintain", '),
    ),
    Bug(
        "no-second-safety-check",
        "The safety check is not repeated after the drain",
        Edit("playbooks/tasks/service/leave_steps.yml", "  - safety_checks", "  # safety_checks"),
    ),
    Bug(
        "vip-stays-released",
        "A refused run does not start keepalived again",
        Edit(f"{UTILS}/operation/maintenance_abort.py", "has_run(vip), has_run(backend),", "False, has_run(backend),"),
    ),
    Bug(
        "dead-peer-takes-vip",
        "A load balancer that does not respond counts as able to take the VIP",
        Edit(f"{UTILS}/power/vip_handover.py", "if not any(map(can_take_over, peers)):", "if not peers:"),
    ),
    Bug(
        "snapshot-advised-over-data",
        "When the API is down, site recommends a snapshot first, although a host still has etcd's data",
        Edit(
            f"{UTILS}/site/checks.py",
            """NextStep("Start it (", start,""",
            """NextStep(RESTORE, OR, ", or start it (", start,""",
        ),
    ),
    Bug(
        "old-key-dropped-early",
        "A key rotation promotes the new key by replacing the old one, which the Secrets still need",
        Edit(f"{UTILS}/encryption/plan.py", "(self.new, *(key for key in keys if key != self.new))", "(self.new,)"),
    ),
    Bug(
        "old-ca-stays-trusted",
        "A CA rotation leaves the old CA in extension-apiserver-authentication",
        Edit(f"{UTILS}/ca_rotation/cluster.py", " if x509.ca_hash(one) not in dropped), own]", "), own]"),
    ),
    Bug(
        "restored-settings-stay",
        "After a restore, the cluster keeps the snapshot's kubeadm configuration",
        Edit(f"{UTILS}/reconcile/cluster.py", "            *self._store_cluster(),\n", ""),
    ),
)
# The searches cannot see a task file that a driver restates, so the comparison must find this one.
BUG_IN_TASKS = Bug(
    "rescue-keeps-the-cordon",
    "The rescue's task file does not uncordon a healthy node",
    Edit("playbooks/tasks/service/abort.yml", "and __service_health is succeeded", "and __service_health is failed"),
    COMPARISON,
)
# The short run alone must find these.
FOUND_AT_ONCE = BUGS[:3]


@dataclass(frozen=True)
class Verdict:
    """The first test that has failed, if any. A crash has no invariant, and does not count as finding the bug."""

    test: str = ""
    invariant: str = ""
    message: str = ""


def _copy(target: Path, edits: Sequence[Edit]) -> None:
    for name in COPIED:
        shutil.copytree(ROOT / name, target / name, symlinks=True)
    shutil.copy(ROOT / "pyproject.toml", target)
    link = target / ".build/collections/ansible_collections/quorum/kubeadm"
    link.parent.mkdir(parents=True)
    link.symlink_to(target)
    for edit in edits:
        (target / edit.path).write_text(edit.applied(target))


def run_checks(folder: Path, edits: Sequence[Edit], checks: Sequence[str]) -> Verdict:
    """Run these test files up to the first failure, in a copy with the edits. `folder` must not exist."""
    _copy(folder, edits)
    report = folder / "report.xml"
    command = [sys.executable, "-m", "pytest", "-qx", "--tb=line", f"--junitxml={report}", *checks]
    collections = str(folder / ".build/collections")
    environment = {**os.environ, "PYTHONPATH": "", "PYTEST_ADDOPTS": "", "ANSIBLE_COLLECTIONS_PATH": collections}
    done = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)
    if done.returncode not in (0, 1):
        raise RuntimeError(f"pytest could not run the checks:\n{done.stdout}{done.stderr}")
    for case in ElementTree.parse(report).iter("testcase"):
        for failure in (*case.iter("failure"), *case.iter("error")):
            message = failure.get("message", "")
            violation = VIOLATION.match(message)
            test = f"{case.get('classname', '').rpartition('.')[2]}.py::{case.get('name')}"
            return Verdict(test, violation[1] if violation else "", message)
    return Verdict()
