"""The test suites, their lanes, and the parts of each lane."""

from __future__ import annotations

import os
import sys
from dataclasses import dataclass, field, replace
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
# `make test`: needs no root, containers or Go.
FAST = ("rehearsals", "lint", "unit", "consistency", "docs")
# `make test-cluster`: needs root on Debian.
CLUSTER = ("system", "integration", "molecule", "e2e")
# `make test-newest`: needs the environment that `.ci/venv newest` creates.
NEWEST = "newest"
LANES = (*FAST, *CLUSTER, NEWEST)
SUITES = {"fast": FAST, "cluster": CLUSTER}
SETUP = "setup"
# `make test-cluster-quick` omits these parts, so that CI ends within 90 minutes on a new two-core machine.
LONG = {
    "system:rehearsals": "long variants of the rehearsals",
    "system:sanity": "the slow tests of ansible-test sanity",
    "integration:slow": "repeatedly interrupted recoveries",
}
# The version under test, and the version that e2e upgrades from. Campaigns build other versions on demand.
KUBE_VERSION = "1.37.3"
KUBE_VERSION_BEFORE = "1.36.3"
# The tests use dedicated labs and never touch a developer's lab.
TEST_LAB = "qtest"
SMALL_LAB = "qsmall"
ROCKY_LAB = "qrocky"
SLOTS = max(2, len(os.sched_getaffinity(0)))
REHEARSALS = "tests/unit/plays"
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

    @property
    def id(self) -> str:
        return f"{self.lane}:{self.name}"


def pytest(*args: str, python: str = sys.executable) -> tuple[str, ...]:
    return (python, "-m", "pytest", "-q", "-ra", "--durations=15", "--color=no", *args)


def workers(count: int) -> tuple[str, ...]:
    """Arguments that spread tests over processes. Slow tests are adjacent, so idle workers steal from busy ones."""
    return ("-n", str(count), "--dist", "worksteal")


