# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Today's code acts on the objects that an earlier release has left in a cluster."""

from __future__ import annotations

from dataclasses import asdict

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons import gates, network_record
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.record import read_records
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.version import Version
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import kubelet_approval
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import FIELD_MANAGER
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.lease_extension import read_leases
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.addons import addon_findings
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify import last_drill
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.addons import check_addons
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.access import credentials
from tests.unit.doubles.api import FakeApi
from tests.unit.plugins.module_utils.kube import test_daemon_sets as drains
from tests.unit.plugins.module_utils.kube import test_kubelet_approval as approvals
from tests.unit.released.samples import load


def test_the_gate_of_a_recorded_addon_holds_a_drain_back() -> None:
    api = FakeApi(load("b1871e9f/addon_records").objects)
    addons = gates.gated(read_records(api), ())
    deployment = {"metadata": {"name": "web"}, "status": {"readyReplicas": None}}
    api.add("/apis/apps/v1/namespaces/web/deployments", deployment)
    (closed,) = gates.closed_gates(api, addons)
    assert (closed.addon, closed.unmet.condition.hint) == ("web", "Wait for web")
    deployment["status"] = {"readyReplicas": 1}
    assert gates.closed_gates(api, addons) == []


def test_a_recorded_addon_refuses_a_version_that_it_does_not_support() -> None:
    (record,) = read_records(FakeApi(load("b1871e9f/addon_records").objects)).values()
    assert [str(reference) for reference in record.objects] == ["Namespace web", "Deployment web/web"]
    (finding,) = addon_findings([asdict(record)], Version(1, 38, 0), ["1.37.3"], allowed=False)
    assert finding.level == "fatal"
    assert finding.found.startswith("web 1.2.3 supports Kubernetes up to 1.37")


def test_the_removal_of_a_pod_network_follows_its_record() -> None:
    api = FakeApi(load("b1871e9f/addon_records").objects)
    api.on("GET /api/v1", {"resources": [{"kind": "ConfigMap", "name": "configmaps", "namespaced": True}]})
    ours = [{"manager": FIELD_MANAGER, "operation": "Apply", "fieldsV1": {"f:data": {}}}]
    for name in ("hubble", "unrecorded"):
        metadata = {"name": name, "namespace": "kube-system", "uid": name, "managedFields": ours}
        api.add(network_record.RECORDS, {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata})
    network_record.remove_recorded(api, "cilium", [], 0)
    assert {path.rpartition("/")[2] for path in api.objects} == {"quorum-addon-web", "unrecorded"}


def test_an_addon_without_a_record_is_reported_with_the_command_that_removes_it() -> None:
    (row,) = check_addons({}, list(load("bb5b03f8/labeled_addon").objects.values()), lambda _path: "")
    assert (row.subject, row.status) == ("web", "warn")
    assert "kubectl delete poddisruptionbudget,deployment" in row.next_step


def test_the_last_drill_is_reported_and_kept_in_the_history() -> None:
    history = last_drill.parse_history(load("bb5b03f8/drill_report").objects[last_drill.CONFIG_MAP])
    (row,) = last_drill.check_last_drill(history, history[0]["at"] + 3 * last_drill.DAY)
    assert (row.status, row.found) == ("warn", "control_plane on cp2 3 days ago: slower, clients waited 3.6 s")
    assert last_drill.parse_history(last_drill.history_object(history, history[0])) == history * 2


def test_a_users_credential_is_listed_and_revoked() -> None:
    api = FakeApi(load("b1871e9f/user_credential").objects)
    (credential,) = credentials.read_credentials(api)
    assert (credential.user, credential.role, credential.scope) == ("alice", "view", "namespace shop")
    credentials.delete(api, [credential])
    assert list(api.objects) == [f"/api/v1/namespaces/{credentials.HOME}"]


def test_a_drained_node_returns_only_once_its_recorded_pods_work() -> None:
    api = FakeApi(load("b23d1f26/drained_node").objects)
    drains.run_pod(api, "kube-proxy", "second", ready=False)
    with pytest.raises(RefusedError, match="kube-system/kube-proxy is not Ready"):
        drains.call(api, "uncordoned")
    assert drains.is_cordoned(api)
    # The container is the recorded one, so there is no wait to see it stay Ready.
    drains.run_pod(api, "kube-proxy", "first")
    started = api.clock.time
    drains.call(api, "uncordoned")
    assert (drains.is_cordoned(api), api.clock.time) == (False, started)


def test_the_time_limit_of_an_extended_lease_does_not_start_again() -> None:
    lease = read_leases(FakeApi(load("3bfb6a78/extended_lease").objects))["w1"]
    assert lease.renewed > lease.heartbeat
    assert (lease.extended_since - lease.heartbeat).total_seconds() == 20


def test_the_timer_approves_only_the_stored_names_of_a_kubelet() -> None:
    cluster = approvals.FakeCluster(config_map=load("a33fa162/kubelet_names").objects[kubelet_approval.CONFIG_MAP])
    cluster.ask("genuine", approvals.GENUINE)
    cluster.ask("foreign", approvals.FOREIGN)
    cluster.timer()
    assert cluster.approved() == {"genuine"}
