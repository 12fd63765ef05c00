"""The release set runs real processes in a real clone here. Only the campaigns are stand-ins."""

from __future__ import annotations

import math
import signal
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

import pytest

from bench.store import load
from lab.errors import LabError
from tests.faults.catalog import CAMPAIGNS
from tests.faults.release import runner
from tests.faults.release.__main__ import STILL_DUE, exit_status, parse_arguments, run_due
from tests.faults.release.frozen import RESULTS, FrozenCopy
from tests.faults.release.schedule import Schedule, listing
from tests.faults.release.selection import JOBS, Job, exercised_file, shard
from tests.faults.reports import attempts, history, report
from tests.faults.reports.attempts import Attempt
from tests.faults.reports.history import History
from tests.faults.reports.provenance import Repository
from tests.faults.reports.storing import record

# Its name says what each campaign does. All log their arguments, and the product that they see.
CAMPAIGN = """
import json, os, pathlib, signal, subprocess, sys, time
name, logs = sys.argv[1], pathlib.Path(".build/logs")
with open(logs / "calls", "a") as stream:
    print(*sys.argv[1:], pathlib.Path("site.yml").read_text().strip(), file=stream)
if name == "edits":
    pathlib.Path("../../../site.yml").write_text("edited")
if name == "crashes":
    sys.exit(7)
if name == "hangs":
    child = subprocess.Popen([sys.executable, "-c", "import time; time.sleep(60)"], start_new_session=True)
    (logs / "child").write_text(str(child.pid))
if name == "interrupts":
    os.kill(os.getppid(), signal.SIGUSR1)
if name in ("hangs", "interrupts"):
    time.sleep(60)
path = pathlib.Path(f"tests/faults/results/attempts/{name}.json")
entries = json.loads(path.read_text())
entries[-1] |= {"outcome": "failed"} if name == "fails" else {"outcome": "passed", "passed_seconds": 120}
path.write_text(json.dumps(entries))
path.parent.with_name(path.name).write_text("{}")
"""


def commit(repository: Repository, files: dict[str, str]) -> str:
    for name, text in files.items():
        (repository.path / name).parent.mkdir(parents=True, exist_ok=True)
        (repository.path / name).write_text(text)
    repository.git("add", "--all")
    repository.git("-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "--message=change")
    return repository.commit()


@pytest.fixture
def repository(tmp_path: Path) -> Repository:
    made = Repository(tmp_path / "checkout")
    made.path.mkdir()
    made.git("init")
    files = {"site.yml": "original\n", "Makefile": "venv:\n", ".gitignore": ".build\n__pycache__\n"}
    files |= {"tests/__init__.py": "", "tests/faults/__main__.py": CAMPAIGN, f"{RESULTS}/details.md": ""}
    commit(made, files)
    return made


def run_jobs(repository: Repository, *jobs: Job, minutes: float = math.inf) -> list[str]:
    """Run the jobs that are due. Returns the campaigns' calls, with "down" for each removal of the lab."""
    copy, schedule = FrozenCopy(repository), Schedule(repository, repository.path / RESULTS, exercised=by_name)
    copy.create()
    calls = copy.logs / "playbooks" / "calls"
    calls.write_text("")
    due = [status for status in map(schedule.status, jobs) if status.is_due]
    runner.Runner(copy, 7, lambda: calls.write_text(calls.read_text() + "down\n"), lambda: None).run(due, minutes)
    return [line.replace(" --seed 7", "").removesuffix(" original") for line in calls.read_text().splitlines()]


def by_name(_job: Job, changed: Sequence[str]) -> str:
    return next((name for name in changed if "exercised" in name), "")


def is_running(pid: str) -> bool:
    return Path("/proc", pid, "exe").exists()


def test_the_set_has_every_step_of_all_but_two_campaigns_in_jobs_of_at_most_ninety_minutes() -> None:
    assert len(CAMPAIGNS) <= 30
    for name, campaign in CAMPAIGNS.items():
        steps = {number for job in JOBS if job.campaign == name for number in job.points}
        assert sorted(steps) == ([] if name in ("conformance", "supplied") else campaign.steps)
    assert max(job.estimate for job in JOBS) <= 90


@pytest.mark.parametrize("count", [1, 2, 4, 6])
def test_the_shards_share_the_set_evenly_and_split_no_campaign(count: int) -> None:
    shards = [shard(JOBS, number, count) for number in range(1, count + 1)]
    assert sorted((job for jobs in shards for job in jobs), key=JOBS.index) == list(JOBS)
    assert sum(len({job.campaign for job in jobs}) for jobs in shards) == len({job.campaign for job in JOBS})
    minutes = [sum(job.estimate for job in jobs) for jobs in shards]
    assert max(minutes) <= 1.1 * min(minutes)


def test_a_shard_depends_only_on_the_estimates() -> None:
    jobs = [Job("short", 10), Job("split", 30, (1,)), Job("split", 30, (2,)), Job("long", 45)]
    assert [shard(jobs, number, 2) for number in (1, 2)] == [jobs[1:3], [jobs[0], jobs[3]]]
    assert shard(jobs, 4, 4) == []


@pytest.mark.parametrize("text", ["0/4", "5/4", "2", "a/b"])
def test_a_shard_that_does_not_exist_is_refused(text: str) -> None:
    with pytest.raises(SystemExit):
        parse_arguments(["--shard", text])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("file", "due", "not_due"),
    [
        ("playbooks/rotate_ca.yml", "rotation soak diagnosis quick-start", "upgrade install losses"),
        ("plugins/module_utils/ca_rotation/plan.py", "rotation soak", ""),
        ("playbooks/migrate_cni.yml", "networks", "rotation restore"),
        ("roles/kube_worker/tasks/join.yml", "install upgrade losses", ""),
        ("tests/faults/nodes/zones.py", "losses", "upgrade soak"),
        ("tests/faults/upgrade/debian_13_tasks.yml", "install", "etcd-checks"),
        ("bench/restore.sh", "restore", ""),
        ("tests/unit/faults/test_steps.py", "", "install soak model"),
        ("plugins/callback/progress.py", "install restore", ""),
        ("roles/deleted/tasks/main.yml", "install restore", ""),
        ("inventories/lab/group_vars/all.yml", "install restore", ""),
    ],
)
def test_a_change_makes_the_campaigns_due_that_exercise_it(file: str, due: str, not_due: str) -> None:
    named = {*due.split(), *not_due.split()}
    assert {job.campaign for job in JOBS if job.campaign in named and exercised_file(job, [file])} == set(due.split())


