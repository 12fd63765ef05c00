# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The decisions of adopt about an etcd that kubeadm does not run."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption import plan, report
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.etcd_files import parse_settings
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.etcd_switch import fetch_image
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.hosts import survey_host
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Result
from tests.unit import foreign_etcd, preflight_world
from tests.unit.hand_built import ADDRESSES, API, ETCD, HandBuiltNode
from tests.unit.plugins.module_utils.fake_host import FakeHost, ok

MACHINES = {"e1": "10.0.0.61", "e2": "10.0.0.62", "e3": "10.0.0.63"}
STACKED = {"cp1": ADDRESSES["cp1"]}
Readings = dict[str, Any]


def readings(members: dict[str, str]) -> Readings:
    return {name: foreign_etcd.read(name, members, is_control_plane=name == "cp1") for name in ("cp1", *members)}


def request(etcd: Readings, state: str = "foreign", **more: Any) -> Any:
    node, worker = HandBuiltNode("cp1"), HandBuiltNode("w1")
    node.cluster["etcd"] = {"external": {"endpoints": []}}
    del node.pods[ETCD]
    node.plain[ETCD]["spec"]["containers"][0]["command"] += ["--name=cp1", "--snapshot-count=10000"]
    node.plain[API]["spec"]["containers"][0]["command"] += [
        f"--{name}=kubeadm" for name in foreign_etcd.client_flags({})
    ]
    node.add_flags(API, *(f"--{name}={value}" for name, value in etcd["cp1"]["client"].items()))
    node.mount(API, "etcd-certs-0", foreign_etcd.SSL, readOnly=True)
    node.plane["missing_keys"] = ["/etc/kubernetes/pki/etcd/ca.key"]
    node.plane["named_files"] = [etcd["cp1"]["client"]["etcd-keyfile"]]
    node.top |= {"etcd": etcd["cp1"], "state": state}
    worker.top["state"] = state
    machines = {name: {"state": "none", "tool": "kubeadm", "etcd": etcd[name]} for name in etcd if name != "cp1"}
    surveys = {"cp1": node.survey(), "w1": worker.survey()} | {name: survey_host(one) for name, one in machines.items()}
    return plan.AdoptionRequest(surveys, **more)


def refusals(given: Any) -> str:
    return "\n".join(f"{finding.found}. {finding.next_step}" for finding in plan.plan_adoption(given).refusals)


def test_settings_are_read_from_variables_and_from_every_form_of_flag() -> None:
    arguments = ["--name", "a", "-data-dir=/data", "--client-cert-auth", "--log-level", "warn", ""]
    environment = ["ETCD_NAME=b", "ETCD_MAX_WALS=5", "ETCD_METRICS=", "ETCDCTL_KEY=/key", "PATH=/bin"]
    expected = {"name": "a", "data-dir": "/data", "client-cert-auth": "true", "log-level": "warn", "max-wals": "5"}
    assert parse_settings(arguments, environment) == expected


def test_a_service_on_the_control_planes_becomes_stacked_and_keeps_its_tuning() -> None:
    given = request(readings(STACKED), allow_downtime=True)
    variables = given.seed.cluster_variables
    assert refusals(given) == ""
    assert (variables["etcd_election_ms"], variables["etcd_heartbeat_ms"]) == (5000, 250)
    assert variables["kube_control_plane_etcd_args"] == {"snapshot-count": "100000", "metrics": "extensive"}
    assert not {"kube_control_plane_patches", "etcd_backup_pki_paths"} & set(variables)
    assert "etcd-" not in str({name: value for name, value in variables.items() if name.startswith("kube_control")})
    assert "etcd" not in plan.inventory_of(given, {})["all"]["children"]
    printed = "\n".join(report.step_lines(given, plan.plan_adoption(given)))
    for text in ("member1 becomes kubeadm's static pod, named cp1", "API is down", "not for etcd.kube-system.svc"):
        assert text in printed


def test_a_single_member_needs_consent_to_downtime() -> None:
    assert "allow_downtime=true" in refusals(request(readings(STACKED)))


def test_dedicated_machines_join_the_etcd_group_with_their_settings() -> None:
    etcd = readings(MACHINES)
    etcd["e2"]["member"]["settings"] |= {"quota-backend-bytes": "8000000000", "cipher-suites": "TLS_ECDHE_RSA_WITH_X"}
    given = request(etcd)
    machine = plan.inventory_of(given, {})["all"]["children"]["etcd"]["hosts"]["e2"]
    assert refusals(given) == ""
    assert (machine["kube_node_ip"], machine["etcd_quota_mib"], machine["etcd_election_ms"]) == (
        "10.0.0.62",
        7630,
        5000,
    )
    assert (machine["etcd_cert_sans"], machine["etcd_encryption_algorithm"]) == (["etcd.kube-system.svc"], "RSA-2048")
    assert set(machine["etcd_extra_env"]) == {"ETCD_SNAPSHOT_COUNT", "ETCD_METRICS", "ETCD_CIPHER_SUITES"}
    assert "etcd" in plan.plan_adoption(given).missing


def test_the_leader_comes_last_and_a_member_that_a_run_left_down_comes_first_without_a_check() -> None:
    etcd = readings(MACHINES)
    assert request(etcd).etcd.pending(rollback=False) == ["e2", "e3", "e1"]
    etcd["e2"]["phase"], etcd["e3"]["phase"] = "converted", "switching"
    etcd["cp1"]["cluster"]["members"][2]["healthy"] = False
    given = request(etcd, "taken")
    assert refusals(given) == ""
    assert given.etcd.pending(rollback=False) == ["e3", "e1"]
    assert given.etcd.pending(rollback=True) == ["e3", "e2"]
    assert {name: inputs["is_gated"] for name, inputs in given.etcd.inputs().items()} == {
        "e1": True, "e2": True, "e3": False,
    }  # fmt: skip


