# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which series the monitors keep, and which custom rules and metrics they accept."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import FATAL, WARNING, Finding
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.file_specs import parse_spec
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.files import Files
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Result
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.jobs import (
    API,
    API_LATENCY,
    JOBS,
    POD_STARTUP,
    keep_rule,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.monitoring.rule_files import host_files
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.monitoring.rules import RULES_FILE
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.later_stages import (
    StageContext,
    check_stages,
    left_by_plan,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.common.stage_check import rule_files
from tests.monitoring.rules import CUSTOM_RULES
from tests.unit.plugins.module_utils.fake_host import FakeHost

PODS = {"resource": "pods", "verb": "GET", "le": "1"}
KEPT = {"kube-scheduler": ["scheduler_pending_*"]}
READ = {"__kube_preflight_node": {"node": {"os": {"family": "Debian"}}}}


def is_kept(job_name: str, metric: str, labels: dict[str, str], *extra: str) -> bool:
    rule = keep_rule(next(job for job in JOBS if job.name == job_name), extra)
    series = {"__name__": metric, **labels}
    return bool(re.fullmatch(rule["regex"], ";".join(series.get(label, "") for label in rule["source_labels"])))


@pytest.mark.parametrize("labels", [{}, {"le": "1.0"}, {"le": "+Inf"}, {"group": "apps", "subresource": "status"}])
def test_the_latency_of_core_resources_is_kept(labels: dict[str, str]) -> None:
    assert is_kept(API, API_LATENCY, PODS | labels)


@pytest.mark.parametrize(
    "labels",
    [
        {"group": "apps.example.com"},
        {"group": "gateway.networking.k8s.io"},
        {"verb": "WATCH"},
        {"le": "15"},
        {"subresource": "log"},
    ],
)
def test_other_latencies_are_kept_only_on_request(labels: dict[str, str]) -> None:
    assert not is_kept(API, API_LATENCY, PODS | labels)
    assert is_kept(API, API_LATENCY, PODS | labels, "apiserver_request_dur*")
    assert is_kept(API, "apiserver_request_total", PODS | labels)


def test_a_node_adds_eight_series_for_pod_startup() -> None:
    assert sum(is_kept("kube-kubelet", POD_STARTUP, {"le": str(bound)}) for bound in (*range(3601), "+Inf")) == 8


def findings(*paths: object, metrics: Any = KEPT, server: bool = True) -> list[Finding]:
    variables = {
        "kube_monitor_rule_files": list(map(str, paths)),
        "kube_monitor_extra_metrics": metrics,
        "kube_monitor_server": server,
    }
    return check_stages({"monitoring": ["lb1"]}, StageContext({"lb1": variables}, {"kube_monitor": ["lb1"]}))


@pytest.fixture
def file(tmp_path: Path) -> Path:
    path = tmp_path / "team [a].yaml"
    path.write_text(CUSTOM_RULES)
    return path


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_a_rule_file_keeps_its_text(file: Path, encoding: str) -> None:
    file.write_bytes(CUSTOM_RULES.replace("\n", "\r\n").encode(encoding))
    assert findings(file) == []
    assert host_files([str(file)], validate=False) == [
        {"path": "/etc/quorum-kubeadm/monitoring/rules.d/team__a_.yml", "content": CUSTOM_RULES}
    ]


def test_a_rule_that_promtool_rejects_names_the_users_file(file: Path, tmp_path: Path) -> None:
    (options,) = host_files([str(file)], validate=True)
    spec = parse_spec({**options, "mode": "0644", "owner": "0", "group": "0"}, options["content"].encode())
    host = FakeHost(tmp_path / "monitor", {"promtool": Result(1, "", "could not parse expression")})
    host.write(spec.path, "groups: []\n")
    writer = Files(host)
    with pytest.raises(CommandError, match="could not parse expression") as failure:
        writer.validate(writer.plan([], [spec], []))
    assert failure.value.next_step == f"Correct {file} on the Ansible host"


def test_the_built_in_rules_pass_the_checks() -> None:
    assert findings(RULES_FILE, metrics={}) == []


@pytest.mark.parametrize(
    ("old", "new", "says"),
    [
        (CUSTOM_RULES, "", "must be groups"),
        ("groups:", "groups: []\n---\ngroups:", "several documents"),
        ("groups:", "kind: PrometheusRule\nspec:\n groups:", "PrometheusRule"),
        ("    rules:", "\trules:", "line 3"),
        ("rules:", "rule:", "group 1 needs"),
        ("alert:", "name:", "either alert or record"),
        ("expr:", "query:", "unknown key query"),
        ("expr:", "for:", "has no expr"),
        ("annotations:", "labels:", "labels is repeated"),
        ("{severity: ticket}", "[ticket]", "not a mapping"),
        ("ticket", "critical", "the severity critical"),
        ("severity", "team", "no severity"),
    ],
)
def test_a_bad_rule_file_is_refused(file: Path, old: str, new: str, says: str) -> None:
    file.write_text(CUSTOM_RULES.replace(old, new))
    (finding,) = findings(file)
    assert finding.level == FATAL
    assert says in finding.found
    assert str(file) in finding.found


def test_a_bad_path_is_refused(file: Path) -> None:
    assert "must be absolute" in findings("rules.yml")[0].found
    assert "Is a directory" in findings(file.parent)[0].found
    assert "the same name" in findings(file, file)[0].found


def test_an_existing_prometheus_has_its_own_severities(file: Path) -> None:
    file.write_text(CUSTOM_RULES.replace("ticket", "critical"))
    assert findings(file, server=False) == []


def test_a_rule_on_a_dropped_metric_gets_a_warning(file: Path) -> None:
    (finding,) = findings(file, metrics={"kube-api": "scheduler_pending_pods"})
    assert (finding.level, finding.next_step) == (WARNING, "Add it to kube-scheduler in kube_monitor_extra_metrics")


@pytest.mark.parametrize(
    ("metrics", "says"),
    [
        ({"etcd": ["a"]}, "kube-etcd, kube-kubelet, kube-haproxy"),
        ({"kube-etcd": ["etcd_.*"]}, "The only wildcard is *"),
        ({"kube-etcd": {"a": 1}}, "not a metric name"),
        ({"kube-etcd": [None]}, "not a metric name"),
        (["etcd_disk_*"], "kube_monitor_extra_metrics is not valid"),
    ],
)
def test_bad_metrics_are_refused(metrics: Any, says: str) -> None:
    (finding,) = findings(metrics=metrics)
    assert finding.level == FATAL
    assert says in finding.found


def test_after_the_plan_only_unread_monitors_are_checked_and_a_dead_one_runs_no_promtool() -> None:
    custom = {"kube_monitor_rule_files": ["/a.yml"]}
    hostvars = {"lb1": {**READ, **custom}, "outside": custom, "dead": custom}
    facts = {"outside": READ["__kube_preflight_node"], "dead": {}}
    context = StageContext(hostvars, {"kube_monitor": list(hostvars)}, facts)
    assert left_by_plan({"monitoring": list(hostvars)}, context) == {"monitoring": ["outside", "dead"]}
    assert [monitor["name"] for monitor in rule_files(list(hostvars), context)] == ["lb1", "outside"]
