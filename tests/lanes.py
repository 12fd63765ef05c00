"""What the gate runs: the parts of each lane, what they need, and how much of the machine they take."""

from __future__ import annotations

import sys
from dataclasses import dataclass, field
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
LANES = ("lint", "unit", "consistency", "integration", "molecule", "e2e")
SETUP = "setup"
# What the lanes run; other releases are built by those who need them.
KUBE_VERSION = "1.37.3"
# From which e2e upgrades.
KUBE_VERSION_BEFORE = "1.36.3"
# The gate's own labs: a lab that a person has running is never touched.
TEST_LAB = "qtest"
SMALL_LAB = "qsmall"
ROCKY_LAB = "qrocky"


@dataclass(frozen=True)
class Part:
    """One program that either passes or fails."""

    lane: str
    name: str
    argv: tuple[str, ...]
    needs: tuple[str, ...] = ()
    # True: timing matters, so nothing runs beside it but what computes.
    alone: bool = False
    # True: it needs nothing but processors, and gets what the others leave of them.
    computes: bool = False
    # True: it waits for machines more than it works, so it may run beside others when the processors are idle.
    waits: bool = False
    # The lab that the part uses, removed before and after it.
    lab: str = ""
    minutes: float = 10
    # True: too long for each commit. It runs only when it is named.
    by_hand: bool = False
    env: dict[str, str] = field(default_factory=dict)
    # More arguments if the gate has taken less than EARLY_MINUTES: what it has time for on a quick machine.
    early: tuple[str, ...] = ()

    @property
    def id(self) -> str:
        return f"{self.lane}:{self.name}"


EARLY_MINUTES = 25
# pytest leaves the reason out of a line of its summary that would be longer than the terminal is wide.
WIDE = {"COLUMNS": "300"}


def pytest(*args: str) -> tuple[str, ...]:
    return (sys.executable, "-m", "pytest", "-q", "-ra", "--durations=5", "--color=no", *args)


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
    def part(name: str, *argv: str, needs: tuple[str, ...] = (), minutes: float = 15) -> Part:
        return Part("lint", name, argv, needs=needs, computes=True, minutes=minutes)

    collection = "ansible_collections.quorum.kubeadm.plugins"
    sanity = (sys.executable, "-m", "tests.sanity")
    return [
        part("sanity", *sanity, minutes=45),
        part("ansible-lint", "ansible-lint", "--offline", "--nocolor", "-q", minutes=30),
        part("mypy", "mypy", "-p", f"{collection}.module_utils", "-p", "lab", "-p", "tests", *_if_there("bench", "-p")),
        part("ruff", "ruff", "check", "."),
        part("ruff-format", "ruff", "format", "--check", "."),
        part("yamllint", "yamllint", "--strict", "."),
        part("docs", "antsibull-docs", "lint-collection-docs", "--plugin-docs", "--validate-collection-refs=all", "."),
        part("shellcheck", sys.executable, "-m", "tests.shell_scripts", needs=("setup:deps",)),
    ]


def _if_there(package: str, flag: str) -> tuple[str, ...]:
    return (flag, package) if any((ROOT / package).glob("*.py")) else ()


def scenario_lab(scenario: str) -> str:
    """The lab of a Molecule scenario; a lab's name has 21 characters at most."""
    return f"mol-{scenario.removeprefix('kube_').replace('_', '-')}"


def molecule() -> list[Part]:
    scenarios = sorted(path.parent.name for path in ROOT.glob("molecule/*/molecule.yml"))
    return [
        Part(
            "molecule",
            name,
            (sys.executable, "-m", "tests.scenario", "test", name),
            needs=("setup:artifacts", "setup:image", *(["setup:chart"] if name == "kube_cni" else [])),
            waits=True,
            lab=scenario_lab(name),
            env={"NO_COLOR": "1", "MOLECULE_COMMAND_BORDERS": "false", "ANSIBLE_NOCOLOR": "1"},
            minutes=15,
        )
        for name in scenarios
    ]


def all_parts() -> list[Part]:
    """Every part, the longest first; lint fills the gaps until the end."""
    built = ("setup:artifacts", "setup:artifacts-before", "setup:image")
    return [
        *setup(),
        # Servers start and elect: half of one process's time is waiting.
        Part(
            "integration",
            "pytest",
            pytest("tests/integration", "-n", "2", "--dist", "loadfile"),
            needs=("setup:artifacts",),
            minutes=60,
            env=WIDE,
        ),
        # Whole playbooks are rehearsed in it. Some tests have a time limit, here and in consistency, so what others
        # leave is not enough for them. The playbooks take longest and stand together, so idle processes take some over.
        Part("unit", "pytest", pytest("tests/unit", "-n", "2", "--dist", "worksteal"), minutes=60, env=WIDE),
        *lint(),
        Part("consistency", "pytest", pytest("tests/consistency"), minutes=30, env=WIDE),
        Part(
            "e2e",
            "rocky",
            pytest("tests/e2e/test_rocky.py", "tests/e2e/test_repository_keys.py"),
            needs=("setup:artifacts",),
            lab=ROCKY_LAB,
            minutes=40,
            by_hand=True,
            env=WIDE,
        ),
        *molecule(),
        Part(
            "e2e",
            "pytest",
            pytest("tests/e2e/test_site.py", "tests/e2e/test_validate_first.py", "tests/e2e/test_power_cut.py"),
            needs=built,
            alone=True,
            lab=TEST_LAB,
            minutes=60,
            env=WIDE,
            early=("tests/e2e/test_upgrade.py", "tests/e2e/test_replace.py"),
        ),
        # Beside the machines of two scenarios, its upgrade takes longer on two slow processors than a playbook may.
        # It is the last one, so that the part before it is early more often.
        Part(
            "e2e",
            "small",
            pytest("tests/e2e/test_small.py"),
            needs=built,
            alone=True,
            lab=SMALL_LAB,
            minutes=40,
            env=WIDE,
        ),
    ]


def select(lanes: list[str], only: str = "") -> list[Part]:
    """The parts of these lanes and, first, what they need."""
    parts = all_parts()
    by_id = {part.id: part for part in parts}
    chosen = {part.id for part in parts if (part.id == only if only else part.lane in lanes and not part.by_hand)}
    waiting = list(chosen)
    while waiting:
        for need in by_id[waiting.pop()].needs:
            if need not in chosen:
                chosen.add(need)
                waiting.append(need)
    return [part for part in parts if part.id in chosen]
