# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The order in which adopt converts an etcd that kubeadm does not run."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.etcd_survey import survey_etcd
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.survey import Survey
from tests.unit import foreign_etcd
from tests.unit.plays.rehearsal import Rehearsal
from tests.unit.plays.test_validate_first_plays import hand_built
from tests.unit.preflight_world import MACHINES, PLANES, WORKERS


def with_foreign_etcd(folder: Path, members: tuple[str, ...], phase: str = "unchanged") -> Rehearsal:
    """node_info cannot query this etcd. The nodes are already taken over, which shortens the run."""
    plays = hand_built(folder)
    world, surveys = plays.world, plays.answers["adopt_info"]
    if members != PLANES:
        world.with_etcd().external(*members).etcd_runs(*members)
    for name in (*PLANES, *members):
        world.nodes[name].pop("etcd", None)
        world.kubernetes(name).get("manifests", {}).pop("etcd", None)
    plays.settle(*members)
    for name in (*PLANES, *WORKERS):
        surveys[name]["survey"] |= {"state": "taken", "cluster_variables": {}}
    surveys["cp1"]["survey"]["cluster"]["is_stored"] = False
    addresses = {name: world.hosts[name]["ansible_host"] for name in members}
    for name in dict.fromkeys((*PLANES, *members)):
        survey = Survey()
        survey_etcd(survey, foreign_etcd.read(name, addresses, is_control_plane=name in PLANES) | {"phase": phase})
        surveys.setdefault(name, {"survey": {}})["survey"]["etcd"] = survey.etcd
    collection, ca = plays.own_collection(), {"content": "Y2E="}
    actions, pki = collection / "plugins" / "action", collection / "roles/etcd/tasks/pki.yml"
    (actions / "slurp.py").write_text((actions / "kubeadm.py").read_text())
    pki.write_text(pki.read_text().replace("ansible.builtin.slurp:", "quorum.kubeadm.slurp:"))
    plays.answers |= {"etcd_backup": {"*": {"summary": ["Took a backup."]}}, "slurp": {"*": ca}}
    return plays


def etcd_calls(plays: Rehearsal) -> list[str]:
    details = {
        "adopt_node": ("state",),
        "etcd_backup": ("state",),
        "etcd_gate": ("name",),
        "kubeadm": ("action",),
    }
    return [
        " ".join([call.host, *(str(call.arguments[key]) for key in details[call.module])])
        for call in plays.calls
        if call.module in details
    ]


@pytest.mark.parametrize("members", [PLANES, MACHINES], ids=["stacked", "external"])
def test_each_member_is_converted_after_the_backup_and_a_quorum_check(tmp_path: Path, members: tuple[str, ...]) -> None:
    plays = with_foreign_etcd(tmp_path, members)
    plays.answers["kubeconfig"] = {"*": {"failed": True, "msg": "the rehearsal stops here"}}
    plays.play("adopt")
    calls = etcd_calls(plays)
    expected = [f"{name} etcd_certs" for name in members] + [f"{members[0]} created"]
    # The first member is the leader.
    for number in (2, 3, 1):
        expected += [f"{members[number - 1]} member{number}", f"{members[number - 1]} etcd_converted"]
    expected += ["cp1 upload_all"]
    assert [call for call in dict.fromkeys(calls) if call in expected] == expected, plays.output[-3000:]
    uploaded = next(call.arguments["config"] for call in plays.calls if call.arguments.get("action") == "upload_all")
    etcd = next(document["etcd"] for document in uploaded if "etcd" in document)
    assert list(etcd) == ["local" if members == PLANES else "external"]


def test_the_rollback_restores_etcd_before_the_nodes(tmp_path: Path) -> None:
    plays = with_foreign_etcd(tmp_path, MACHINES, phase="converted")
    for name, answer in plays.answers["adopt_info"].items():
        answer["survey"]["state"] = "none" if name in MACHINES else "adopted"
    plays.answers["adopt_info"]["cp1"]["survey"]["cluster_variables"] = {"kube_vip": plays.world.cluster["kube_vip"]}
    assert plays.play("adopt", "-e", "adopt_rollback=true") == 0, plays.output
    expected = [call for n in (2, 3, 1) for call in (f"etcd{n} member{n}", f"etcd{n} etcd_reverted")] + ["w1 restored"]
    assert [call for call in dict.fromkeys(etcd_calls(plays)) if call in expected] == expected