def setup() -> list[Part]:
    def lab(verb: str, *argv: str, needs: tuple[str, ...] = (), minutes: float) -> Part:
        return Part(SETUP, verb, (sys.executable, "-m", "lab", verb, *argv), needs=needs, minutes=minutes)

    return [
        lab("deps", minutes=10),
        lab("artifacts", "--kube-version", KUBE_VERSION, needs=("setup:deps",), minutes=45),
        Part(
            SETUP,
            "artifacts-before",
            (sys.executable, "-m", "lab", "artifacts", "--kube-version", KUBE_VERSION_BEFORE),
            needs=("setup:artifacts",),
            minutes=45,
        ),
        lab("chart", needs=("setup:artifacts",), minutes=30),
        lab("image", needs=("setup:deps",), minutes=15),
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


def fast() -> list[Part]:
    """Long parts start first, so that short ones keep every core busy until the end."""
    unit = pytest("tests/unit", f"--ignore={REHEARSALS}", "-m", "not system", *NAME_A_HANG)
    return [
        Part("rehearsals", "pytest", pytest(REHEARSALS, "-m", "not slow", *workers(SLOTS)), minutes=70, env=WIDE),
        Part("unit", "pytest", unit, minutes=60, env=WIDE),
        Part("unit", "model", pytest("tests/model", *NAME_A_HANG), minutes=20, env=WIDE),
        Part("consistency", "pytest", pytest("tests/consistency"), minutes=20, env=WIDE),
        *lint(),
        Part("docs", "mkdocs", ("mkdocs", "build", "--strict")),
    ]


def system() -> list[Part]:
    """Checks that need root or Debian packages but no cluster, the slow rehearsals and the slow static checks."""
    return [
        Part("system", "pytest", pytest("tests/unit", "-m", "system"), needs=("setup:deps",), env=WIDE),
        Part("system", "rehearsals", pytest(REHEARSALS, "-m", "slow"), minutes=30, env=WIDE),
        Part("system", "sanity", (*SANITY, *(f"--test={test}" for test in SLOW_SANITY)), minutes=30),
        Part("system", "shellcheck", (sys.executable, "-m", "tests.shell_scripts"), needs=("setup:deps",)),
        Part("system", "molecule-lint", (*ANSIBLE_LINT, "molecule"), minutes=20),
    ]


def newest() -> list[Part]:
    binaries = ROOT / ".build" / "newest" / "bin"
    env = {**WIDE, "PATH": f"{binaries}{os.pathsep}{os.environ['PATH']}"}

    def part(name: str, *paths: str, by_hand: str = "") -> Part:
        argv = pytest(*paths, "-m", "not system", *workers(SLOTS), python=str(binaries / "python"))
        return Part(NEWEST, name, argv, minutes=45, by_hand=by_hand, env=env)

    plugins = [f"tests/unit/plugins/{kind}" for kind in ("action", "callback", "filter", "plugin_utils")]
    # test_validate_first_plays.py has a case for every playbook with more than one stage. The others run to the end.
    plays = [f"{REHEARSALS}/test_{name}_plays.py" for name in ("validate_first", "etcd_guard")]
    plays += [f"{REHEARSALS}/test_upgrade_plays.py::test_a_whole_upgrade_ends_with_the_addons_and_the_record"]
    return [
        part("plugins", *plays, *plugins),
        part("all", "tests/unit", "tests/consistency", by_hand="all fast tests on the newest ansible-core"),
    ]


def scenario_lab(scenario: str) -> str:
    """Return the lab name for a Molecule scenario. Lab names are limited to 21 characters."""
    return f"mol-{scenario.removeprefix('kube_').replace('_', '-')}"


def scenario_of(role: str) -> str:
    """Return the scenario that tests a role. Roles that need a whole cluster share one, with a test file for each."""
    return "cluster" if (ROOT / "molecule" / "cluster" / "tests" / f"test_{role}.py").is_file() else role


def molecule() -> list[Part]:
    scenarios = sorted(path.parent.name for path in ROOT.glob("molecule/*/molecule.yml"))
    return [
        Part(
            "molecule",
            name,
            (sys.executable, "-m", "tests.scenario", "test", name),
            needs=("setup:artifacts", "setup:image", *(["setup:chart"] if name == "cluster" else [])),
            waits=True,
            lab=scenario_lab(name),
            env={"NO_COLOR": "1", "MOLECULE_COMMAND_BORDERS": "false", "ANSIBLE_NOCOLOR": "1"},
            minutes=25,
        )
        # The cluster scenario takes longest, so it starts first.
        for name in sorted(scenarios, key=lambda name: name != "cluster")
    ]


def integration() -> list[Part]:
    def part(name: str, markers: str) -> Part:
        # Each worker spends about half of its time waiting for servers to start and elect a leader.
        argv = pytest("tests/integration", "-m", markers, "-n", "2", "--dist", "loadfile")
        return Part("integration", name, argv, needs=("setup:artifacts",), minutes=60, env=WIDE)

    return [part("pytest", "not slow"), part("slow", "slow")]


def e2e() -> list[Part]:
    def part(name: str, lab: str, *tests: str, by_hand: str = "") -> Part:
        argv = pytest(*(f"tests/e2e/test_{test}.py" for test in tests))
        needs = ("setup:artifacts", "setup:image", *([] if name == "short" else ["setup:artifacts-before"]))
        # These tests measure outages and search every process for secrets, so nothing else may run.
        return Part("e2e", name, argv, needs=needs, alone=True, lab=lab, minutes=60, by_hand=by_hand, env=WIDE)

    return [
        part("pytest", TEST_LAB, "site", "power_cut", "upgrade", "replace"),
        part("short", TEST_LAB, "site", "replace", by_hand="the installation and the replacement alone"),
        part("policies", TEST_LAB, "site", "validate_first", by_hand="operations under admission policies"),
        part("small", SMALL_LAB, "small", by_hand="three all-in-one machines"),
        part("rocky", ROCKY_LAB, "rocky", "repository_keys", by_hand="Rocky Linux, and expired repository keys"),
    ]


def all_parts(*, quick: bool = False) -> list[Part]:
    """Return every part, in the order in which the runner tries to start them."""
    parts = [*setup(), *fast(), *integration(), *molecule(), *system(), *e2e(), *newest()]
    if os.environ.get("WITHOUT_UPGRADE"):
        swapped = {"e2e:short": "", "e2e:pytest": "the power cut and the upgrade"}
        parts = [replace(part, by_hand=swapped.get(part.id, part.by_hand)) for part in parts]
    return [replace(part, by_hand=LONG[part.id]) if quick and part.id in LONG else part for part in parts]


def select(lanes: list[str], only: str = "", *, quick: bool = False) -> list[Part]:
    """Return the parts of these lanes, or the part named by `only`, together with their prerequisites."""
    parts = all_parts(quick=quick)
    by_id = {part.id: part for part in parts}
    if only.startswith("molecule:"):
        only = f"molecule:{scenario_of(only.removeprefix('molecule:'))}"
    chosen = {part.id for part in parts if (part.id == only if only else part.lane in lanes and not part.by_hand)}
    waiting = list(chosen)
    while waiting:
        for need in by_id[waiting.pop()].needs:
            if need not in chosen:
                chosen.add(need)
                waiting.append(need)
    return [part for part in parts if part.id in chosen]
