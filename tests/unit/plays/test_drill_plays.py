# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs drill through Ansible with test doubles for the modules, to check the order of steps whatever fails."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from tests.unit.plays.rehearsal import Rehearsal, serving
from tests.unit.preflight_world import PLANES, VIP

ALLOWED = ("-e", "kube_drill_allowed=true")
CONFIRMED = (*ALLOWED, "-e", "confirm=kubernetes")
PHASE = {"gap": 0.7, "gap_at": 32.0, "gap_of": "write/new", "pause": 0.1}


def measured(**changed: Any) -> dict[str, Any]:
    """The prober's final result."""
    return {
        "wall": 1_800_000_000.0,
        "seconds": 110.0,
        "marks": {"baseline": 0.0, "failure": 31.0, "end": 91.0},
        "phases": {"baseline": PHASE, "failure": PHASE, "end": PHASE},
        "gaps": {"write/new": [[32.0, 0.7]]},
        "latencies": {},
        "events": [],
        "pods_started_after": 4.0,
        "requests": {},
        "writes": {"acknowledged": 900, "unknown": 2, "problems": []},
        "problem": "",
        **changed,
    }


@pytest.fixture
def plays(tmp_path: Path) -> Rehearsal:
    """A cluster that is safe to drill. The first control plane leads etcd and the first load balancer holds the VIP."""
    made = serving(tmp_path)
    made.answers["cluster_verify"]["*"]["nodes"] = [{"name": name, "ready": True} for name in (*PLANES, "w1", "w2")]
    working = dict.fromkeys(("api", "controller_manager", "scheduler", "etcd"), True)
    made.answers["control_plane_info"] = {name: {"control_plane": {"name": name, **working}} for name in PLANES}
    made.answers["drill_failure"] = {"*": {"machine": {"running": "", "operation": "", "stopped_pods": []}}}
    made.answers["drill_probe"] = {
        "*": {"directory": "/tmp/run", "earlier": [], "finished": True, "problem": "", "measurement": measured()}
    }
    made.answers["kube_drain"] = {
        "*": {"steps": ["cordon w1", "evict shop/web-1"], "blocked": [], "kept_cordoned": False}
    }
    return made


def steps(plays: Rehearsal) -> list[str]:
    """The steps that the run took after planning, in order."""
    names = {"drill_probe": ("state", "phase"), "drill_failure": ("state", "drill"), "etcd_gate": ("action",)}
    found = []
    for call in plays.calls:
        if (
            call.module not in (*names, "kube_drain", "kube_apply")
            or call.check
            or call.arguments.get("state") == "queried"
        ):
            continue
        words = [call.arguments.get(name) for name in names.get(call.module, ())]
        # Any other control plane may run the check, because Ansible's `difference` does not preserve order.
        host = [] if call.module == "etcd_gate" else [call.host]
        found.append(" ".join([call.module, *(str(word) for word in words if word), *host]))
    return found


def report(plays: Rehearsal) -> dict[str, Any]:
    """The run's JSON report."""
    (path,) = (plays.folder / ".drills").glob("*.json")
    document: dict[str, Any] = json.loads(path.read_text())["drill"]
    return document


def test_the_failure_is_between_two_measurements_and_behind_the_safety_check(plays: Rehearsal) -> None:
    assert plays.play("drill", "-e", "drill=control_plane", "-e", "drill_rate=4", *CONFIRMED) == 0, plays.output
    assert plays.of("drill_probe")[0].arguments["rate"] == 4
    assert steps(plays) == [
        "drill_probe started localhost",
        "drill_probe watched baseline localhost",
        "etcd_gate take_down",
        "drill_probe marked failure localhost",
        "drill_failure started control_plane cp2",
        "drill_probe watched failure localhost",
        "drill_probe marked end localhost",
        "drill_failure ended cp2",
        "drill_probe watched end localhost",
        "drill_probe stopped localhost",
        "kube_apply localhost",
    ]
    (failure,) = [call for call in plays.of("drill_failure") if call.arguments["state"] == "started"]
    assert failure.arguments["seconds"] == 70, "the machine ends it ten seconds after the controller should have"
    assert len(plays.of("cluster_verify")) == 2
    document = report(plays)
    assert (document["verdict"], document["plan"]["host"], document["cluster"]) == ("as expected", "cp2", "kubernetes")
    (record,) = plays.of("kube_apply")
    assert '"host": "cp2"' in record.arguments["objects"][0]["data"]["drills"]
    assert list((plays.folder / ".drills").glob("*.html"))


