"""Changes to system objects are found by their field managers, and the printed command undoes only the cause."""

from __future__ import annotations

import copy
import json
import shlex
import subprocess
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.compare import policy_deviations
from ansible_collections.quorum.kubeadm.plugins.module_utils.compare.deviation import Deviation
from ansible_collections.quorum.kubeadm.plugins.module_utils.compare.object_deviations import (
    ObjectComparison,
    is_other_release,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.compare.object_reader import ObjectReader
from tests.unit.compared_cluster import NUMBERS, Cluster, failure
from tests.unit.doubles.api import FakeApi

Object = dict[str, Any]
NOW = datetime(2026, 1, 31, 12, tzinfo=UTC)
COREFILE = (
    ".:53 {\n    errors\n    kubernetes cluster.local {\n       ttl 30\n    }\n    cache 30\n    loadbalance\n}\n"
)
METADATA = {"name": "coredns", "namespace": "kube-system"}
CONFIG_MAP = {"kind": "ConfigMap", "metadata": METADATA, "data": {"Corefile": COREFILE}}
POD = {"hostNetwork": True, "containers": [{"name": "coredns", "image": "coredns:1"}]}
DEPLOYMENT: Object = {"kind": "Deployment", "metadata": METADATA, "spec": {"template": {"spec": POD}}}


def written(obj: Object, fields: Object, manager: str = "kubectl-edit") -> Object:
    live = copy.deepcopy(obj)
    live["metadata"]["managedFields"] = [{"manager": manager, "time": "2026-01-31T11:55:00Z", "fieldsV1": fields}]
    return live


def compare(live: Object | None, wanted: Object) -> list[Deviation]:
    return list(ObjectComparison("coredns", [DEPLOYMENT], NOW).compare(live, wanted))


def with_corefile(text: str, manager: str = "kubectl-edit") -> Object:
    return written({**CONFIG_MAP, "data": {"Corefile": text}}, {"f:data": {"f:Corefile": {}}}, manager)


def after_step(live: Object, step: str) -> str:
    words = shlex.split(step)
    printed = json.dumps(live, indent=4).replace("&", "\\u0026")
    edited = subprocess.run(
        ["sed", words[words.index("sed") + 1]], input=printed, text=True, capture_output=True, check=True
    )
    return str(json.loads(edited.stdout)["data"]["Corefile"])


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("loadbalance", "loadbalanse"),
        ("    }\n", ""),
        ("    errors\n", ""),
        ("errors", 'rewrite "[a-z]*\\.$" & #1 it\'s'),
    ],
)
def test_the_printed_command_restores_a_text(old: str, new: str) -> None:
    live = with_corefile(COREFILE.replace(old, new))
    (deviation,) = compare(live, CONFIG_MAP)
    assert after_step(live, deviation.undo) == COREFILE
    assert deviation.undo.endswith("kubectl -n kube-system rollout restart deployment coredns")
    assert (deviation.age, deviation.found.endswith("(by kubectl-edit)")) == (300, True)


def test_one_cause_is_one_row_and_the_users_other_edits_stay(tmp_path: Path) -> None:
    custom = COREFILE.replace("errors", "errors\n    whoami")
    live, cluster = with_corefile(custom.replace("loadbalance", "loadbalanse")), Cluster.create(tmp_path)
    cluster.objects = ObjectReader(
        FakeApi(), compare(live, CONFIG_MAP), errors={"coredns": ["'loadbalanse'?"]}
    ).result()
    first, *others = cluster.explain(*(failure("dns", name) for name in NUMBERS))
    assert after_step(live, first["next_step"]) == custom
    assert all(row["blocked_by"] == "dns (cp1)" for row in others)


