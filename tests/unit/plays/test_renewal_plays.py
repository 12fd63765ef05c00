# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs renew_certificates through Ansible, with test doubles for the modules that touch hosts."""

from __future__ import annotations

from datetime import timedelta
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.host_renewal_plan import KubeletCredentials
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.timer_plan import parse_config
from tests.unit.fake_renewal_host import NOW, STACKED, FakeRenewalHost
from tests.unit.plays.rehearsal import Rehearsal, serving
from tests.unit.preflight_world import PLANES, VIP, WORKERS

ENDED = KubeletCredentials(has_conf=True, rotated=True, expires=NOW - timedelta(days=1))


def look(days: float, roles: tuple[str, ...] = STACKED, kubelet: KubeletCredentials | None = None) -> dict[str, Any]:
    """The result of certificate_renewal in check mode."""
    plan = FakeRenewalHost(roles=roles, left=timedelta(days=days), kubelet=kubelet).plan()
    return {"plan": plan.as_dict(), "steps": plan.steps(), "changed": bool(plan.steps()), "ca_pem": "CA"}


def expiring(folder: Path) -> Rehearsal:
    """Three control planes whose certificates expire in ten days. The first is the etcd leader."""
    made = serving(folder)
    made.answers["control_plane_info"] = {name: {"control_plane": {"name": name, "api": True}} for name in PLANES}
    made.answers["certificate_renewal"] = {
        **{name: look(10) for name in PLANES},
        **{name: look(200, ("worker",)) for name in WORKERS},
    }
    return made


@pytest.fixture
def plays(tmp_path: Path) -> Rehearsal:
    return expiring(tmp_path)


def renewed(plays: Rehearsal) -> list[tuple[str, list[str]]]:
    """The host and stage of each call that makes changes, in order."""
    calls = plays.of("certificate_renewal")
    return [(call.host, call.arguments["stages"]) for call in calls if not call.check]


ALL = ["files", "pods", "proof"]


def test_one_after_another_the_leader_last_and_each_behind_its_gates(plays: Rehearsal) -> None:
    assert plays.play("renew_certificates") == 0, plays.output
    assert renewed(plays) == [("cp2", ALL), ("cp3", ALL), ("cp1", ALL)]
    assert plays.output.index("CERTIFICATES: WILL BE DONE NOW") < plays.output.index("Renew one")
    for name in PLANES:
        own = [
            f"{call.module} {call.arguments.get('action') or call.arguments.get('state') or ''}".strip()
            for call in plays.calls
            if name in (call.arguments.get("name"), call.arguments.get("server"), call.arguments.get("away_from"))
            or (call.module in ("certificate_renewal", "node_settled") and call.host == name and not call.check)
        ]
        assert [word for word in own if not word.startswith(("control_plane_info", "certificate_info"))] == [
            # Before the first change, and again when it is this host's turn.
            "etcd_gate take_down",
            "etcd_gate take_down", "lb_backend drained", "lb_backend drained", "etcd_maintenance move_leader",
            "etcd_gate restart", "certificate_renewal", "node_settled", "lb_backend ready", "lb_backend ready",
        ]  # fmt: skip


def test_a_renewal_expects_the_version_that_runs(plays: Rehearsal) -> None:
    """A collection with a newer default must not leave a control plane out of HAProxy, waiting for that version."""
    for node in plays.answers["cluster_info"]["*"]["cluster"]["nodes"]:
        node["kubelet_version"] = "1.36.3"
    plays.variables["kube_version"] = "1.37.3"
    assert plays.play("renew_certificates") == 0, plays.output
    assert [call.arguments["version"] for call in plays.of("node_settled")] == ["1.36.3"] * len(PLANES)
    assert [call.arguments["version"] for call in plays.of("cluster_verify")] == ["1.36.3"]


