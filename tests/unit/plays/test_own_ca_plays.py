"""site with the user's CAs: what preflight refuses, and where the CAs are installed."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from tests.company_ca import Company, issued
from tests.unit.plays.rehearsal import Rehearsal
from tests.unit.preflight_world import World, blank

COMPANY = Company()


def site(folder: Path, world: World, variables: dict[str, Any]) -> Rehearsal:
    plays = Rehearsal(folder, world, variables=variables)
    plays.settle()
    # The run stops at the load balancers, which come right after the CAs.
    plays.answers["kubeadm"] = {"*": {"steps": []}}
    plays.play("site", "-v")
    plays.output = " ".join(plays.output.split())
    return plays


def test_the_cluster_ca_is_installed_before_the_others_and_no_task_has_a_key(tmp_path: Path) -> None:
    plays = site(tmp_path, blank(), COMPANY.variables())
    calls = [call for call in plays.calls if call.module in ("own_ca", "kubeadm")]
    assert [(call.host, call.arguments.get("purposes") or call.arguments["action"]) for call in calls] == [
        ("cp1", ["ca"]),
        ("cp1", "ca"),
        ("cp1", ["front-proxy", "etcd"]),
    ]
    assert "PRIVATE KEY" not in plays.output + repr(plays.calls)


def test_an_external_etcd_gets_its_ca_on_one_member(tmp_path: Path) -> None:
    plays = site(tmp_path, blank().with_etcd(), COMPANY.variables())
    first = plays.of("own_ca")[0]
    assert (first.host, first.arguments["purposes"]) == (plays.of("kubeadm")[0].host, ["etcd"])
    assert not [call for call in plays.of("own_ca", "cp1") if "etcd" in call.arguments["purposes"]]


def test_an_unsuitable_ca_is_refused_before_any_change(tmp_path: Path) -> None:
    ca = issued("Kubernetes", COMPANY.root, days=(-1, 200))
    plays = site(tmp_path, blank(), {"kube_ca_cert": ca.cert, "kube_ca_key": ca.key})
    assert "in less than a year" in plays.output
    assert not plays.order()