def test_defaults_and_the_inventorys_settings_are_no_difference() -> None:
    assert not compare(with_corefile(f"{COREFILE}corp:53 {{\n}}\n", "quorum.kubeadm"), CONFIG_MAP)
    live = written(DEPLOYMENT, {"f:spec": {"f:replicas": {}}})
    live["spec"] |= {"replicas": 5, "revisionHistoryLimit": 10}
    assert not compare(live, DEPLOYMENT)
    live["spec"]["template"]["spec"]["containers"][0]["image"] = "coredns:2"
    assert is_other_release(live, DEPLOYMENT, NOW)


def test_added_and_removed_fields_get_a_patch() -> None:
    live = written(DEPLOYMENT, {"f:spec": {"f:template": {"f:spec": {"f:nodeSelector": {}}}}})
    live["spec"]["template"]["spec"] = {"containers": POD["containers"], "nodeSelector": {"disk": "none"}}
    removed, added = compare(live, DEPLOYMENT)
    assert removed.is_harmful
    assert '{"op":"add","path":"/spec/template/spec/hostNetwork","value":true}' in removed.undo
    assert '{"op":"remove","path":"/spec/template/spec/nodeSelector"}' in added.undo
    assert "kubectl create -f -" in compare(None, CONFIG_MAP)[0].undo


def test_no_secret_is_shown_or_put_into_a_command() -> None:
    live = written(DEPLOYMENT, {"f:spec": {}})
    live["spec"]["template"]["spec"]["containers"][0]["env"] = [{"name": "LICENSE", "value": "hunter2"}]
    corefile = with_corefile(COREFILE.replace("errors", "etcd {\n credentials bob hunter2\n }"))
    deviations = compare(live, DEPLOYMENT) + compare(corefile, CONFIG_MAP)
    assert len(deviations) == 2
    assert "hunter2" not in str([deviation.as_dict() for deviation in deviations])


def test_a_policy_is_blamed_only_if_an_error_names_it(tmp_path: Path) -> None:
    quota = written({"kind": "ResourceQuota", "metadata": {**METADATA, "name": "default"}}, {"f:spec": {}})
    cluster = Cluster.create(tmp_path)
    cluster.objects = ObjectReader(FakeApi(), list(policy_deviations.added_policy(quota, NOW))).result()
    assert "Likely cause" not in cluster.explain(failure("coredns", "CoreDNS", "no default route"))[0]["found"]
    assert "ResourceQuota" in cluster.explain(failure("coredns", "CoreDNS", "exceeded quota: default,"))[0]["found"]


def test_an_addons_evidence_includes_the_previous_run_of_its_init_container() -> None:
    status = {"initContainerStatuses": [{"name": "setup", "restartCount": 2, "state": {"running": {}}}]}
    pod = {"metadata": {"name": "a", "namespace": "web"}, "spec": {"nodeName": "w1", **POD}, "status": status}
    node = {"metadata": {"name": "w1"}, "status": {"conditions": [{"type": "Ready", "status": "True"}]}}
    api = FakeApi().add("/api/v1/namespaces/web/pods", pod).add("/api/v1/nodes", node).read_only()
    api.on("GET */log*", {"run": "the previous"}, {"run": "the current"})
    reader = ObjectReader(api)
    reader.read_failing_pod("web")
    assert "the previous" in str(reader.errors["web"])
    queries = [request.query for request in api.sent("GET */log*")]
    assert [(query["container"], query.get("previous")) for query in queries] == [("setup", "true"), ("setup", None)]


def test_only_a_persons_webhook_may_be_deleted_and_it_can_be_restored() -> None:
    def steps(*managers: str) -> list[str]:
        history = [{"manager": manager, "fieldsV1": {"f:webhooks": {}}} for manager in managers]
        hook = {"kind": "ValidatingWebhookConfiguration", "metadata": {"name": "a", "managedFields": history}}
        return [deviation.undo for deviation in policy_deviations.added_policy(hook, NOW)]

    assert steps("quorum.kubeadm", "controller") == []
    assert "kubectl" not in steps("kyverno", "kubectl-edit")[0]
    assert all(f"kubectl {verb} " in steps("kubectl-create")[0] for verb in ("get", "delete", "create"))