def test_check_changes_nothing_and_says_everything(plays: Rehearsal) -> None:
    assert plays.play("renew_certificates", "--check") == 0, plays.output
    assert renewed(plays) == []
    assert not [call for call in plays.of("lb_backend") if call.arguments["state"] != "queried"]
    assert "CERTIFICATES: WOULD BE DONE" in plays.output
    assert "cp3: renew apiserver (expires on" in plays.output


def test_nothing_due_touches_nothing(plays: Rehearsal) -> None:
    plays.answers["certificate_renewal"] |= {name: look(200) for name in PLANES}
    assert plays.play("renew_certificates") == 0, plays.output
    assert renewed(plays) == []
    assert plays.of("cluster_verify") == []
    assert "no certificate is due" in plays.output


def test_with_everything_expired_and_no_api_the_files_come_first_and_no_gate_stops_it(plays: Rehearsal) -> None:
    plays.answers["certificate_renewal"] |= {name: look(-1) for name in PLANES}
    plays.answers["cluster_info"] = {"*": {"failed": True, "msg": "no API server answers"}}
    plays.answers["etcd_info"] = {
        "*": [{"failed": True, "msg": "certificate has expired"}, plays.answers["etcd_info"]["*"]]
    }
    plays.answers["etcd_gate"] = {"*": {"failed": True, "msg": "etcd must not restart"}}
    assert plays.play("renew_certificates") == 0, plays.output
    assert renewed(plays) == [(name, ["files"]) for name in PLANES] + [(name, ["pods", "proof"]) for name in PLANES]
    claimed = [call.host for call in plays.of("run_lock") if call.arguments.get("state") == "host_locked"]
    assert sorted(claimed) == sorted(PLANES)
    assert not [call for call in plays.of("lb_backend") if call.arguments["state"] == "drained"]


def test_what_is_refused_on_one_host_changes_nothing_on_any(plays: Rehearsal) -> None:
    told = look(10)
    told["plan"]["refusals"] = ["the CA ca expired on 2026-11-27"]
    plays.answers["certificate_renewal"]["cp2"] = told
    assert plays.play("renew_certificates") != 0
    assert renewed(plays) == []
    assert "cp2: the CA ca expired on 2026-11-27" in plays.output


def test_a_control_plane_that_was_left_out_of_haproxy_comes_back(plays: Rehearsal) -> None:
    plays.answers["certificate_renewal"] |= {name: look(200) for name in PLANES}
    servers = {name: {"up": True, "admin": "drain" if name == "cp3" else "ready"} for name in PLANES}
    plays.answers["lb_backend"]["lb1"] = {"answered": True, "servers": servers, "backends_up": 2}
    assert plays.play("renew_certificates") == 0, plays.output
    back = [
        (call.host, call.arguments["server"]) for call in plays.of("lb_backend") if call.arguments["state"] == "ready"
    ]
    assert back == [("lb1", "cp3"), ("lb2", "cp3")]
    assert plays.of("etcd_maintenance") == []


def test_kubelets_with_an_expired_certificate_get_another_one(plays: Rehearsal) -> None:
    plays.answers["certificate_renewal"] |= {name: look(200) for name in PLANES}
    plays.answers["certificate_renewal"]["cp1"] = look(200, kubelet=ENDED)
    authority = plays.world.kubernetes("w1")["kubelet_conf"]["ca_pem"]
    plays.answers["certificate_renewal"]["w1"] = {**look(200, ("worker",), ENDED), "ca_pem": authority}
    # Its kubelet has not reported since.
    for node in plays.answers["cluster_info"]["*"]["cluster"]["nodes"]:
        node["ready"] = node["name"] != "w1"
    assert plays.play("renew_certificates") == 0, plays.output
    assert renewed(plays) == [("cp1", ["kubelet", "proof"]), ("w1", ["kubelet"]), ("w1", ["proof"])]
    (join,) = plays.of("kubeadm")
    assert (join.host, join.arguments["action"], join.arguments["token"]) == ("w1", "join", "abcdef.0123456789abcdef")
    assert [call.arguments.get("state") for call in plays.of("bootstrap_token")] == [None, "absent"]