def test_the_set_continues_after_a_failure_a_crash_and_a_hang(
    repository: Repository, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(runner, "SPARE_MINUTES", 0.1)
    jobs = [Job("fails", 1), Job("crashes", 1), Job("hangs", 0), Job("passes", 1)]
    assert run_jobs(repository, *jobs) == [
        "down",
        "fails",
        "down",
        "crashes",
        "down",
        "hangs",
        "down",
        "passes",
        "down",
    ]
    ended = [attempts.load(repository.path / RESULTS, job.campaign)[-1] for job in jobs]
    assert [attempt.outcome for attempt in ended] == ["failed", "aborted", "aborted", "passed"]
    assert [attempt.error for attempt in ended[1:3]] == ["exit status 7", "stopped after 0 min"]
    assert not is_running((repository.path / ".build/release/playbooks/child").read_text())
    assert (
        exit_status([Schedule(repository, repository.path / RESULTS, exercised=by_name).status(job) for job in jobs])
        == 1
    )
    assert run_jobs(repository, *jobs) == ["down"], "a resumed run must not spend its time on the same failures"


def test_an_interrupted_job_stays_due_in_another_clone(repository: Repository, tmp_path: Path) -> None:
    jobs = [Job("passes", 1), Job("interrupts", 1)]
    handler = signal.signal(signal.SIGUSR1, signal.default_int_handler)
    try:
        with pytest.raises(KeyboardInterrupt):
            run_jobs(repository, *jobs)
    finally:
        signal.signal(signal.SIGUSR1, handler)
    assert (repository.path / ".build/release/playbooks/calls").read_text().endswith("down\n")
    assert not (repository.path / RESULTS / "interrupts.json").exists()
    commit(repository, {"docs/page.md": "text", "roles/README.md": "text"})
    clone = Repository(tmp_path / "clone")
    repository.git("clone", ".", str(clone.path))
    statuses = [Schedule(clone, clone.path / RESULTS, exercised=by_name).status(job) for job in jobs]
    assert [status.is_due for status in statuses] == [False, True]
    assert exit_status(statuses) == STILL_DUE
    assert "2 min recorded  passed on " in listing(statuses)
    assert "1 min estimate  no run on record" in listing(statuses)


def test_a_slice_starts_only_what_fits(repository: Repository) -> None:
    jobs = Job("long", 200), Job("short", 100, (1, 2, 5))
    assert run_jobs(repository, *jobs, minutes=150) == ["down", "short --points 1-2,5", "down"]


def test_campaigns_do_not_see_changes_to_the_checkout(repository: Repository) -> None:
    assert run_jobs(repository, Job("edits", 1), Job("next", 1))[-2] == "next"
    assert (repository.path / "site.yml").read_text() == "edited"
    assert repository.commit().endswith("-dirty")
    with pytest.raises(LabError, match=r"differ from it: site\.yml"):
        run_due(
            repository,
            [Schedule(repository, repository.path / RESULTS, exercised=by_name).status(Job("other", 1))],
            math.inf,
        )


@pytest.mark.parametrize(
    ("outcome", "files", "options", "is_due"),
    [
        ("passed", {"plugins/exercised.py": "\n"}, {}, True),
        ("passed", {"plugins/other.py": "\n" * 1000}, {}, False),
        ("passed", {"roles/exercised.md": "text"}, {}, False),
        ("failed", {f"{RESULTS}/a.json": "{}", "tests/faults/RESULTS.md": "text"}, {}, False),
        ("failed", {"README.md": "text"}, {"retry": True}, True),
        ("failed", {"lab/a.py": "\n"}, {}, True),
        ("unfinished", {"README.md": "text"}, {}, True),
    ],
)
def test_what_makes_a_job_due_again(
    repository: Repository, outcome: str, files: dict[str, str], options: dict[str, bool], is_due: bool
) -> None:
    results = repository.path / RESULTS
    attempts.record(results, "soak", Attempt((), repository.commit(), 11, outcome))
    commit(repository, files)
    status = Schedule(repository, results, exercised=by_name, **options).status(Job("soak", 1, (3,)))
    assert status.is_due == is_due
    assert (status.seed("abcdef01") == 11) == (outcome != "passed")


@pytest.mark.parametrize("suffix", ["-dirty", "0000"])
def test_a_pass_on_unknown_code_does_not_count(repository: Repository, suffix: str) -> None:
    results = repository.path / RESULTS
    attempts.record(results, "soak", Attempt((), repository.commit() + suffix, 1, "passed"))
    assert Schedule(repository, results).status(Job("soak", 1)).is_due


def test_a_part_does_not_count_for_the_whole_campaign(repository: Repository) -> None:
    results = repository.path / RESULTS
    attempts.record(results, "soak", Attempt((1,), repository.commit(), 1, "passed"))
    statuses = map(Schedule(repository, results).status, (Job("soak", 1), Job("soak", 1, (1, 2)), Job("soak", 1, (1,))))
    assert [status.is_due for status in statuses] == [True, True, False]


@pytest.fixture
def results(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Path:
    monkeypatch.setattr(report, "RESULTS", tmp_path)
    monkeypatch.setattr(report, "write", lambda: None)
    return tmp_path


def test_a_stored_failure_has_no_path_of_the_machine(repository: Repository, results: Path) -> None:
    home, other = Path("/home", "alice"), Path("/var/lib/root", "x")
    problem = f"{repository.path}/site.yml, {home}/cluster and {other}"
    assert not record("reset", [{"number": 1, "problem": problem}], (), 1, repository)
    assert (load("reset", results) or {})["runs"][0]["problem"] == f"./site.yml, ~/cluster and {other}"


def test_a_campaign_records_nothing_after_the_product_has_changed(repository: Repository, results: Path) -> None:
    def rows() -> Iterator[dict[str, Any]]:
        (repository.path / "README.md").write_text("documentation is not the product")
        yield {"number": 1, "problem": ""}
        (repository.path / "site.yml").write_text("edited")
        yield {"number": 2, "problem": ""}

    head = repository.commit()
    with pytest.raises(LabError, match="changed during the campaign"):
        record("reset", rows(), (), 1, repository)
    stored = load("reset", results) or {}
    assert (stored["commit"], stored["runs"]) == (head, [{"number": 1, "problem": ""}])
    assert [attempt.outcome for attempt in attempts.load(results, "reset")] == ["aborted"]


def test_a_failed_run_keeps_the_duration_of_the_last_pass(repository: Repository, results: Path) -> None:
    attempts.record(results, "reset", Attempt((), "abc", 1, "passed", seconds=600))
    assert not record("reset", [{"number": 1, "problem": "members differ"}], (), 1, repository)
    (attempt,) = attempts.load(results, "reset")
    assert (attempt.outcome, attempt.commit, attempt.passed_seconds) == ("failed", repository.commit(), 600)
    with pytest.raises(LabError, match="no case"):
        record("reset", [], (99,), 1, repository)


def test_the_history_has_the_steps_whose_code_is_unchanged(
    repository: Repository, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(history, "exercised_among", lambda _part, changed: "roles/a.yml" in changed)
    old = repository.commit()
    new = commit(repository, {"roles/a.yml": "1"})
    latest = commit(repository, {"roles/b.yml": "1"})
    origins = {"1": f"Monday. Commit {old}.", "2": "Monday.", "3": f"Monday. Commit {new}-dirty."}
    data = {"commit": new, "origins": origins, "runs": [{"number": number} for number in range(1, 6)]}
    assert history.update(tmp_path, {"released": data}, repository) == History(latest, {"released": "4-5"})
    assert history.load(tmp_path).compared_with == latest
