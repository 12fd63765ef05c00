# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbooks behave the same with old and new names, and Ansible shows each deprecation once."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible.utils.display import Display

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.old_names import (
    ENTRY_POINTS,
    add_old_results,
    new_arguments,
)
from tests.unit.plays.rehearsal import ROOT, Rehearsal, serving


@pytest.fixture
def shown(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """Capture the deprecation warnings."""
    texts: list[str] = []
    monkeypatch.setattr(Display, "deprecated", lambda _self, msg, **_more: texts.append(msg))
    return texts


@pytest.mark.parametrize(
    ("module", "given", "expected", "says"),
    [
        ("reset_plan", {"wanted": "w1"}, {"names": "w1"}, "The option `wanted` of quorum.kubeadm.reset_plan is now"),
        ("reset_plan", {"wanted": "w1", "names": "w2"}, {"names": "w2"}, "`names`"),
        ("etcd_backup", {"state": "met"}, {"state": "registered"}, "`state: met` of quorum.kubeadm.etcd_backup is now"),
        ("upgrade_record", {"event": "begun"}, {"event": "started"}, "`event: started`"),
    ],
)
def test_an_old_name_becomes_the_new_one(
    module: str, given: dict[str, Any], expected: dict[str, Any], says: str, shown: list[str]
) -> None:
    assert new_arguments(module, given) == expected
    (text,) = shown
    assert says in text


def test_new_names_and_other_modules_stay_as_they_are(shown: list[str]) -> None:
    for module, given in (("reset_plan", {"names": "w1"}), ("kube_node", {"wanted": 1, "state": "seen"})):
        assert new_arguments(module, given) == given
    assert not shown


def test_results_have_the_old_keys_too() -> None:
    assert add_old_results("etcd_gate", {"safety_warnings": ["x"]}) == {"safety_warnings": ["x"], "aloud": ["x"]}
    plan = add_old_results("restore_plan", {"plan": {"confirmation": "a", "report": [], "confirmed": True}})["plan"]
    assert (plan["words"], plan["told"], plan["works"]) == ("a", [], True)
    assert add_old_results("restore_plan", {"failed": True}) == {"failed": True}


def play(folder: Path, tasks: list[dict[str, Any]]) -> str:
    """Run the tasks and return Ansible's output."""
    book = folder / "book.yml"
    book.write_text(yaml.safe_dump([{"hosts": "localhost", "gather_facts": False, "tasks": tasks}]))
    environment = {**os.environ, "ANSIBLE_CONFIG": str(ROOT / "ansible.cfg"), "ANSIBLE_NOCOLOR": "1", "COLUMNS": "300"}
    argv = [str(Path(sys.executable).parent / "ansible-playbook"), "-i", "localhost,", "-c", "local", str(book)]
    done = subprocess.run(argv, cwd=ROOT, env=environment, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout + done.stderr


@pytest.mark.slow
def test_ansible_shows_the_deprecations_of_modules_and_filters(tmp_path: Path) -> None:
    reset = {"wanted": "w1", "confirm": "prod", "cluster": "prod", "hosts": ["w1", "w2"]}
    balancer = {"state": "seen", "socket": str(tmp_path / "none.sock")}
    printed = play(
        tmp_path,
        [
            {"name": "An action", "quorum.kubeadm.reset_plan": reset, "register": "plan"},
            {"name": "A module", "quorum.kubeadm.lb_backend": balancer, "loop": [1, 2], "register": "balancer"},
            {
                "name": "Their results, and a filter",
                "ansible.builtin.assert": {
                    "that": [
                        "plan.hosts == ['w1']",
                        "not balancer.results[0].answered",
                        "[] | quorum.kubeadm.etcd_seen({}, {}) == {}",
                    ]
                },
            },
        ],
    )
    for old in ("`wanted`", "`state: seen`", "quorum.kubeadm.etcd_seen"):
        (line,) = [line for line in printed.splitlines() if "[DEPRECATION WARNING]" in line and old in line]
        assert "removed from collection 'quorum.kubeadm' version 99.0.0" in line


# The variables that the entry points require.
VARIABLES = {
    "etcd_initial_members": {"cp1": "https://10.0.0.21:2380"},
    "etcd_restore_token": "one",
    "etcd_restore_snapshot": "/x.db",
    "kube_bundle_arch": "amd64",
    "kube_bundle_os_family": "Debian",
    "kube_bundle_programs": ["kubeadm"],
}
OLD_VARIABLES = {
    "etcd_renew_every": True,
    "kube_control_plane_renew_every": True,
    "kube_control_plane_held_pods": ["etcd"],
}


@pytest.fixture(scope="module")
def rehearsal(tmp_path_factory: pytest.TempPathFactory) -> Rehearsal:
    """Run every old entry point with the old variables, then the new ones with the new variables."""
    made = serving(tmp_path_factory.mktemp("old"))
    names = [(role, old, new) for role, names in ENTRY_POINTS.items() for old, new in names.items()]
    runs = [(role, old) for role, old, _new in names], [(role, new) for role, _old, new in names]
    new_variables = {
        "etcd_renew_all": True, "kube_control_plane_renew_all": True, "kube_control_plane_static_pods": ["etcd"]
    }  # fmt: skip
    plays = [
        {
            "hosts": "cp1",
            "gather_facts": False,
            "vars": {**VARIABLES, **variables},
            "tasks": [
                {"ansible.builtin.include_role": {"name": f"quorum.kubeadm.{role}", "tasks_from": entry}}
                for role, entry in run
            ]
            + [{"quorum.kubeadm.run_lock": {}}],
        }
        for run, variables in zip(runs, (OLD_VARIABLES, new_variables))
    ]
    folder = made.own_collection() / "playbooks"
    (folder / "old_names.yml").write_text(yaml.safe_dump(plays))
    assert made.play("old_names", "--check") == 0, made.output
    return made


@pytest.mark.slow
def test_old_entry_points_and_variables_do_the_same(rehearsal: Rehearsal) -> None:
    calls = rehearsal.calls
    marks = [number for number, call in enumerate(calls) if call.module == "run_lock"]
    old, new = calls[: marks[0]], calls[marks[0] + 1 : marks[1]]
    assert old == new
    assert len(old) >= sum(map(len, ENTRY_POINTS.values())) - 1
    assert [call.arguments["renew_all"] for call in old if call.module == "certificate_renewal"] == [True, True]


@pytest.mark.slow
@pytest.mark.parametrize("name", ["halt", "hold", "seen", "pulls", *OLD_VARIABLES])
def test_ansible_shows_the_deprecations_of_roles(name: str, rehearsal: Rehearsal) -> None:
    text = " ".join(rehearsal.output.split())
    assert f"`{name}`" in text
    assert text.count("is now called") == sum(map(len, ENTRY_POINTS.values())) + len(OLD_VARIABLES)
