# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A playbook that rolls over machines takes its selection, order, options and common checks from plan_roll."""

from __future__ import annotations

import re
from pathlib import Path

import yaml

from tests.consistency.repo import ROOT, entry_playbooks, where

PLUGINS = ROOT / "plugins"
SHARED_OPTIONS = {"nodes", "roll_until", "allow_downtime"}
# It stops nothing that the common checks protect, and must work on a cluster that they would refuse.
EXEMPT = {"repair_node"}
# The files that may order machines or fill the group of phases/roll.yml: the planner, repair_node and released steps.
MAY_SCHEDULE = (
    "module_utils/operation/",
    "module_utils/repair/",
    "steps/legacy/power_plan.py",
    "steps/legacy/upgrade_plan.py",
)


def rolling_playbooks() -> list[Path]:
    rolling = [path for path in entry_playbooks() if re.search(r"phases/roll(_nodes)?\.yml", path.read_text())]
    assert {"upgrade", "rolling_restart", "upgrade_containerd", "upgrade_etcd", "reboot"} <= {p.stem for p in rolling}
    return [path for path in rolling if path.stem not in EXEMPT]


def plan_step(playbook: Path) -> Path:
    text = playbook.read_text()
    if "phases/plan_nodes.yml" in text:
        text = (ROOT / "playbooks/phases/plan_nodes.yml").read_text()
    names = re.findall(r"plan_step: (\w+)", text)
    assert len(names) == 1, f"{where(playbook)} must plan with phases/plan.yml"
    return next((PLUGINS / "plugin_utils/steps").rglob(f"{names[0]}.py"))


def calls_plan_roll(step: Path) -> bool:
    """Either the step itself, or a module from which it imports a plan function."""
    text = step.read_text()
    modules = re.findall(r"plugins\.(module_utils[\w.]+) import \(?[\w\s,]*?\bplan_\w+", text)
    sources = [text, *((PLUGINS / f"{module.replace('.', '/')}.py").read_text() for module in modules)]
    return any("return plan_roll(" in source for source in sources)


def test_every_rolling_playbook_calls_the_shared_planner() -> None:
    assert [where(path) for path in rolling_playbooks() if not calls_plan_roll(plan_step(path))] == []


def test_every_rolling_playbook_has_the_shared_options() -> None:
    def options(playbook: Path) -> set[str]:
        spec = yaml.safe_load(playbook.with_suffix(".meta.yml").read_text())
        return set(spec["argument_specs"][playbook.stem]["options"])

    assert [where(path) for path in rolling_playbooks() if not options(path) >= SHARED_OPTIONS] == []


def test_no_other_plan_orders_the_machines_of_a_roll() -> None:
    scheduling = re.compile(r"\b(ROLL_GROUP|roll_order|in_turn)\b|\"kube_roll\"")
    offenders = [where(path) for path in PLUGINS.rglob("*.py") if scheduling.search(path.read_text())]
    assert [name for name in offenders if not any(allowed in name for allowed in MAY_SCHEDULE)] == []