def test_without_a_vip_a_surviving_proxy_is_measured(plays: Rehearsal, tmp_path: Path) -> None:
    (tmp_path / "proxies").mkdir()
    proxied = serving(tmp_path / "proxies", local_proxies=True, vip=False)
    for module in ("cluster_verify", "control_plane_info", "drill_failure", "drill_probe"):
        proxied.answers[module] = plays.answers[module]
    assert proxied.play("drill", "-e", "drill=control_plane", *CONFIRMED) == 0, proxied.output
    assert steps(proxied)[0] == "drill_probe started cp1"
    assert proxied.of("drill_probe")[0].arguments["server"] == "https://127.0.0.1:7445"
    assert "local proxy" in proxied.output
    (released,) = proxied.of("kubeconfig")
    failure = next(call for call in proxied.of("drill_failure") if call.arguments["state"] == "started")
    assert released.arguments["stopping"] == [failure.host]
    assert proxied.calls.index(released) < proxied.calls.index(failure)


def test_check_says_everything_and_touches_nothing(plays: Rehearsal) -> None:
    assert plays.play("drill", "-e", "drill=control_plane", *ALLOWED, "--check") == 0, plays.output
    assert steps(plays) == []
    words = " ".join(plays.output.split())
    for found in (
        "Drill control_plane on cp2, for 60 s",
        "3 of 3 voters are healthy, 2 are needed; without cp2 2 are left",
        "clients wait at most 2.4 s, and 4.8 s during recovery",
        "cp2 does this on its own after 70 s or a reboot",
        "-e drill=control_plane -e confirm=kubernetes",
    ):
        assert found in words, plays.output
    assert not (plays.folder / ".drills").exists()


@pytest.mark.parametrize(
    ("arguments", "reason"),
    [
        (
            ("-e", "drill=control_plane", *ALLOWED),
            "To run the drill now: ansible-playbook quorum.kubeadm.drill",
        ),
        (("-e", "drill=control_plane", "-e", "confirm=kubernetes"), "kube_drill_allowed is not true"),
        (("-e", "drill=control_plane", *ALLOWED, "-e", "confirm=prod"), "the cluster is 'kubernetes'"),
        (("-e", "drill=control-plane", *CONFIRMED), "Set drill to api_server, control_plane"),
        (("-e", "drill=api_server", "-e", "drill_seconds=3000", *CONFIRMED), "Use 10 to 300 seconds"),
        (("-e", "drill=api_server", "-e", "drill_rate=1", *CONFIRMED), "Use 3 to 10"),
    ],
)
def test_without_a_clear_order_nothing_happens(plays: Rehearsal, arguments: tuple[str, ...], reason: str) -> None:
    assert plays.play("drill", *arguments) != 0
    assert steps(plays) == []
    assert reason in " ".join(plays.output.split()), plays.output


def test_with_a_member_away_it_is_refused_with_numbers(plays: Rehearsal) -> None:
    members = plays.answers["etcd_info"]["*"]["etcd"]["members"]
    members[2]["healthy"] = False
    assert plays.play("drill", "-e", "drill=control_plane", *CONFIRMED) != 0
    assert steps(plays) == []
    words = " ".join(plays.output.split())
    assert "2 of 3 voters are healthy, 2 are needed; without cp2 1 is left" in words, plays.output
    assert "verify: failed" in words


def test_a_safety_check_right_before_has_the_last_word(plays: Rehearsal) -> None:
    plays.answers["etcd_gate"] = {"*": {"failed": True, "msg": "It is not safe to take down cp2 now"}}
    plays.answers["drill_probe"]["*"]["measurement"] = measured(
        marks={"baseline": 0.0, "end": 31.0}, problem="It is not safe to take down cp2 now"
    )
    assert plays.play("drill", "-e", "drill=control_plane", *CONFIRMED) != 0
    assert "drill_failure started control_plane cp2" not in steps(plays)
    noted = [call.arguments.get("problem") for call in plays.of("drill_probe") if call.arguments["state"] == "marked"]
    assert noted[0] == "It is not safe to take down cp2 now"
    assert report(plays)["verdict"] == "not measured"
    assert "nothing was stopped" in plays.output


def test_clients_that_wait_already_stop_it(plays: Rehearsal) -> None:
    problem = "a client waited 3.0 s (read/new)"
    found = measured(marks={"baseline": 0.0, "end": 90.0}, problem=problem)
    plays.answers["drill_probe"]["*"] |= {"problem": problem, "measurement": found}
    assert plays.play("drill", "-e", "drill=api_server", *CONFIRMED) != 0
    assert not [step for step in steps(plays) if step.startswith("drill_failure started")]


