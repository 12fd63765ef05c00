# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pools, batch sizes and the user's task files in a rolling playbook, with test doubles for host-side modules."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import component
from tests.unit.plays.rehearsal import Rehearsal
from tests.unit.plays.test_upgrade_plays import running
from tests.unit.upgrade_world import OLD

POOLS = {"ingress": ["w3"], "general": ["w1", "w2"]}


@pytest.fixture
def plays(tmp_path: Path) -> Rehearsal:
    """A cluster with three workers in two pools."""
    made = running(tmp_path, OLD)
    made.variables["kube_version"] = OLD
    made.answers["kubeadm"] = {"*": {}}
    nodes = made.answers["cluster_info"]["*"]["cluster"]["nodes"]
    for number in (2, 3):
        name = f"w{number}"
        made.world.hosts[name] = {**made.world.hosts["w1"], "ansible_host": f"192.0.2.20{number}"}
        made.answers["node_info"][name] = json.loads(json.dumps(made.answers["node_info"]["w1"]).replace("w1", name))
        nodes.append({**nodes[-1], "name": name})
    for answer in made.answers["node_info"].values():
        answer["node"]["kubernetes"]["containerd_version"] = "2.3.7"
    made.answers["bundle_files"] = {"*": {"installed": []}}
    return made


def play(plays: Rehearsal, **variables: object) -> int:
    pools = plays.folder / "pools.yml"
    pools.write_text(yaml.safe_dump({pool: {"hosts": dict.fromkeys(hosts)} for pool, hosts in POOLS.items()}))
    plays.variables |= variables
    return plays.play("upgrade_containerd", "-i", str(pools))


def hook(plays: Rehearsal, name: str, **keywords: object) -> str:
    """A task file whose call the rehearsal records."""
    path = plays.folder / f"{name}.yml"
    path.write_text(yaml.safe_dump([{"name": name, "quorum.kubeadm.web_request": {"hook": name}, **keywords}]))
    return str(path)


def steps(plays: Rehearsal) -> list[str]:
    found = []
    for call in plays.calls:
        if "hook" in call.arguments:
            found.append(f"{call.arguments['hook']} {call.host}")
        elif call.module == "kube_drain" and "node" in call.arguments:
            found.append(f"{call.arguments.get('state', 'drained')} {call.arguments['node']}")
    return found


def test_pools_go_in_order_with_their_batch_size_between_the_task_files(plays: Rehearsal) -> None:
    # The dry run must not evaluate anything in the task.
    before = hook(
        plays, "before", delegate_to="{{ __inputs.role and inventory_hostname }}", loop="{{ [__inputs.role] }}"
    )
    play(
        plays,
        roll_only="ingress,general",
        roll_batches={"general": "100%"},
        roll_before_tasks=before,
        roll_after_tasks=[hook(plays, "after")],
    )
    order = ["before", "drained", "uncordoned", "after"]
    assert steps(plays)[:4] == [f"{step} w3" for step in order], plays.output
    assert [step.split()[0] for step in steps(plays)[4:]] == [step for step in order for _worker in POOLS["general"]]
    for line in ("Pool ingress, 1 at a time: w3", "Pool general, 2 at a time: w1, w2", "Before each of w1, w2, w3: /"):
        assert line in plays.output


def test_a_failed_task_stops_the_run_and_the_next_run_repeats_it(plays: Rehearsal) -> None:
    plays.answers["web_request"] = {"*": {"failed": True, "msg": "503"}}
    assert play(plays, roll_only="ingress,general", roll_after_tasks=hook(plays, "after")) != 0
    assert steps(plays) == ["drained w3", "uncordoned w3", "after w3"], plays.output
    assert "roll_after_tasks failed on w3" in plays.output
    (written,) = (call for call in plays.of("host_config") if "after-tasks" in str(call.arguments) and not call.check)
    assert (written.host, list(written.arguments)) == ("w3", ["files"])

    plays.answers["host_config"]["w3"] = {"steps": ["remove"]}
    plays.answers["web_request"] = {"*": {}}
    for answer in plays.answers["node_info"].values():
        answer["node"]["kubernetes"]["containerd_version"] = component(OLD, "containerd")
    play(plays)
    assert steps(plays) == ["uncordoned w3", "after w3"], plays.output
    assert plays.of("host_config", "w3")[-1].arguments == {"absent": [written.arguments["files"][0]["path"]]}


def test_an_unknown_module_in_a_task_file_is_refused_before_any_change(plays: Rehearsal) -> None:
    path = plays.folder / "typo.yml"
    path.write_text("- ansible.builtin.comand: /bin/true\n")
    assert play(plays, roll_after_tasks=str(path)) != 0
    assert "ansible.builtin.comand" in plays.output
    assert plays.order() == []
