# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""verify reports a second manifest, and a static pod that does not run its manifest."""

from __future__ import annotations

import time
from pathlib import Path
from typing import Any
from unittest.mock import MagicMock

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.kubelet_settings import merge
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import health_probes
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.outdated_pods import SETTLE_SECONDS
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.second_manifests import report_second_manifests
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.https import Response
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.node import read_node
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.causes import advisory, causes_first
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.checks import HostResults
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.hosts import diagnose_hosts
from tests.unit.doubles.api import FakeApi
from tests.unit.doubles.processes import run_container, run_namesakes, write
from tests.unit.plugins.module_utils.verify import test_verify_cluster as cluster
from tests.unit.plugins.module_utils.verify.test_verify_clients import Connections
from tests.unit.plugins.module_utils.verify.test_verify_hosts import HEALTHY, QuietHost, problems

API = "kube-apiserver"
PATH, IMAGE = f"/etc/kubernetes/manifests/{API}.yaml", f"registry.k8s.io/{API}:v1.37.3"
ARGV = [API, "--event-ttl=2h"]
MANIFEST = yaml.safe_dump({
    "kind": "Pod",
    "metadata": {"name": API, "namespace": "kube-system"},
    "spec": {"containers": [{"name": API, "image": IMAGE, "command": ARGV}]},
})  # fmt: skip


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    monkeypatch.setattr(health_probes, "probe", lambda *_args: (200, ""))
    host = QuietHost(str(tmp_path))
    write(host, PATH, MANIFEST)
    run_namesakes(host, API)
    return host


def facts_after(host: Host, seconds: float) -> dict[str, Any]:
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(health_probes, "time", MagicMock(time=lambda: time.time() + seconds))
        outdated = health_probes.read_health(host, HEALTHY)["outdated_pods"]
    return {"health": {"outdated_pods": outdated}, "kubernetes": report_second_manifests(host)}


@pytest.mark.parametrize(
    ("argv", "image", "words"),
    [([API, "--event-ttl=1h"], IMAGE, "--event-ttl"), (ARGV, IMAGE.replace("37", "36"), "v1.36.3 instead of")],
)
def test_an_outdated_pod_fails_once_the_kubelet_has_had_time(
    host: Host, argv: list[str], image: str, words: str
) -> None:
    run_container(host, 50, API, argv, image=image)
    assert problems(facts_after(host, 30)) == []
    ((check, status, text),) = problems(facts_after(host, SETTLE_SECONDS + 1))
    assert (check, status) == ("running pods", "fail")
    assert words in text
    assert f"-e nodes=cp1 -e restart_pods={API}" in text


def test_a_current_or_stopped_pod_is_not_outdated(host: Host) -> None:
    assert problems(facts_after(host, 600)) == []
    run_container(host, 50, API, ARGV, image=IMAGE)
    assert problems(facts_after(host, 600)) == []


def test_a_second_manifest_is_the_cause_and_fails_no_other_playbook(host: Host) -> None:
    write(host, f"{PATH}.bak", MANIFEST)
    run_container(host, 50, API, [API], image=IMAGE)
    rows = diagnose_hosts(HostResults({"cp1": merge(HEALTHY, facts_after(host, 600))}), ["cp1"], ["cp1"])
    failures = [row for row in causes_first([row.result() for row in rows]) if row["status"] == "fail"]
    assert [(row["check"], row.get("blocked_by")) for row in failures] == [
        ("manifests", None),
        ("running pods", "manifests (cp1)"),
    ]
    closing = causes_first([row.result() for row in advisory(rows)])
    assert {row["status"] for row in closing} == {"warn"}


def test_a_renamed_manifest_is_not_reported_as_missing(host: Host) -> None:
    Path(host.real(PATH)).rename(host.real(f"{PATH}.new"))
    node = merge(HEALTHY, facts_after(host, 600))
    node["kubernetes"]["manifests"] = {name: "image" for name in HEALTHY["kubernetes"]["manifests"] if name != API}
    (row,) = (row for row in diagnose_hosts(HostResults({"cp1": node}), ["cp1"], ["cp1"]) if row.status != "ok")
    assert f"mv {PATH}.new {PATH}" in row.next_step


@pytest.mark.parametrize(
    ("version", "target"),
    [("v1.36.3", ""), ("v1.36.3+custom", ""), ("", ""), ("v1.35.9", "1.36.3"), ("v1.37.0", "1.37.0")],
)
def test_each_api_server_is_asked_for_its_version(version: str, target: str) -> None:
    transport = FakeApi().on("*", Response(200, "OK", f'{{"gitVersion": "{version}"}}'.encode()))
    checks, _asked = cluster.checks(FakeApi())
    checks.read_version, checks.nodes = Connections(transport).read_version, tuple(map(read_node, cluster.NODES))
    rows = [row for row in checks._apis() if row.status != "ok"]
    assert [(row.check, row.subject) for row in rows] == [("api version", name) for name in ("cp1", "cp2") if target]
    assert all(row.next_step.endswith(f"kube_version={target}") for row in rows)
    assert {request.endpoint for request in transport.requests} == {
        "https://192.0.2.11:6443",
        "https://[2001:db8::12]:6443",
    }