def test_a_failure_that_fails_is_ended_and_reported(plays: Rehearsal) -> None:
    state = {"machine": {"running": "", "operation": "", "stopped_pods": []}}
    plays.answers["drill_failure"]["cp2"] = [state, {"failed": True, "msg": "etcd did not stay stopped"}, {}]
    plays.answers["drill_probe"]["*"]["measurement"] = measured(problem="etcd did not stay stopped")
    assert plays.play("drill", "-e", "drill=control_plane", *CONFIRMED) != 0
    found = steps(plays)
    assert found.index("drill_failure started control_plane cp2") < found.index("drill_failure ended cp2")
    assert "drill_probe watched failure localhost" not in found
    assert (report(plays)["verdict"], report(plays)["reasons"]) == ("ended early", ["etcd did not stay stopped"])


def test_a_machine_that_does_not_confirm_the_end_is_no_success(plays: Rehearsal) -> None:
    state = {"machine": {"running": "", "operation": "", "stopped_pods": []}}
    plays.answers["drill_failure"]["cp2"] = [state, {}, {"failed": True, "msg": "The drill has not ended after 120 s"}]
    assert plays.play("drill", "-e", "drill=control_plane", *CONFIRMED) != 0
    assert report(plays)["verdict"] == "failed"
    assert "drill_probe stopped localhost" in steps(plays)


def test_clients_that_wait_too_long_fail_the_run_after_the_report(plays: Rehearsal) -> None:
    """The controller is behind a jump host, so a control plane measures: not the one that fails."""
    plays.variables = {"kube_api_via": "cp2"}
    slow = {**PHASE, "gap": 6.2}
    plays.answers["drill_probe"]["*"]["measurement"] = measured(phases={"failure": slow, "end": PHASE})
    assert plays.play("drill", "-e", "drill=control_plane", "-e", "nodes=cp2", *CONFIRMED) != 0
    assert report(plays)["verdict"] == "slower"
    assert "during the failure a client waited 6.2 s (expected at most 2.4 s)" in " ".join(plays.output.split())
    assert plays.of("kube_apply"), "the cluster remembers it all the same"
    assert {call.host for call in plays.of("drill_probe")} == {"cp1"}
    assert plays.of("drill_probe")[0].arguments["kubeconfig"] == "/etc/kubernetes/admin.conf"


def test_the_load_balancer_with_the_address_fails_while_another_one_works(plays: Rehearsal) -> None:
    assert plays.play("drill", "-e", "drill=load_balancer", *CONFIRMED) == 0, plays.output
    assert "drill_failure started load_balancer lb1" in steps(plays)
    last = [call.host for call in plays.of("lb_backend")][-3:]
    assert last[0] == "lb2", "asked again right before the failure; the others are from verify"


def test_a_worker_is_drained_by_the_run_and_uncordoned_by_itself(plays: Rehearsal) -> None:
    assert plays.play("drill", "-e", "drill=worker_drained", *CONFIRMED) == 0, plays.output
    found = steps(plays)
    assert found.index("drill_failure started worker_drained w1") < found.index("kube_drain localhost")
    (started,) = [call for call in plays.of("drill_failure") if call.arguments["state"] == "started"]
    assert started.arguments["endpoints"][0] == f"https://{VIP}:6443"
    assert "1 would move to other nodes" in plays.output


def test_a_partition_cuts_off_all_other_machines_and_reports_its_proof(plays: Rehearsal) -> None:
    plays.answers["drill_failure"]["*"]["machine"]["network"] = {"ssh_client": "203.0.113.9", "ssh_port": 2222}
    plays.answers["drill_probe"]["*"]["measurement"] = measured(unready={"cp2": [[34.0, 95.0]]})
    assert plays.play("drill", "-e", "drill=partition", *CONFIRMED) == 0, plays.output
    assert steps(plays).index("etcd_gate take_down") < steps(plays).index("drill_failure started partition cp2")
    (started,) = [call.arguments for call in plays.of("drill_failure") if call.arguments["state"] == "started"]
    others = {host["ansible_host"] for name, host in plays.world.hosts.items() if name != "cp2"}
    assert (set(started["peers"]), started["ssh_ports"]) == ({VIP, *others}, [2222])
    assert "not ready for the last 57 s" in plays.output


def test_the_ingress_drill_kills_the_node_that_holds_the_address(plays: Rehearsal) -> None:
    ingress = {"ingress_class": "traefik", "service": "traefik/traefik", "urls": ["http://192.0.2.80"], "node": "w2"}
    plays.answers["drill_probe"]["*"]["ingress"] = {**ingress, "is_confirmed": True, "standby": ["w1"]}
    assert plays.play("drill", "-e", "drill=ingress", *CONFIRMED) == 0, plays.output
    assert "drill_failure started ingress w2" in steps(plays)
    (started,) = [call.arguments["ingress"] for call in plays.of("drill_probe") if call.arguments["state"] == "started"]
    assert ingress.items() <= started.items()
    assert "agnhost" in started["image"]
