# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The step action, and the released plugin names that redirect to it."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.step_action import StepAction, step_class
from tests.ansible_run import PlayRun, run_tasks
from tests.consistency.repo import MODULES, ROOT, STEPS, load

LAYOUT = {"vip": "192.0.2.100"}
SECRET = "192.0.2.222"


def step(name: str, options: Any) -> dict[str, Any]:
    return {"quorum.kubeadm.step": {"name": name, "args": options}}


TASKS = {
    "step": step("cluster_layout", LAYOUT),
    "released name": {"quorum.kubeadm.cluster_layout": LAYOUT},
    "short name": {"step": {"name": "cluster_layout", "args": LAYOUT}, "collections": ["quorum.kubeadm"]},
    "omit": step("cluster_layout", {**LAYOUT, "port": "{{ omit }}"}),
    "template": step("cluster_layout", "{{ {'vip': '192.0.2.100'} }}"),
    "retry": {**step("cluster_layout", LAYOUT), "until": "false", "retries": 2, "delay": 0},
    "loop": {**step("cluster_layout", {"vip": "{{ item }}"}), "loop": ["192.0.2.1", "192.0.2.2"]},
    "no_log": {**step("cluster_layout", {"vip": SECRET}), "no_log": True},
    "refusal": step("etcd_space_plan", {"hosts": ["localhost"]}),
    "unknown step": step("../actions/base", {}),
    "options outside args": {"quorum.kubeadm.step": {"name": "cluster_layout", **LAYOUT}},
    "args is a list": step("cluster_layout", []),
    "no name": {"quorum.kubeadm.step": {}},
    "unknown option": step("cluster_layout", {**LAYOUT, "colour": "red"}),
    "missing option": {"quorum.kubeadm.step": {"name": "etcd_space_plan"}},
}


@pytest.fixture(name="run", scope="module")
def run_all_tasks(tmp_path_factory: pytest.TempPathFactory) -> PlayRun:
    return run_tasks(tmp_path_factory.mktemp("step"), "localhost", list(TASKS.values()))


def result(run: PlayRun, case: str) -> dict[str, Any]:
    return run.results[list(TASKS).index(case)]


@pytest.mark.slow
@pytest.mark.parametrize("case", ["step", "released name", "short name", "omit", "template", "retry"])
def test_every_call_form_has_the_same_result(run: PlayRun, case: str) -> None:
    assert "192.0.2.100:6443" in str(result(run, case)["layout"])
    assert result(run, case)["layout"] == result(run, "step")["layout"]


@pytest.mark.slow
def test_a_released_name_is_deprecated(run: PlayRun) -> None:
    assert "quorum.kubeadm.cluster_layout has been deprecated" in run.output


@pytest.mark.slow
def test_each_loop_item_has_its_own_options(run: PlayRun) -> None:
    first, second = result(run, "loop")["results"]
    assert "192.0.2.1:" in str(first["layout"])
    assert "192.0.2.2:" in str(second["layout"])


@pytest.mark.slow
def test_no_log_hides_the_options_and_the_result(run: PlayRun) -> None:
    assert SECRET in str(result(run, "no_log")["layout"])
    assert SECRET not in run.output


@pytest.mark.slow
@pytest.mark.parametrize(
    ("case", "message"),
    [
        ("refusal", "No etcd member has quorum"),
        ("unknown step", "There is no such step"),
        ("options outside args", "`name`, `vip`"),
        ("args is a list", "a dictionary `args`"),
        ("no name", "no options"),
        ("unknown option", "Unsupported parameters for the step cluster_layout: colour"),
        ("missing option", "Invalid options for the step etcd_space_plan: missing required arguments: hosts"),
    ],
)
def test_a_bad_call_fails_and_says_why(run: PlayRun, case: str, message: str) -> None:
    assert result(run, case)["failed"]
    assert message in result(run, case)["msg"]


@pytest.mark.slow
def test_every_released_name_without_a_module_reaches_its_step(tmp_path: Path) -> None:
    names = [name for name in load(ROOT / "tests" / "released" / "names.yml")["modules"] if name not in MODULES]
    run = run_tasks(tmp_path, "localhost", [{f"quorum.kubeadm.{name}": {"colour": "red"}} for name in names])
    assert names
    for name, answer in zip(names, run.results, strict=True):
        assert f"Unsupported parameters for the step {name}: " in answer["msg"]


@pytest.mark.parametrize("name", STEPS)
def test_every_file_defines_a_step(name: str) -> None:
    assert issubclass(step_class(name), StepAction)


def test_no_two_topics_have_a_step_of_the_same_name() -> None:
    assert len(set(STEPS)) == len(STEPS)
