"""The Molecule scenarios. Every role has one under its name, and several of those are links to a shared one."""

from __future__ import annotations

from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
MOLECULE = ROOT / "molecule"
# The scenario of the roles that need a whole cluster. It has a test file for each.
CLUSTER = "cluster"
# These scenarios run on the controller, and need neither root nor a lab.
WITHOUT_MACHINES = ("kube", "kube_inputs")


def scenario_of(role: str) -> str:
    """Return the distinct scenario that tests a role."""
    return (MOLECULE / role / "molecule.yml").resolve().parent.name


def distinct() -> list[str]:
    """Return the scenarios that together run every test once. The cluster is first, because it takes longest."""
    names = {scenario_of(path.parent.name) for path in MOLECULE.glob("*/molecule.yml")}
    return sorted(names, key=lambda name: (name != CLUSTER, name))


def scenario_lab(scenario: str) -> str:
    """Return the lab name for a Molecule scenario. Lab names are limited to 21 characters."""
    return f"mol-{scenario.removeprefix('kube_').replace('_', '-')}"
