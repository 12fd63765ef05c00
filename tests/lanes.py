"""The test suites, their lanes, and the parts of each lane."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

from lab.releases import RELINKED, label
from lab.settings import load
from tests import scenarios
from tests.dependencies import HOST_PROGRAM
from tests.pythons.host_tests import host_tests

ROOT = Path(__file__).resolve().parent.parent
# These lanes need no root, containers or Go.
LOCAL = ("rehearsals", "lint", "unit", "consistency", "docs")
# `make test-cluster`: needs root on Debian.
CLUSTER = ("system", "integration", "molecule", "e2e")
# `make test-newest`: needs the environment that `make venv-newest` creates.
NEWEST = "newest"
# `make test-pythons`: needs micromamba. Enterprise Linux 9 has the first version, and Ubuntu 26.04 the second.
PYTHONS, HOST_PYTHONS = "pythons", ("3.9", "3.14")
LANES = (*LOCAL, *CLUSTER, NEWEST, PYTHONS)
SETUP = "setup"
SUITES = ("fast", "gate", "affected", "cluster", "all")
# `make test`.
FAST = (
    *("unit:module_utils", "unit:pytest", "unit:regressions", "rehearsals:main", "consistency:pytest"),
    *("lint:ruff", "lint:ruff-format"),
)
# After `make test`, `.ci/run` always runs these, and then the candidates that the change affects.
GATE = (
    *("lint:ansible-lint", "lint:mypy", "lint:sanity", "lint:docs", "lint:yamllint", "docs:mkdocs"),
    *("consistency:slow", "system:pytest", "system:shellcheck", "system:molecule-lint", "e2e:gate"),
)
# Other parts include these.
SUBSETS = ("e2e:gate", "e2e:short", "newest:plugins")
# `make test-cluster-quick` omits these parts.
LONG = {
    "system:sanity": "the slow tests of ansible-test sanity",
    "integration:slow": "repeatedly interrupted recoveries",
}
# The version under test, and the version that e2e upgrades from. Campaigns build other versions on demand.
KUBE_VERSION = "1.37.3"
KUBE_VERSION_BEFORE = "1.36.3"
# The version that test_upgrade, the model and the soak start from. The variable can avoid a second compilation.
UPGRADE_FROM = os.environ.get("UPGRADE_FROM", KUBE_VERSION_BEFORE)
# The tests use dedicated labs and never touch a developer's lab.
TEST_LAB = "qtest"
SMALL_LAB = "qsmall"
ROCKY_LAB = "qrocky"
SLOTS = max(2, len(os.sched_getaffinity(0)))
REHEARSALS = "tests/unit/plays"
MODULE_UTILS = "tests/unit/plugins/module_utils"
REGRESSIONS = "tests/model/test_regressions.py"
ANSIBLE_LINT = ("ansible-lint", "--offline", "--nocolor", "-q")
SANITY = (sys.executable, "-m", "tests.sanity")
# These sanity tests are slow and largely overlap with ruff, mypy, yamllint and antsibull-docs.
# They run in the system lane.
SLOW_SANITY = ("ansible-doc", "import", "pep8", "pylint", "yamllint")
# A part that times out has no summary. This prints the stack of a test that has run for five minutes.
NAME_A_HANG = ("-o", "faulthandler_timeout=300")
# pytest omits the reason from a summary line that is wider than the terminal.
WIDE = {"COLUMNS": "300"}


@dataclass(frozen=True)
class Part:
    """A command that passes or fails."""

    lane: str
    name: str
    argv: tuple[str, ...]
    needs: tuple[str, ...] = ()
    # No other part may run at the same time.
    alone: bool = False
    # The part mostly waits for machines, so it may take an extra slot while the CPUs are idle.
    waits: bool = False
    # The lab that the part uses. The runner removes it before and after the part.
    lab: str = ""
    # The part fails if it takes longer than this.
    minutes: float = 10
    # If set, the part runs only when selected with --only. The text says what it tests.
    by_hand: str = ""
    env: dict[str, str] = field(default_factory=dict)
    # A rough duration on a slow two-core machine. The gate starts a candidate only if this much time is left.
    expected_minutes: float = 0
    # Why the gate selected the part.
    reason: str = ""
    # A caveat, if the part proves less than its name suggests. The summary repeats it.
    caveat: str = ""

    @property
    def id(self) -> str:
        return f"{self.lane}:{self.name}"


@dataclass(frozen=True)
class Candidate:
    """A part that the gate runs if a change affects what its `files` load. `topics` names what it mainly tests."""

    part: Part
    files: tuple[Path, ...]
    topics: tuple[str, ...] = ()
    runs_modules: bool = True


def pytest(*args: str, python: str = sys.executable) -> tuple[str, ...]:
    return (python, "-m", "pytest", "-q", "-ra", "--durations=15", "--color=no", *args)


def workers(count: int) -> tuple[str, ...]:
    """Arguments that spread tests over processes. Slow tests are adjacent, so idle workers steal from busy ones."""
    return ("-n", str(count), "--dist", "worksteal")


def with_marker(folder: str, marker: str) -> list[Path]:
    """Return the test files that use a marker. Collecting all the others would take longer than the tests."""
    return sorted(path for path in (ROOT / folder).rglob("test_*.py") if f"pytest.mark.{marker}" in path.read_text())


def setup() -> list[Part]:
    def lab(name: str, *argv: str, needs: str = "", minutes: float) -> Part:
        command = (sys.executable, "-m", "lab", *(argv or [name]))
        return Part(SETUP, name, command, needs=(f"setup:{needs}",) if needs else (), minutes=minutes)

    return [
        lab("deps", minutes=10),
        lab("artifacts", "artifacts", "--kube-version", KUBE_VERSION, needs="deps", minutes=60),
        lab("artifacts-before", "artifacts", "--kube-version", KUBE_VERSION_BEFORE, needs="artifacts", minutes=60),
        lab("artifacts-relinked", "artifacts", "--kube-version", RELINKED, needs="artifacts", minutes=45),
        lab("chart", needs="artifacts", minutes=30),
        lab("image", needs="deps", minutes=15),
        Part(SETUP, NEWEST, ("requirements/venv.sh", NEWEST)),
        Part(SETUP, PYTHONS, (sys.executable, "-m", "tests.pythons.interpreters")),
    ]


def lint() -> list[Part]:
    def part(name: str, *argv: str) -> Part:
        return Part("lint", name, argv, minutes=30)

    packages = ("ansible_collections.quorum.kubeadm.plugins", "lab", "tests", "bench", "maintenance")
    return [
        part("ruff", "ruff", "check", "."),
        part("ruff-format", "ruff", "format", "--check", "."),
        part("ansible-lint", *ANSIBLE_LINT, "--exclude", "molecule"),
        part("mypy", "mypy", *(f"--package={package}" for package in packages)),
        part("sanity", *SANITY, *(f"--skip-test={test}" for test in SLOW_SANITY)),
        part("docs", "antsibull-docs", "lint-collection-docs", "--plugin-docs", "--validate-collection-refs=all", "."),
        part("yamllint", "yamllint", "--strict", "."),
    ]


def local() -> list[Part]:
    """Long parts start first, so that short ones keep every core busy until the end."""

    def part(lane: str, name: str, *arguments: str, minutes: float = 20) -> Part:
        return Part(lane, name, pytest(*arguments, *NAME_A_HANG), minutes=minutes, env=WIDE)

    unit = ("tests/unit", f"--ignore={REHEARSALS}")
    main = [str(path.relative_to(ROOT)) for path in with_marker(REHEARSALS, "main")]
    return [
        part("rehearsals", "other", REHEARSALS, "-m", "not main", *workers(SLOTS), minutes=70),
        part("unit", "module_utils", MODULE_UTILS, "-m", "not system and not slow"),
        part("rehearsals", "main", *main, "-m", "main"),
        part("unit", "pytest", *unit, f"--ignore={MODULE_UTILS}", "-m", "not system and not slow"),
        part("unit", "slow", *unit, "-m", "slow and not system", minutes=40),
        part("unit", "model", "tests/model", f"--ignore={REGRESSIONS}"),
        part("consistency", "slow", "tests/consistency", "-m", "slow"),
        part("consistency", "pytest", "tests/consistency", "-m", "not slow"),
        part("unit", "regressions", REGRESSIONS),
        *lint(),
        Part("docs", "mkdocs", ("mkdocs", "build", "--strict")),
    ]


def system() -> list[Part]:
    """Checks that need root or Debian packages but no cluster, and the slow static checks."""
    marked = [str(path.relative_to(ROOT)) for path in with_marker("tests/unit", "system")]
    return [
        Part("system", "pytest", pytest(*marked, "-m", "system"), needs=("setup:deps",), env=WIDE),
        Part("system", "sanity", (*SANITY, *(f"--test={test}" for test in SLOW_SANITY)), minutes=30),
        Part("system", "shellcheck", (sys.executable, "-m", "tests.shell_scripts"), needs=("setup:deps",)),
        Part("system", "molecule-lint", (*ANSIBLE_LINT, "molecule"), minutes=20),
    ]


def newest() -> list[Part]:
    binaries = ROOT / ".build" / "newest" / "bin"
    env = {**WIDE, "PATH": f"{binaries}{os.pathsep}{os.environ['PATH']}"}

    def part(name: str, *paths: str, by_hand: str = "") -> Part:
        argv = pytest(*paths, "-m", "not system", *workers(SLOTS), python=str(binaries / "python"))
        return Part(NEWEST, name, argv, needs=("setup:newest",), minutes=70, by_hand=by_hand, env=env)

    plugins = [f"tests/unit/plugins/{kind}" for kind in ("action", "callback", "filter", "plugin_utils")]
    # test_validate_first_plays.py has a case for every playbook with more than one stage. The others run to the end.
    plays = [f"{REHEARSALS}/test_{name}_plays.py" for name in ("validate_first", "etcd_guard")]
    plays += [f"{REHEARSALS}/test_upgrade_plays.py::test_a_whole_upgrade_ends_with_the_addons_and_the_record"]
    return [
        part("plugins", *plays, *plugins),
        part(
            "all",
            "tests/unit",
            "tests/consistency",
            by_hand="all local tests on the newest ansible-core",
        ),
    ]


def host_programs() -> list[str]:
    """Return the module_utils that playbooks and roles build into standalone programs."""
    paths = (*ROOT.glob("playbooks/**/*.yml"), *ROOT.glob("roles/**/*.yml"))
    return sorted({entry for path in paths for entry in HOST_PROGRAM.findall(path.read_text())})


def pythons() -> list[Part]:
    """The code that runs on hosts, on the oldest and the newest Python that they have."""

    def part(name: str, argv: tuple[str, ...]) -> Part:
        return Part(PYTHONS, name, argv, needs=(f"setup:{PYTHONS}",), minutes=20, env=WIDE)

    tests = [str(path.relative_to(ROOT)) for path in host_tests()]
    options = ("-q", "-ra", "--color=no", "-m", "not system and not slow")
    return [
        part("payloads", pytest("tests/pythons")),
        *(part(one, (sys.executable, "-m", "tests.pythons", one, *options, *tests)) for one in HOST_PYTHONS),
    ]


def molecule() -> list[Part]:
    def part(name: str) -> Part:
        argv = (sys.executable, "-m", "tests.scenario", "test", name)
        env = {"NO_COLOR": "1", "MOLECULE_COMMAND_BORDERS": "false", "ANSIBLE_NOCOLOR": "1"}
        if name in scenarios.WITHOUT_MACHINES:
            return Part("molecule", name, argv, env=env)
        needs = ("setup:artifacts", "setup:image", *(["setup:chart"] if name == scenarios.CLUSTER else []))
        return Part(
            "molecule", name, argv, needs=needs, waits=True, lab=scenarios.scenario_lab(name), env=env, minutes=25
        )

    return [part(name) for name in scenarios.distinct()]


def integration() -> list[Part]:
    def part(name: str, markers: str) -> Part:
        # Each worker spends about half of its time waiting for servers to start and elect a leader.
        argv = pytest("tests/integration", "-m", markers, "-n", "2", "--dist", "loadfile")
        return Part("integration", name, argv, needs=("setup:artifacts",), minutes=60, env=WIDE)

    return [part("pytest", "not slow"), part("slow", "slow")]


def e2e() -> list[Part]:
    def part(name: str, lab: str, *tests: str, by_hand: str = "", older: str = "setup:artifacts-before") -> Part:
        argv = pytest(*(f"tests/e2e/test_{test}.py" for test in tests))
        needs = ("setup:artifacts", "setup:image", *([older] if older else []))
        # These tests measure outages and search every process for secrets, so nothing else may run.
        return Part("e2e", name, argv, needs=needs, alone=True, lab=lab, minutes=60, by_hand=by_hand, env=WIDE)

    tests, about = ("site", "upgrade", "replace"), "the installation, the upgrade and the replacement alone"
    gate = part("gate", TEST_LAB, *tests, by_hand=about)
    if not (load().cache / "bundles" / KUBE_VERSION_BEFORE).exists():
        gate = replace(
            part("gate", TEST_LAB, *tests, by_hand=about, older="setup:artifacts-relinked"),
            env={**WIDE, "UPGRADE_FROM": RELINKED},
            caveat=f"upgrades from {label(RELINKED)}, so there is no version skew and no etcd upgrade. "
            f"It upgrades from {KUBE_VERSION_BEFORE} once the lab has built that version",
        )
    return [
        part("pytest", TEST_LAB, "site", "power_cut", "upgrade", "replace"),
        gate,
        part("short", TEST_LAB, "site", "replace", by_hand="the installation and the replacement alone", older=""),
        part("policies", TEST_LAB, "site", "validate_first", by_hand="operations under admission policies"),
        part("small", SMALL_LAB, "small", by_hand="three all-in-one machines, installed and upgraded from bundles"),
        part("rocky", ROCKY_LAB, "rocky", "repository_keys", by_hand="Rocky Linux, and expired keys", older=""),
    ]


def all_parts(*, quick: bool = False) -> list[Part]:
    """Return every part, in the order in which the runner tries to start them."""
    parts = [*setup(), *local(), *integration(), *molecule(), *system(), *e2e(), *newest(), *pythons()]
    return [replace(part, by_hand=LONG[part.id]) if quick and part.id in LONG else part for part in parts]


def suite(name: str, *, quick: bool = False) -> list[str]:
    """Return the IDs of the parts of a suite or a lane."""
    parts = [part for part in all_parts(quick=quick) if part.lane != SETUP]
    if name == "all":
        return [part.id for part in parts if part.id not in SUBSETS]
    lanes = CLUSTER if name == "cluster" else (name,)
    in_lanes = [part.id for part in parts if part.lane in lanes and not part.by_hand]
    return list({"fast": FAST, "gate": GATE}.get(name, in_lanes))


def with_prerequisites(parts: Iterable[Part]) -> list[Part]:
    """Put each prerequisite before the first part that needs it."""
    known = {part.id: part for part in setup()}
    ordered: dict[str, Part] = {}

    def add(part: Part) -> None:
        for need in part.needs:
            add(known[need])
        ordered.setdefault(part.id, part)

    for part in parts:
        add(part)
    return list(ordered.values())


def select(names: Sequence[str], only: str = "", *, quick: bool = False) -> list[Part]:
    """Return the parts of these suites and lanes, or the part named by `only`, together with their prerequisites."""
    if only.startswith("molecule:"):
        only = f"molecule:{scenarios.scenario_of(only.removeprefix('molecule:'))}"
    chosen = {only} if only else {part for name in names for part in suite(name, quick=quick)}
    parts = all_parts(quick=quick)
    needed = {part.id for part in with_prerequisites(part for part in parts if part.id in chosen)}
    return [part for part in parts if part.id in needed]


def file_candidates() -> Iterator[Candidate]:
    """Yield a candidate for each test file that `make test` does not run completely."""

    def candidate(lane: str, path: Path, *arguments: str, minutes: float, needs: tuple[str, ...] = ()) -> Candidate:
        name = path.stem.removeprefix("test_")
        argv = pytest(str(path.relative_to(ROOT)), *arguments)
        part = Part(lane, name, argv, needs=needs, minutes=20, env=WIDE, expected_minutes=minutes)
        topic = name.removesuffix("_plays")
        return Candidate(part, (path,), (topic,), runs_modules=lane != "rehearsals")

    for path in sorted((ROOT / REHEARSALS).glob("test_*.py")):
        text = path.read_text()
        if others := text.count("\ndef test_") - text.count("@pytest.mark.main"):
            yield candidate("rehearsals", path, "-m", "not main", minutes=others / 5)
    for path in with_marker("tests/unit", "slow"):
        found = candidate("unit", path, "-m", "slow and not system", minutes=1)
        yield replace(found, part=replace(found.part, name=f"{path.parent.name}/{found.part.name}"))
    for path in sorted(ROOT.glob("tests/integration/test_*.py")):
        minutes = 4 if "pytest.mark.slow" in path.read_text() else 1.5
        yield candidate("integration", path, minutes=minutes, needs=("setup:artifacts",))


def candidates() -> list[Candidate]:
    """Return what the gate chooses from. With FAST, GATE and the end-to-end parts, that is every test."""
    by_id = {part.id: part for part in all_parts()}

    def whole(part: str, minutes: float, *patterns: str, topics: tuple[str, ...] = ()) -> Candidate:
        files = tuple(path for pattern in patterns for path in sorted(ROOT.glob(pattern)) if path.is_file())
        return Candidate(replace(by_id[part], expected_minutes=minutes), files, topics)

    programs = [f"plugins/module_utils/{entry.replace('.', '/')}.py" for entry in host_programs()]
    unit_tests = [str(path.relative_to(ROOT)) for path in host_tests()]
    found = [
        *file_candidates(),
        whole("unit:model", 3, "tests/model/test_*.py"),
        whole("newest:plugins", 5, "requirements/newest.txt"),
        whole("system:sanity", 8, "tests/sanity.py"),
        whole("pythons:payloads", 2, "tests/pythons/*.py", "plugins/modules/*.py", *programs),
        *(whole(f"pythons:{version}", 2, "requirements/pythons.txt", *unit_tests) for version in HOST_PYTHONS),
    ]
    for part in molecule():
        roles = tuple(path.stem.removeprefix("test_") for path in ROOT.glob(f"molecule/{part.name}/tests/test_*.py"))
        patterns = (f"molecule/{part.name}/**/*.yml", f"molecule/{part.name}/**/*.py", "molecule/shared/*.yml")
        found.append(
            whole(part.id, 7 if part.name == scenarios.CLUSTER else 3 if part.lab else 1, *patterns, topics=roles)
        )
    return found
