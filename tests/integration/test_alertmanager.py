# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A real Alertmanager with our configuration sends causes but not their symptoms, and nothing during planned work."""

from __future__ import annotations

import json
import urllib.request
from collections.abc import Iterator
from datetime import datetime, timedelta
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.config import PAGE, TICKET, alertmanager_config
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.jobs import ALERTMANAGER_PORT
from tests.integration.etcd_cluster import eventually
from tests.integration.servers import LOOPBACK, Server, free_port
from tests.monitoring.rules import ALERTS
from tests.promtool import program
from tests.unit.plays.rehearsal import Rehearsal, watched

SEVERITY = {alert.name: alert.severity for alert in ALERTS}
# Debian's build reads its templates from /usr/share, and the package is not installed.
OWN_SHARE = ["unshare", "-rm", "sh", "-ec", 'mount --rbind "${0%/bin/*}/share" /usr/share; exec "$0" "$@"']


def ask(server: Server, path: str, body: object = None) -> Any:
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(f"{server.url}/api/v2/{path}", data, {"Content-Type": "application/json"})
    with urllib.request.urlopen(request, timeout=30) as answer:
        return json.loads(answer.read() or "null")


@pytest.fixture
def alertmanager(tmp_path: Path) -> Iterator[Server]:
    (tmp_path / "config.yml").write_text(json.dumps(alertmanager_config({})))
    address = f"{LOOPBACK}:{free_port()}"
    flags = ["--config.file=config.yml", "--storage.path=data", "--cluster.listen-address="]
    argv = [*OWN_SHARE, program("prometheus-alertmanager"), *flags, f"--web.listen-address={address}"]
    server = Server.start("alertmanager", f"http://{address}", argv, tmp_path)

    def status() -> object:
        try:
            return ask(server, "status")
        except OSError:
            return None

    eventually(status, bool, 90)
    yield server
    server.stop()


def sent(server: Server, *alerts: str) -> set[str]:
    """Which of these alerts Alertmanager would send. Each is an alert name, optionally followed by a host."""
    # Alertmanager processes inhibiting alerts asynchronously but in order, so once it has seen this pair it has seen
    # all.
    cause, effect = "EtcdAlmostFull last", "EtcdSpace last"
    for alert in (*alerts, cause, effect):
        labels = dict(zip(("alertname", "instance"), alert.split()))
        labels |= {"cluster": "c", "severity": SEVERITY[labels["alertname"]]}
        ask(server, "alerts", [{"labels": labels, "annotations": {"summary": alert}}])

    def active() -> set[str]:
        return {one["annotations"]["summary"] for one in ask(server, "alerts?silenced=false&inhibited=false")}

    return eventually(active, lambda found: effect not in found) - {cause}


@pytest.mark.parametrize(
    ("told", "hidden"),
    [
        (["MachineDown cp1", "KubeletDown w1"], ["KubeletDown cp1", "ApiServerDown cp1", "EtcdMemberDown cp1"]),
        (["ApiServerDown cp2", "KubeletDown w1"], ["KubeletDown cp2", "ControllerDown cp2"]),
        (["EtcdMemberDown cp3", "ControllerDown cp1"], ["ApiServerOutOfService cp3", "ControllerDown cp3"]),
        (["ApiUnavailable", "MachineDown lb1"], ["KubeletDown w1", "KubeletDown w2"]),
        (["EtcdQuorumLost", "EtcdMemberDown cp2"], ["ApiUnavailable", "NobodyLeads", "KubeletDown w1"]),
        (["ManyNodesNotReady"], ["NodesNotReady"]),
        (["CertificateEndsSoon cp1", "CertificateEnds cp2"], ["CertificateEnds cp1"]),
    ],
    ids=lambda alerts: alerts[0],
)
def test_the_cause_is_sent_and_not_what_follows(alertmanager: Server, told: list[str], hidden: list[str]) -> None:
    assert sent(alertmanager, *told, *hidden) == set(told)


@pytest.mark.parametrize("page", [name for name in SEVERITY if SEVERITY[name] == PAGE])
def test_no_ticket_hides_a_page(alertmanager: Server, page: str) -> None:
    tickets = [f"{name} cp1" for name in SEVERITY if SEVERITY[name] == TICKET]
    assert f"{page} cp1" in sent(alertmanager, *tickets, f"{page} cp1")


@pytest.fixture
def plays(alertmanager: Server, tmp_path: Path) -> Rehearsal:
    made = watched(tmp_path, "lb1")
    for tasks in made.own_collection().rglob("silence*.yml"):
        tasks.write_text(tasks.read_text().replace(f"http://{LOOPBACK}:{ALERTMANAGER_PORT}", alertmanager.url))
    return made


@pytest.mark.parametrize("playbook", ["remove_node", "replace_node"])
def test_a_run_that_stops_leaves_its_machine_silent_for_an_hour(
    alertmanager: Server, plays: Rehearsal, playbook: str
) -> None:
    plays.answers["node_reset"] = {"*": {"failed": True, "msg": "the disk is full"}}
    assert plays.play(playbook, "-e", "nodes=w1", "-e", "replace_anew=true") != 0
    others = {"KubeletDown w2", "KubeletDown w10", "ManyNodesNotReady"}
    assert sent(alertmanager, "KubeletDown w1", *others) == others, plays.output
    (silence,) = ask(alertmanager, "silences")
    begin, end = (datetime.fromisoformat(silence[key]) for key in ("startsAt", "endsAt"))
    assert timedelta(minutes=55) < end - begin <= timedelta(hours=1)


@pytest.mark.parametrize("playbook", ["remove_node", "replace_node"])
def test_a_run_that_ends_lets_alerts_be_sent_again(alertmanager: Server, plays: Rehearsal, playbook: str) -> None:
    assert plays.play(playbook, "-e", "nodes=w1") == 0, plays.output
    assert [one["status"]["state"] for one in ask(alertmanager, "silences")] == ["expired"]


def test_a_plan_and_a_refusal_silence_nothing(alertmanager: Server, plays: Rehearsal) -> None:
    assert plays.play("remove_node", "-e", "nodes=w1", "--check") == 0, plays.output
    assert plays.play("remove_node", "-e", "nodes=cp3") != 0
    assert ask(alertmanager, "silences") == []


def test_an_alertmanager_that_is_down_stops_no_work(alertmanager: Server, plays: Rehearsal) -> None:
    alertmanager.stop()
    assert plays.play("remove_node", "-e", "nodes=w1") == 0, plays.output
    assert "node_reset w1" in plays.order()
