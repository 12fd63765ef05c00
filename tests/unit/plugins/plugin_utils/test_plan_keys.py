# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans report damaged and disagreeing keys, and never take them from such a host."""

from dataclasses import replace
from datetime import timedelta
from pathlib import Path
from typing import Any
from unittest.mock import MagicMock

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.host_renewal_plan import (
    RenewalRequest,
    plan_host_renewal,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import Playbook, alternatives_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import CA_ROTATION, PKI
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.key_report import report_keys
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.restore_plan import RestorePlan
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.keys import check_keys
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.restore.plan_action import with_credentials
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.power import reboot_plan, shutdown_plan
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.site.site_plan import needing_sound_keys
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.upgrade import (
    external_etcd_plan,
    node_operation_plan,
)
from tests.unit.fake_renewal_host import NOW, STACKED, FakeRenewalHost
from tests.unit.plugins.module_utils.fake_host import FakeHost
from tests.unit.preflight_world import FOREIGN_CA, PLANES, World, existing

KEY = "/etc/kubernetes/pki/sa.key"
EMPTY: dict[str, Any] = {"damaged": {KEY: "empty"}, "key_marks": {}}
OTHER: dict[str, Any] = {"key_marks": {KEY: ["b"]}}


def with_cp1(facts: dict[str, Any]) -> World:
    world = existing()
    for name in PLANES:
        world.kubernetes(name).update(key_marks={KEY: ["a"]})
    world.kubernetes("cp1").update(facts)
    return world


def findings(world: World, playbook: str) -> list[tuple[str, str, object]]:
    hostvars = {name: {"__kube_preflight_node": {"node": node}} for name, node in world.nodes.items()}
    needed = needing_sound_keys(world.ask().plan, playbook)
    found = check_keys({"groups": {"kube_control_plane": PLANES}, "hostvars": hostvars}, needed)
    return [(finding.host, finding.level, alternatives_of(finding.next_step)[0][0]) for finding in found]


@pytest.mark.parametrize("facts", [EMPTY, OTHER, {"key_marks": {KEY: []}}, EMPTY | {"damaged": {KEY: "missing"}}])
def test_site_is_refused_and_a_join_uses_another_source(facts: dict[str, Any]) -> None:
    world, repair = with_cp1(facts), Playbook("repair_node", nodes="cp1", repair_files=KEY, repair_source="cp2")
    world.add("cp4", "control_plane", "10.0.0.24")
    assert world.ask().plan.seed == "cp2"
    assert findings(world, "site") == [("cp1", "fatal", repair)]
    assert findings(world, "add_nodes") == [("cp1", "warning", repair)]


def test_no_control_plane_joins_without_a_majority() -> None:
    world = with_cp1(OTHER)
    world.add("cp3", "control_plane", "10.0.0.33")
    assert "fatal" in [level for _host, level, _step in findings(world, "replace_node")]


@pytest.mark.parametrize(
    "facts", [{}, EMPTY | {"marker": {"action": "join"}}, OTHER | {"kubelet_conf": {"ca_pem": FOREIGN_CA}}]
)
def test_no_key_is_offered_to_a_sound_joining_or_foreign_machine(facts: dict[str, Any]) -> None:
    assert findings(with_cp1(facts), "site") == []


def test_one_wrong_ca_makes_no_node_foreign() -> None:
    world, path = with_cp1({"ca_pem": FOREIGN_CA}), "/etc/kubernetes/pki/ca.crt"
    for name in PLANES:
        world.kubernetes(name)["key_marks"][path] = [world.kubernetes(name)["ca_pem"]]
    (finding,) = world.ask().fatal
    assert finding.next_step.endswith(f"-e nodes=cp1 -e repair_files={path} -e repair_source=cp2")


def test_the_renewal_timer_restarts_nothing_over_a_damaged_key() -> None:
    facts = replace(FakeRenewalHost().facts(), damaged_keys=(KEY,))
    (refusal,) = plan_host_renewal(facts, RenewalRequest(NOW, timedelta(), renew_all=True), STACKED).refusals
    assert KEY in refusal


@pytest.mark.parametrize(("keys", "is_refused"), [(EMPTY, True), (OTHER, False)])
def test_a_restore_reports_both_but_refuses_only_damage(keys: dict[str, Any], is_refused: bool) -> None:
    hostvars = {name: {"data": {"shared_keys": {"key_marks": {KEY: ["a"]}}}} for name in PLANES}
    hostvars["cp1"]["data"]["shared_keys"] = keys
    plan = with_credentials(RestorePlan(report=(), confirmed=True), {}, PLANES, {"data_register": "data"}, hostvars)
    (line,) = plan.refusals if is_refused else plan.report
    assert "repair_source=cp2" in line
    assert plan.confirmed != is_refused


def test_damage_does_not_keep_a_rotation_from_resuming(tmp_path: Path) -> None:
    host = FakeHost(tmp_path)
    host.write(KEY, "")
    assert report_keys(host) == {"shared_keys": EMPTY}
    host.write(CA_ROTATION, "{}")
    assert report_keys(host) == {"shared_keys": {}}


@pytest.mark.parametrize(
    ("prefix", "source", "damaged"), [("", PKI, {KEY: "missing"}), ("# ", PKI, {}), ("", "/srv/pki", {})]
)
def test_a_deleted_key_counts_if_a_pod_needs_it(
    tmp_path: Path, prefix: str, source: str, damaged: dict[str, str]
) -> None:
    host = FakeHost(tmp_path)
    manifest = f"""spec:
  volumes: [{{name: certs, hostPath: {{path: {source}}}}}]
  containers:
  - volumeMounts: [{{name: certs, mountPath: {PKI}}}]
    command:
    - kube-apiserver
    {prefix}- --service-account-signing-key-file={KEY}
"""
    host.write("/etc/kubernetes/manifests/kube-apiserver.yaml", manifest)
    assert report_keys(host)["shared_keys"]["damaged"] == damaged


@pytest.mark.parametrize(
    ("step", "group"),
    [
        (external_etcd_plan, "kube_upgrade_etcd"),
        (node_operation_plan, "kube_upgrade_control_plane"),
        (reboot_plan, "kube_reboot_queued"),
        (shutdown_plan, "kube_shutdown"),
    ],
)
@pytest.mark.parametrize(("restarted", "level"), [("cp1", "fatal"), ("cp2", "warning")])
def test_only_a_restart_of_the_damaged_host_is_refused(step: Any, group: str, restarted: str, level: str) -> None:
    hostvars = {name: {"__kube_preflight_node": {"node": node}} for name, node in with_cp1(EMPTY).nodes.items()}
    action = MagicMock(**{name: getattr(step.Step, name) for name in dir(step.Step) if name.isupper()})
    plan = OperationPlan([], groups={group: [restarted]})
    result = step.Step.present(action, plan, {"groups": {"kube_control_plane": PLANES}, "hostvars": hostvars})
    assert bool(result.get("failed")) == (level == "fatal")
