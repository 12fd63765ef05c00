# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A second manifest for a static pod is found by its content, and refused only where a run touches the pod."""

from __future__ import annotations

import json
import random
import re
import subprocess
from dataclasses import replace
from datetime import timedelta
from pathlib import Path
from typing import Any
from unittest.mock import MagicMock

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.plan import PASS_OF
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import STATIC_PODS, STATIC_PODS_KEPT
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import second_manifests as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.mounted_files import additional_pods
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.step_action import step_class
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation import step as operation_step
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.recovery import recover_plan, restore_plan
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.site import drift_plan
from tests.unit.fake_renewal_host import FakeRenewalHost
from tests.unit.plugins.action import test_restore_plan as restores
from tests.unit.plugins.module_utils.certificates.test_renewal_timer_run import FakeTimerHost

PLAYBOOKS = Path(__file__).parents[5] / "playbooks"
POD = {
    "apiVersion": "v1",
    "kind": "Pod",
    "metadata": {
        "annotations": {"note": "it's a note:\nkind: Other\nmetadata:\n  name: wrong\n", "url": "https://[::1]:2379"},
        "labels": {"name": "label"},
        "name": "etcd",
        "namespace": "kube-system",
        "ownerReferences": [{"kind": "Node", "name": "cp1"}],
    },
    "spec": {"containers": [{"command": ["etcd", "--a={b, c}", "--d=#'e"], "name": "container"}]},
}
ETCD = yaml.safe_dump(POD)
OTHER = ETCD.replace("name: etcd", "name: kube-vip")
COPY = {"path": f"{STATIC_PODS}/etcd.yaml.bak", "pod": "kube-system/etcd", "original": f"{STATIC_PODS}/etcd.yaml"}
STYLES = [
    *(
        yaml.safe_dump(POD, default_flow_style=flow, default_style=quote, width=width)
        for flow in (True, False, None)
        for quote in (None, "'", '"', "|", ">")
        for width in (20, 200)
    ),
    yaml.safe_dump(POD, canonical=True),
    json.dumps(POD, separators=(",", ":")),
    json.dumps(POD, indent="\t"),
    "\ufeff" + ETCD.replace("\n", "\r\n"),
    f"%YAML 1.1\n# kind: Other\n---\n{ETCD}---\n{OTHER}",
    "kind: Pod # it's one\nmetadata:\n    name:\n      etcd\n    # name: old\n    namespace: kube-system",
    "kind: Pod\nmetadata:\n  labels: {component: &name etcd}\n  name: *name\n  namespace: kube-system\n",
    "base: &base\n  name: old\n  namespace: kube-system\nkind: Pod\nmetadata:\n  name: etcd\n  <<: *base\n",
]


def host_with(root: Path, files: dict[str, str]) -> Host:
    host = Host(str(root))
    for folder in (STATIC_PODS, STATIC_PODS_KEPT):
        Path(host.real(folder)).mkdir(parents=True)
    for name, text in files.items():
        Path(host.real(STATIC_PODS), name).write_text(text)
    return host


def names(host: Host) -> list[str]:
    return [Path(copy.path).name for copy in subject.read_second_manifests(host)]


def follow_next_steps(host: Host) -> None:
    for copy in subject.read_second_manifests(host):
        command = str(copy.next_step().alternatives[0][0])
        subprocess.run(["sh", "-c", command.replace("/etc/", host.real("/etc/"))], check=True)


def test_the_pod_is_identified_in_every_style() -> None:
    assert [text for text in STYLES if subject.pod_of(text) != "kube-system/etcd"] == []


@pytest.mark.parametrize(
    ("text", "pod"),
    [
        (ETCD.replace("  namespace: kube-system\n", ""), "default/etcd"),
        (ETCD.replace("kind: Pod", "kind: PodTemplate"), ""),
        (ETCD.replace("  name: etcd\n", ""), ""),
        ("".join(f"# {line}\n" for line in ETCD.splitlines()), ""),
        ("", ""),
    ],
)
def test_other_documents_are_not_that_pod(text: str, pod: str) -> None:
    assert subject.pod_of(text) == pod


def test_damaged_text_raises_nothing() -> None:
    generator = random.Random(1)
    for text in STYLES:
        damaged = list(text)
        for _edit in range(20):
            damaged[generator.randrange(len(damaged))] = generator.choice("{}[],:&*!|>'\"#-?\n\t\0\x85 ")
            assert isinstance(subject.pod_of("".join(damaged)), str)


def test_a_copy_is_whatever_the_kubelet_reads(tmp_path: Path) -> None:
    copies = ["#etcd.yaml#", "a b", "etcd-new.yaml", "etcd.yaml.bak", "kube-scheduler.yaml"]
    harmless = {".etcd.yaml.swp": ETCD, "etcd-backup.yaml": OTHER, "etcd.yaml.txt": "notes"}
    host = host_with(tmp_path, {"etcd.yaml": ETCD, **dict.fromkeys(copies, ETCD), **harmless})
    folder = Path(host.real(STATIC_PODS))
    (folder / "old").mkdir()
    (folder / "old/etcd.yaml").write_text(ETCD)
    (folder / "link").symlink_to(folder / "old/etcd.yaml")
    (folder / "nowhere").symlink_to("missing")
    (folder / "wide").write_text(ETCD, encoding="utf-16")
    assert names(host) == [*copies, "link", "wide"]
    assert additional_pods(host) == [f"{STATIC_PODS}/etcd-backup.yaml"]
    follow_next_steps(host)
    assert (names(host), (folder / "etcd.yaml").read_text()) == ([], ETCD)