def test_preflight_leaves_the_members_of_an_interrupted_conversion_to_its_plan() -> None:
    world = preflight_world.existing()
    members = [world.member("cp1", name="etcd1"), world.member("cp2"), world.member("cp3", name="etcd3", healthy=False)]
    world.etcd_runs("cp1", "cp2", members=members).adoption = {"adopting": True}
    assert [len(world.findings(check)) for check in ("identity", "health")] == [1, 1]
    world.adoption["converting"] = ["cp1", "cp2", "cp3"]
    assert not world.findings("identity") + world.findings("health")


@pytest.mark.parametrize(("phase", "hosts"), [("switching", ["cp1"]), ("converted", [])])
def test_preflight_checks_the_members_again_once_all_are_converted(phase: str, hosts: list[str]) -> None:
    etcd = readings(STACKED)
    etcd["cp1"]["phase"] = phase
    given = request(etcd, "taken", allow_downtime=True)
    assert plan.operation_plan(given, plan.plan_adoption(given)).groups["kube_adopt_converting"] == hosts


def test_an_etcd_of_another_application_is_left_alone() -> None:
    etcd = readings(MACHINES) | {"db": foreign_etcd.read("db", {"db": "10.0.0.9"}, is_control_plane=False)}
    etcd["db"]["member"]["cas"] = ["", ""]
    given = request(etcd)
    assert (refusals(given), given.etcd.machines) == ("", list(MACHINES))
    assert "runs no member" in refusals(request(etcd, groups={"etcd": [*MACHINES, "db"]}))


def test_a_pinned_image_that_cannot_be_pulled_stops_the_conversion(tmp_path: Path) -> None:
    def ctr(argv: list[str]) -> Result:
        return Result(1, "", "not found") if "pull" in argv else ok("")

    with pytest.raises(UnreachableError) as caught:
        fetch_image(FakeHost(tmp_path, {"/usr/bin/ctr": ctr}), "    image: registry.k8s.io/etcd:3.5.32-0\n")
    assert caught.value.where == "registry.k8s.io/etcd:3.5.32-0"


def setting(name: str, value: str) -> Callable[[Readings], None]:
    return lambda etcd: etcd["e2"]["member"]["settings"].update({name: value})


def member(**values: Any) -> Callable[[Readings], None]:
    return lambda etcd: etcd["e2"]["member"].update(values)


def client(name: str, value: str) -> Callable[[Readings], None]:
    return lambda etcd: etcd["cp1"]["client"].update({name: value})


REFUSED: dict[str, Callable[[Readings], object]] = {
    "no etcd member has the key": lambda etcd: [etcd[name]["member"].update(ca_key="") for name in MACHINES],
    "If it runs in Docker": lambda etcd: etcd["e3"].clear(),
    "Add its machine to the group etcd": lambda etcd: etcd.pop("e3"),
    "not a healthy voter": lambda etcd: etcd["cp1"]["cluster"]["members"][1].update(healthy=False),
    "cannot query etcd: down": lambda etcd: etcd["cp1"].update(cluster={"problem": "down"}),
    "is not the CA of the running etcd": lambda etcd: etcd["e2"].update(installed_ca="sha256:2"),
    "without TLS": client("etcd-servers", "http://10.0.0.61:2379"),
    "could lose etcd while a member restarts": client("etcd-servers", "https://10.0.0.61:2379"),
    "a second etcd": client("etcd-servers-overrides", "/events#https://10.0.0.61:2383"),
    "does not use mutual TLS": member(cas=["sha256:1", ""]),
    "separate CAs": member(cas=["sha256:1", "sha256:2"]),
    "trust different CAs": member(cas=["sha256:2"] * 2),
    "etcd is 3.4.30": member(version="3.4.30"),
    "neither root nor etcd": member(is_other_user=True),
    "also runs haproxy.yaml": member(other_pods=["haproxy.yaml"]),
    "data is in /var/lib/etcd/default": setting("data-dir", "/var/lib/etcd/default"),
    "--wal-dir": setting("wal-dir", "/wal"),
    "--peer-cert-allowed-cn": setting("peer-cert-allowed-cn", "etcd"),
    "less than 5 heartbeats": setting("election-timeout", "300"),
}


@pytest.mark.parametrize("words", REFUSED)
def test_what_cannot_be_operated_safely_is_refused(words: str) -> None:
    etcd = readings(MACHINES)
    REFUSED[words](etcd)
    assert words in refusals(request(etcd))


IRREVERSIBLE: dict[str, Callable[[Readings], object]] = {
    "etcd flags have changed": lambda etcd: etcd["cp1"].update(client_now={"etcd-servers": "https://127.0.0.1:2379"}),
    "CA was replaced": lambda etcd: etcd["e2"].update(installed_ca="sha256:2"),
    "/etc/ssl/etcd/ssl/ca.pem is missing": lambda etcd: etcd["e2"].update(unusable=["/etc/ssl/etcd/ssl/ca.pem"]),
    "is now 3.9.0": lambda etcd: etcd["cp1"]["cluster"]["members"][1].update(version="3.9.0"),
    "did not convert": member(is_managed=True),
    "has saved files for the etcd member": lambda etcd: etcd.pop("e3"),
}


@pytest.mark.parametrize("words", IRREVERSIBLE)
def test_a_rollback_that_would_break_etcd_is_refused(words: str) -> None:
    etcd = readings(MACHINES)
    for name in MACHINES:
        etcd[name]["phase"] = "converted"
    assert list(request(etcd, "adopted").etcd.rollback_refusals()) == []
    IRREVERSIBLE[words](etcd)
    assert words in refusals(request(etcd, "adopted", rollback=True))
