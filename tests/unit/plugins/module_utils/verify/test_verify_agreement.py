"""The control planes must share their keys, and a repair must not spread or lose one."""

from __future__ import annotations

import os
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.kubelet_settings import merge
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import Playbook, alternatives_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.report_rows import Row
from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption.config import new_configuration
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.damaged_files import ENCRYPTION_KEYS
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.shared_keys import read_key_marks
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.order import RollOptions
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.snapshot import ClusterSnapshot, Machine
from ansible_collections.quorum.kubeadm.plugins.module_utils.repair.file_plan import FileRequest, plan_files
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.agreement import check_agreement, check_token_keys
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.host_health import parse_health
from tests.unit.doubles.processes import write
from tests.unit.plugins.module_utils.verify.test_verify_hosts import HEALTHY, health

KEY, PLANES = "/etc/kubernetes/pki/sa.key", ("cp1", "cp2", "cp3")


def reports(path: str, *marks: str) -> dict[str, Any]:
    """Each letter is one key."""
    return {name: merge(HEALTHY, health(key_marks={path: list(own)})) for name, own in zip(PLANES, marks, strict=False)}


def rows(nodes: dict[str, Any]) -> list[Row]:
    return check_agreement([parse_health(name, node) for name, node in nodes.items()], PLANES, PLANES)


def test_the_odd_one_out_gets_the_key_of_the_majority_and_a_restart() -> None:
    assert [row.status for row in rows(reports(KEY, "a", "a", "a"))] == ["ok"]
    (row,) = rows(reports(KEY, "b", "a", "a"))
    assert (row.subject, row.status) == ("cp1", "fail")
    assert alternatives_of(row.next_step)[0] == (
        Playbook("repair_node", nodes="cp1", repair_files=KEY, repair_source="cp2"),
        Playbook("rolling_restart", nodes="cp1", restart_pods="kube-apiserver,kube-controller-manager"),
    )
    assert all("No majority" in row.next_step for row in rows(reports(KEY, "a", "b")))


@pytest.mark.parametrize(
    ("marks", "status", "step"),
    [
        (("ab", "ab", "a"), "warn", "rotate_encryption_key"),
        (("ba", "ab", "ab"), "warn", "rotate_encryption_key"),
        (("ba", "ba", "a"), "fail", "repair_source=cp1"),
        (("a", "a", "b"), "fail", "Do not overwrite it"),
    ],
)
def test_encryption_keys(marks: tuple[str, ...], status: str, step: str) -> None:
    (row,) = rows(reports(ENCRYPTION_KEYS, *marks))
    assert row.status == status
    assert step in row.next_step


def test_a_reissued_ca_is_not_overwritten() -> None:
    (row,) = rows(reports("/etc/kubernetes/pki/ca.crt", "a", "a", "b"))
    assert alternatives_of(row.next_step) == ((Playbook("certificates"),),)


def test_versions_and_loaded_keys() -> None:
    nodes = reports(KEY, "a", "a", "a")
    nodes["cp2"] = merge(nodes["cp2"], {"kubernetes": {"manifests": {"kube-scheduler": "scheduler:v1.35.1"}}})
    assert [(row.subject, "1.35.1 on cp2" in row.found) for row in rows(nodes)] == [("cp2", True)]
    assert [row.subject for row in check_token_keys(dict(zip(PLANES, map(frozenset, "aab"), strict=True)))] == ["cp3"]
    assert not list(check_token_keys({"cp1": frozenset("a"), "cp2": frozenset("ab")}))


def test_fingerprints_ignore_the_format_and_reveal_no_key(tmp_path: Path) -> None:
    host, config = Host(str(tmp_path)), new_configuration(os.urandom)
    secret = config.partition('"secret": "')[2].partition('"')[0]
    write(host, ENCRYPTION_KEYS, config)
    marks = read_key_marks(host)
    write(host, ENCRYPTION_KEYS, f"# name: old\r\nkeys:\r\n- secret: {secret}\r\n  name: 'key1'\r\n")
    assert read_key_marks(host) == marks
    assert [len(mark) for mark in marks[ENCRYPTION_KEYS]] == [16]


@pytest.mark.parametrize(
    ("path", "node", "source", "refusal"),
    [
        (KEY, "cp3", "cp1", ""),
        (KEY, "cp1", "cp3", "differs from cp1, cp2"),
        (KEY, "w1", "cp1", "does not use"),
        (KEY, "cp3", "cp9", "not another machine"),
        (KEY, "cp3", "", "cannot be written"),
        (KEY, "", "cp1", "needs the machines"),
        (ENCRYPTION_KEYS, "cp3", "cp1", "has a key that cp1 lacks"),
        ("/etc/kubernetes/kubelet.conf", "cp3", "cp1", "cannot be copied"),
        ("/etc/cni/net.d/10-calico.conflist", "w1", "cp1", "contains the node's name"),
        ("/etc/keepalived/..", "cp3", "", "not a configuration file"),
    ],
)
def test_the_plan_of_a_file_repair(path: str, node: str, source: str, refusal: str) -> None:
    machines = (*(Machine(name, ("control_plane", "etcd")) for name in PLANES), Machine("w1", ("worker",)))
    snapshot = ClusterSnapshot(machines, datetime.now(UTC), etcd_hosts=PLANES)
    options = RollOptions(nodes=(node,) if node else None)
    plan = plan_files(snapshot, options, FileRequest([path], source), reports(path, "a", "a", "b"))
    assert [refusal in finding.found for finding in plan.findings] == ([True] if refusal else [])


@pytest.mark.parametrize(
    ("host", "facts", "is_refused"),
    [
        ("cp1", {"damaged": {KEY: "filled with NUL bytes"}}, True),
        ("cp3", {"unfinished": {"ca-rotation": "trust"}}, True),
        ("cp3", {"unfinished": {"reboot": "started", "shutdown": "shutdown", "old-endpoint": "switched"}}, False),
    ],
)
def test_what_refuses_a_copy(host: str, facts: dict[str, Any], is_refused: bool) -> None:
    snapshot = ClusterSnapshot(tuple(Machine(name, ("control_plane",)) for name in PLANES), datetime.now(UTC))
    nodes = reports(KEY, "a", "a", "b")
    nodes[host] = merge(nodes[host], {"kubernetes": facts})
    assert plan_files(snapshot, RollOptions(nodes=("cp3",)), FileRequest([KEY], "cp1"), nodes).is_refused == is_refused