def test_machines_of_an_external_etcd_are_renewed_and_restarted_behind_their_gate(plays: Rehearsal) -> None:
    machines, mine = ("etcd1", "etcd2", "etcd3"), dict(plays.answers)
    plays.world.with_etcd().etcd_runs(*machines).external(*machines)
    for name in PLANES:
        plays.world.nodes[name].pop("etcd")
    for name in machines:
        plays.world.nodes[name]["units"] = {"etcd": {"active": "active"}}
    plays.settle(*machines)
    plays.answers |= {key: mine[key] for key in ("certificate_renewal", "control_plane_info", "lb_backend")}
    for name in machines:
        plays.answers["certificate_renewal"][name] = look(10, ("etcd",))
        plays.answers["host_config"][name] = {"stale_units": ["etcd.service"], "steps": []}
    plays.answers["certificate_renewal"] |= {name: look(200, ("control_plane",)) for name in PLANES}
    assert plays.play("renew_certificates") == 0, plays.output
    assert renewed(plays) == [
        (name, stages) for name in ("etcd2", "etcd3", "etcd1") for stages in (["files"], ["proof"])
    ]
    for name in machines:
        own = [call.module for call in plays.calls if call.host == name and not call.check]
        steps = [module for module in own if module in ("certificate_renewal", "etcd_gate", "stale_units")]
        assert steps[:4] == ["etcd_gate", "certificate_renewal", "etcd_gate", "stale_units"]
        (restarted,) = plays.of("host_config", name)
        assert "/etc/kubernetes/pki/etcd/server.crt" in restarted.arguments["units"][0]["reads"]


def test_site_brings_the_timer_to_control_planes_where_the_inventory_speaks_of_it(plays: Rehearsal) -> None:
    plays.variables = {"kube_certificates_renewal_timer": True, "kube_certificates_renewal_within_days": 45}
    # The timer shares the Lease with playbooks, which also hold it through a jump host.
    plays.variables |= {"kube_api_via": "cp1", "etcd_defrag_timer": True}
    assert plays.play("site") == 0, plays.output
    defrag = [call for call in plays.of("host_config") if "quorum-kubeadm-defrag.timer" in str(call.arguments)]
    assert {call.host: call.arguments["units"][0]["state"] for call in defrag} == dict.fromkeys(PLANES, "started")
    assert f"defrag.pyz https://{VIP}:6443 https://" in defrag[0].arguments["files"][1]["content"]
    calls = [call for call in plays.of("host_config") if "quorum-kubeadm-certificates.timer" in str(call.arguments)]
    assert sorted(call.host for call in calls) == sorted(PLANES)
    files = {entry["path"]: entry for entry in calls[0].arguments["files"]}
    config = parse_config(files["/etc/quorum-kubeadm/certificate-renewal.json"]["content"])
    assert (config.host, config.roles, config.within_days) == (calls[0].host, STACKED, 45)
    assert config.endpoints[0] == f"https://{VIP}:6443"
    assert len(config.endpoints) == 1 + len(PLANES)
    assert config.balanced
    timer, resume = calls[0].arguments["units"]
    assert (timer["enabled"], timer["state"], resume["enabled"]) == (True, "started", True)


def test_unreachable_hosts_are_reported_and_the_others_are_renewed(plays: Rehearsal) -> None:
    down = {"unreachable": True, "msg": "No route to host"}
    plays.answers["certificate_renewal"] |= {"cp1": down, "cp2": look(200), "w2": down}
    plays.answers["etcd_info"]["cp1"] = down
    plays.play("renew_certificates")
    assert "w2: could not be checked: No route to host" in plays.output
    assert renewed(plays) == [("cp3", ALL)], plays.output
    assert plays.of("kubeconfig")[0].host == "cp2"