@pytest.mark.parametrize("original", ["missing", "empty", "link"])
def test_the_next_step_keeps_the_only_manifest_of_a_pod(tmp_path: Path, original: str) -> None:
    host = host_with(tmp_path, {"etcd.old": f"{ETCD}# old\n", "etcd.yml": ETCD})
    path = Path(host.real(STATIC_PODS), "etcd.yaml")
    if original == "empty":
        path.touch()
    if original == "link":
        path.symlink_to("etcd.yml")
    follow_next_steps(host)
    assert (host.names(STATIC_PODS), path.read_text()) == (["etcd.yaml"], ETCD)


def test_the_next_step_does_not_start_a_pod_that_was_stopped(tmp_path: Path) -> None:
    host = host_with(tmp_path, {"etcd.yaml.bak": ETCD})
    Path(host.real(STATIC_PODS_KEPT), "etcd.yaml").write_text(ETCD)
    follow_next_steps(host)
    assert host.names(STATIC_PODS) == []


def test_a_copy_of_an_additional_pod_is_a_warning(tmp_path: Path) -> None:
    host = host_with(tmp_path, {"kube-vip.yaml": OTHER, "vip.bak": OTHER})
    (copy,) = subject.parse_second_manifests(subject.report_second_manifests(host))
    assert (copy.finding("cp1").level, subject.refusals([copy])) == ("warning", [])
    assert additional_pods(host) == [f"{STATIC_PODS}/kube-vip.yaml"]


def facts_with_copy(*hosts: str) -> dict[str, Any]:
    node = {"__kube_preflight_node": {"node": {"kubernetes": {subject.KEY: [COPY]}}}}
    return {"hostvars": {name: node if name in hosts else {} for name in ("cp1", "cp2")}}


@pytest.mark.parametrize("name", ["node_operation", "reboot", "power", "encryption", "endpoint", "move"])
def test_a_plan_is_refused_only_for_the_hosts_that_it_touches(monkeypatch: pytest.MonkeyPatch, name: str) -> None:
    monkeypatch.setattr(operation_step, "show_plan", MagicMock())
    step = step_class(f"{name}_plan")
    action = MagicMock(STATIC_POD_GROUPS=step.STATIC_POD_GROUPS, _task=MagicMock(check_mode=False, action="step"))
    playbooks = "".join(path.read_text() for path in (*PLAYBOOKS.glob("*.yml"), *PLAYBOOKS.glob("phases/*.yml")))
    assert step.STATIC_POD_GROUPS
    for group in step.STATIC_POD_GROUPS:
        assert re.search(rf"\b{group}\b", playbooks)
        plan = OperationPlan(groups={group: ["cp1"], "kube_other": ["cp1", "cp2"]})
        refused = step.present(action, plan, facts_with_copy("cp1"))
        assert (refused["failed"], refused["members"]) == (True, [])
        assert "failed" not in step.present(action, plan, facts_with_copy("cp2"))


def test_every_pass_of_a_ca_rotation_is_checked() -> None:
    groups = step_class("ca_rotation_plan").STATIC_POD_GROUPS
    assert set(groups) == {f"kube_rotate_{name}_control_plane" for name in PASS_OF.values()}


def test_other_etcd_endpoints_are_refused() -> None:
    action = MagicMock()
    action.messages.screen.columns = 120
    options = {"operation": "etcd_servers", "nodes": ["cp1"], "control_planes": ["cp1", "cp2"]}
    assert drift_plan.Step.plan(action, options, facts_with_copy("cp1"))["failed"]


@pytest.mark.parametrize("step", [restore_plan.Step, recover_plan.Step])
def test_a_restore_is_refused_before_it_stops_anything(step: Any) -> None:
    options = restores.GIVEN | dict.fromkeys(("snapshot_host", "cluster", "acknowledge", "min_revision"), "")
    options |= {"snapshot": restores.PATH, "survivor": "cp1", "lost": ("cp3",), "copy_path": "/copy"}
    options |= {"workers": [], "ignore_keys": []}
    hostvars = {**restores.HOSTVARS, "cp1": restores.seen(snapshot=restores.SNAPSHOT), "cp2": restores.seen()}
    hostvars["cp2"]["__recover_data"][subject.KEY] = [COPY]
    for name in ("cp1", "cp2"):
        hostvars[name]["__recover_etcd"] = {"failed": True}
        hostvars[name]["__recover_data"]["etcd"] = {**restores.DATA, "data": False, "runs": False}
    plan, text = step.plan(MagicMock(), options, hostvars, check_mode=False)
    assert f"cp2: {COPY['path']} is a second manifest" in text
    assert plan["refusals"]


@pytest.mark.parametrize(("days", "result"), [(10, "failed"), (200, "nothing")])
def test_the_timer_refuses_only_a_restart(monkeypatch: pytest.MonkeyPatch, days: int, result: str) -> None:
    host = FakeTimerHost(FakeRenewalHost(left=timedelta(days=days)))
    facts = replace(host.facts(), second_manifests=subject.parse_second_manifests({subject.KEY: [COPY]}))
    monkeypatch.setattr(host, "facts", lambda: facts)
    report = host.run()
    assert (report.result, host.done) == (result, [])
    assert ("etcd.yaml.bak" in report.reason) == (result == "failed")
