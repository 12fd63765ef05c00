# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""From the inventory's variables to kubeadm's configuration, the components' files and preflight's findings."""

from __future__ import annotations

import copy
import datetime
import json
import re
from pathlib import Path
from typing import Any

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster import live_inputs
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.running_settings import extra_args, parse_settings
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.setting_documents import API, SCHEDULER
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import FATAL, WARNING
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.flag_values import SettingError, render_flags
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd import environment
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.stacked_flags import stacked_flags
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import components, config, tolerations
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.component_files import directory
from ansible_collections.quorum.kubeadm.plugins.module_utils.site import component_checks
from tests.unit.running_cluster import INPUTS, desired, running, settings

FOLDER = "/etc/kubernetes/component-files/kube-apiserver"
JWT = {
    "issuer": {"url": "https://login.example.com", "audiences": ["kubernetes"]},
    "claimMappings": {"username": {"claim": "email", "prefix": ""}},
}
ANONYMOUS = {"enabled": True, "conditions": [{"path": path} for path in component_checks.ANONYMOUS_PATHS]}
BUILT_IN = [{"type": "Node", "name": "node"}, {"type": "RBAC", "name": "rbac"}]
WEBHOOK = {
    "type": "Webhook",
    "name": "policy",
    "webhook": {
        "timeout": "3s",
        "subjectAccessReviewVersion": "v1",
        "failurePolicy": "Deny",
        "connectionInfo": {"type": "KubeConfigFile", "kubeConfigFile": f"{FOLDER}/policy.conf"},
    },
}
RATE_LIMIT = {"name": "EventRateLimit", "path": "limits.yaml"}
EVERYTHING: dict[str, Any] = {
    "files": {API: {"policy.conf": "token: hunter2\n", "limits.yaml": {"limits": []}}, SCHEDULER: {"config.yaml": "a"}},
    "volumes": {API: [{"name": "kms", "hostPath": "/run/kms"}]},
    "audit_policy": {"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": [{"level": "Metadata"}]},
    "authentication": {"jwt": [JWT], "anonymous": ANONYMOUS},
    "authorization": {"authorizers": [*BUILT_IN, WEBHOOK]},
    "admission": {"plugins": [RATE_LIMIT]},
    "pod_security": {"defaults": {"enforce": "baseline"}, "exemptions": {"namespaces": ["storage"]}},
}


def cluster(values: dict[str, Any] | None = None, **inputs: Any) -> dict[str, Any]:
    built = components.build(values or {})
    given = {**INPUTS, "volumes": built.volumes, "file_flags": built.file_flags, **inputs}
    return config.cluster_configuration(config.cluster_inputs(given))


def problems(values: dict[str, Any], flags: dict[str, Any], **inputs: Any) -> list[Any]:
    document = cluster(values, api_server_args=flags, **inputs)
    return component_checks.check_configuration(document, components.build(values).files)


@pytest.mark.parametrize(
    ("name", "value", "rendered"),
    [
        ("enable-admission-plugins", ["NodeRestriction", "AlwaysPullImages"], ["NodeRestriction,AlwaysPullImages"]),
        ("feature-gates", {"A": True, "B": False}, ["A=true,B=false"]),
        ("feature-gates", "A=true,B=true", ["A=true,B=true"]),
        ("goaway-chance", 0.001, ["0.001"]),
        ("oidc-username-prefix", "", [""]),
        ("service-account-issuer", ["https://new", "https://old"], ["https://new", "https://old"]),
        ("oidc-required-claim", {"hd": "a,b", "team": "x"}, ["hd=a,b", "team=x"]),
    ],
)
def test_flag_values_are_rendered_as_the_components_parse_them(name: str, value: Any, rendered: list[str]) -> None:
    assert render_flags("flags", {name: value}) == [{"name": name, "value": text} for text in rendered]


@pytest.mark.parametrize(
    ("inputs", "words"),
    [
        ({"api_server_args": {"anonymous-auth": None}}, "anonymous-auth has no value"),
        ({"api_server_args": {"--oidc-client-id": "k8s"}}, "Write it as oidc-client-id: VALUE"),
        ({"scheduler_args": {"feature-gates": "A=true", "B": "true"}}, "'B' is not a flag name"),
        ({"controller_manager_args": {"controllers": []}}, "controllers has no entries"),
        ({"api_server_args": {"feature-gates": {"A": {"B": "hunter2"}}}}, "nested value"),
        ({"api_server_args": {"api-audiences": ["hunter2,b"]}}, "contains a comma"),
        ({"api_server_args": {"api-audiences": "hunter2\n"}}, "line break"),
        ({"cert_sans": ["a.example.com b.example.com"]}, "one DNS name or IP address per entry"),
        ({"cert_sans": ["k8s.example.com:6443"]}, "without a scheme or port"),
        ({"cert_sans": [["a.example.com"]]}, "is not a name or an address"),
        ({"audit": {"max_age": 1}}, "unknown key max_age"),
        ({"audit": {"max_age_days": "30d"}}, "whole number"),
        ({"toleration_seconds": -1}, "whole number"),
        ({"toleration_seconds": 60, "api_server_args": {tolerations.FLAGS[0]: 5}}, "also set by a dedicated variable"),
    ],
)
def test_forms_that_no_component_reads_are_refused(inputs: dict[str, Any], words: str) -> None:
    with pytest.raises(SettingError, match=words) as error:
        cluster(**inputs)
    assert "hunter2" not in str(error.value)


def test_valid_names_and_partial_retention_are_accepted() -> None:
    document = cluster(cert_sans=["*.example.com", "fd00::1", "k8s"], audit={"max_age_days": "7"})
    assert document["apiServer"]["certSANs"] == ["*.example.com", "fd00::1", "k8s"]
    assert [extra_args(document, API)[f"audit-log-max{name}"] for name in ("age", "backup")] == ["7", "10"]


def test_a_cluster_without_these_variables_keeps_its_configuration() -> None:
    stored = running()["stored"]["cluster"]
    document = cluster(etcd_args=stacked_flags({"profile": "default", "quota_mib": "2048", "election_ms": None}, {}))
    for section in ("controllerManager", "scheduler", "etcd"):
        assert document[section] == stored[section]
    assert document["apiServer"]["extraArgs"] == stored["apiServer"]["extraArgs"]
    assert len(document["apiServer"]["extraVolumes"]) == len(stored["apiServer"]["extraVolumes"])


def test_every_file_is_mounted_and_named_by_its_flag() -> None:
    built, document = components.build(EVERYTHING), cluster(EVERYTHING)
    flags = extra_args(document, API)
    assert [json.loads(built.files[flags[kind.flag]])["kind"] for kind in components.DOCUMENTS] == [
        "Policy",
        "AuthenticationConfiguration",
        "AuthorizationConfiguration",
        "AdmissionConfiguration",
    ]
    assert built.files[f"{FOLDER}/policy.conf"] == b"token: hunter2\n"
    assert document["apiServer"]["extraVolumes"][-2:] == [
        {"name": "component-files", "hostPath": FOLDER, "mountPath": FOLDER, "readOnly": True, "pathType": "Directory"},
        {"name": "kms", "hostPath": "/run/kms", "mountPath": "/run/kms", "readOnly": True},
    ]
    assert [one["hostPath"] for one in document["scheduler"]["extraVolumes"]] == [directory(SCHEDULER)]
    assert "extraVolumes" not in document["controllerManager"]
    assert "hunter2" not in str(document) + repr(built)
    assert component_checks.host_paths(document) == ["/run/kms"]
    assert problems(EVERYTHING, {"enable-admission-plugins": ["NodeRestriction", "EventRateLimit"]}) == []


def test_the_examples_in_the_manual_pass_preflight() -> None:
    page = (Path(__file__).parents[5] / "docs" / "control-plane.md").read_text()
    examples = [yaml.safe_load(text) for text in re.findall(r"```yaml\n(.*?)```", page, re.DOTALL)]
    assert len(examples) > 5
    for example in examples:
        values = {name.removeprefix(components.PREFIX): value for name, value in example.items()}
        others = {name: values[name] for name in ("audit", "scheduler_args", "toleration_seconds") if name in values}
        assert problems(values, values.get("api_server_args", {}), **others) == []


def test_pod_security_joins_the_other_plugins_and_exempts_kube_system() -> None:
    first, second = json.loads(components.build(EVERYTHING).files[components.ADMISSION.path])["plugins"]
    assert (first, second["name"]) == (RATE_LIMIT, "PodSecurity")
    assert second["configuration"] == {
        "apiVersion": "pod-security.admission.config.k8s.io/v1",
        "kind": "PodSecurityConfiguration",
        "defaults": {"enforce": "baseline"},
        "exemptions": {"namespaces": ["kube-system", "storage"]},
    }


@pytest.mark.parametrize(
    ("values", "words"),
    [
        ({"files": {"apiserver": {"a": "hunter2"}}}, "apiserver is not one of the fields kube-apiserver"),
        ({"files": {API: ["hunter2"]}}, "kube-apiserver must be a mapping"),
        ({"files": {API: {"/etc/a": "hunter2"}}}, "not a valid file name"),
        ({"files": {API: {"a": None}}}, "a has no content"),
        ({"files": {API: {"a": {"b": "hunter2", "c": datetime.date(2026, 1, 1)}}}}, "a has a date"),
        ({**EVERYTHING, "files": {API: {"admission.yaml": ""}}}, "also written from a dedicated variable"),
        ({"volumes": {API: [{"name": "k8s-certs", "hostPath": "/a"}]}}, "is reserved"),
        ({"volumes": {API: [{"name": "a", "hostPath": "a"}]}}, "must be an absolute path"),
        ({"volumes": {API: [{"name": "a", "host_path": "/a"}]}}, "host_path is not one of the fields"),
        ({"volumes": {API: [{"name": name, "hostPath": "/a"} for name in "ab"]}}, "mountPath must be unique"),
        ({"audit_policy": {"rules": []}}, "rules is required"),
        ({"audit_policy": {"rules": [{"level": None}]}}, "level must be one of None, Metadata"),
        ({"audit_policy": {"kind": "Pod", "rules": [{"level": "None"}]}}, "kind must be Policy"),
        ({"authentication": {"jwt": [JWT, JWT]}}, "url must be unique"),
        ({"authentication": {"jwt": [{**JWT, "issuer": {"url": "http://a", "audiences": ["a"]}}]}}, "an https URL"),
        ({"authentication": {"jwt": [{**JWT, "issuer": {"url": "https://a", "audiences": ["a", "b"]}}]}}, "MatchAny"),
        ({"authentication": {"jwt": [{**JWT, "claimMappings": {"username": {"claim": "sub"}}}]}}, "needs a prefix"),
        ({"authorization": {"authorizers": [{"type": "Webhook", "name": "a"}]}}, "required for the type Webhook"),
        ({"authorization": {"authorizers": [{"type": "RBAC", "name": "roles"}]}}, "its type in lower case"),
        ({"admission": {"plugins": [{"name": "ResourceQuota"}]}}, "either path or configuration"),
        ({"pod_security": {"enforce": "baseline"}}, "enforce is not one of the fields defaults"),
        ({"pod_security": {"defaults": {"warn-version": 1.36}}}, "a version like v1.36"),
        ({**EVERYTHING, "admission": {"plugins": [{"name": "PodSecurity", "path": "a"}]}}, "also configures"),
    ],
)
def test_invalid_documents_are_refused_without_quoting_them(values: dict[str, Any], words: str) -> None:
    with pytest.raises(SettingError, match=words) as error:
        components.build(values)
    assert "hunter2" not in str(error.value)


ENFORCING = {"name": "PodSecurity", "configuration": {"defaults": {"enforce": "baseline"}}}
OWN_FILE = {"authentication-config": f"{FOLDER}/own.yaml"}


@pytest.mark.parametrize(
    ("values", "flags", "words"),
    [
        ({}, {"audit-policy-file": "/etc/kubernetes/audit/mine.yaml"}, "mine.yaml, which is not in its container"),
        ({}, {"oidc-ca-file": "/etc/kubernetes/pki-old/ca.crt"}, "not in its container"),
        ({"files": {API: {"a": ""}}}, {"token-auth-file": f"{FOLDER}/b"}, "not in its container"),
        ({}, {"anonymous-auth": False}, "breaks HAProxy's health checks"),
        ({"authentication": {"jwt": [JWT]}}, {"oidc-issuer-url": "https://a"}, "cannot be combined"),
        ({"authentication": {"anonymous": {"enabled": False}}}, {}, "requests to /readyz, /livez, /api"),
        (
            {"authentication": {"anonymous": {**ANONYMOUS, "conditions": ANONYMOUS["conditions"][:2]}}},
            {},
            "cluster-info",
        ),
        ({"authentication": {"anonymous": ANONYMOUS}}, {"anonymous-auth": True}, "the field anonymous"),
        ({"files": {API: {"own.yaml": "a: [hunter2"}}}, OWN_FILE, "not a YAML document"),
        ({"files": {API: {"own.yaml": "kind: AuthenticationConfiguration\nanonymous: {}"}}}, OWN_FILE, "are denied"),
        ({"authorization": {"authorizers": BUILT_IN[1:]}}, {}, "lack Node"),
        ({}, {"authorization-mode": ["Node", "Webhook"]}, "lack RBAC"),
        ({}, {"authorization-mode": "Node,RBAC,AlwaysAllow"}, "AlwaysAllow"),
        ({"authorization": {"authorizers": BUILT_IN}}, {"authorization-mode": "Node,RBAC"}, "cannot be combined"),
        ({"authorization": {"authorizers": [*BUILT_IN, WEBHOOK]}}, {}, "policy.conf, which is not in the container"),
        ({}, {"enable-admission-plugins": ["EventRateLimit"]}, "cannot start without a configuration"),
        ({"admission": {"plugins": [RATE_LIMIT]}}, {"enable-admission-plugins": "EventRateLimit"}, "limits.yaml"),
        ({"admission": {"plugins": [{"name": "PodNodeSelector", "configuration": {}}]}}, {}, "but not enabled"),
        ({"pod_security": {"defaults": {}}}, {"disable-admission-plugins": "PodSecurity"}, "but not enabled"),
        ({"admission": {"plugins": [ENFORCING]}}, {}, "would deny kube-proxy"),
        ({"volumes": {API: [{"name": "a", "hostPath": "/etc/kubernetes/pki/"}]}}, {}, "already in use"),
    ],
)
def test_configurations_that_cannot_work_are_fatal(values: dict[str, Any], flags: dict[str, Any], words: str) -> None:
    (problem,) = problems(values, flags)
    assert problem.level == FATAL
    assert words in problem.found
    assert "hunter2" not in str(problem)


def test_an_audit_policy_needs_a_backend() -> None:
    (problem,) = problems({"audit_policy": EVERYTHING["audit_policy"]}, {}, audit={})
    assert "neither an audit log nor an audit webhook" in problem.found


def test_a_webhook_that_can_deny_everything_is_a_warning() -> None:
    values = {"files": EVERYTHING["files"], "authorization": {"authorizers": [WEBHOOK, *BUILT_IN]}}
    assert [problem.level for problem in problems(values, {})] == [WARNING]


def test_files_in_kubeadms_mounts_and_in_custom_volumes_are_accepted() -> None:
    flags = {"oidc-ca-file": "/etc/kubernetes/pki/oidc.crt", "token-auth-file": "/run/kms/a", "log-file": "/a.log"}
    assert problems({"volumes": EVERYTHING["volumes"]}, flags) == []


def levels(found: Any, playbook: str) -> list[str]:
    return [one.level for one in live_inputs.find_differences("cp1", found, playbook) if one.check == "control-plane"]


def test_site_only_warns_about_a_flag_that_already_runs_with_a_volume_added_by_hand() -> None:
    flags = {"tracing-config-file": "/srv/tracing.yaml"}
    wanted = {**desired(api_server_args=flags), "problems": [vars(problem) for problem in problems({}, flags)]}
    node = {"running": running(), "desired": wanted}
    assert levels(parse_settings(node), "site") == [FATAL]
    node["running"]["static_pods"][API]["args"].append("--tracing-config-file=/srv/tracing.yaml")
    assert [levels(parse_settings(node), name) for name in ("site", "rolling_restart")] == [[WARNING], [FATAL]]


def test_a_missing_host_path_is_fatal() -> None:
    assert levels(settings(component_files={"missing": ["/run/kms"]}), "upgrade") == [FATAL]


def test_stacked_etcd_gets_the_values_of_an_external_one() -> None:
    values = {"profile": "high_latency", "quota_mib": 4096, "max_request_kib": 2048, "compaction_retention": "8h"}
    flags = stacked_flags(values, {})
    external = environment.environment(environment.etcd_inputs({"name": "a", "address": "192.0.2.1", **values}))
    assert len(flags) == 5
    assert flags == {name: external[f"ETCD_{name.upper().replace('-', '_')}"] for name in flags}
    assert environment.REQUEST_VARIABLE not in environment.environment(environment.EtcdInputs("a", "192.0.2.1"))


def test_custom_etcd_feature_gates_keep_the_corruption_check() -> None:
    flags = stacked_flags({}, {"feature-gates": {"CompactHashCheck": True}})
    assert flags == {"feature-gates": "InitialCorruptCheck=true,CompactHashCheck=true"}


@pytest.mark.parametrize(
    ("values", "extra", "words"),
    [
        ({"quota_mib": "8Gi"}, {}, "not numeric"),
        ({"heartbeat_ms": 500}, {}, "less than 5 heartbeats"),
        ({"max_request_kib": 100}, {}, "not between 1536 and 10240"),
        ({}, {"quota-backend-bytes": 1}, "set etcd_quota_mib"),
        ({}, {"data-dir": "/a"}, "managed by the collection"),
        ({}, {"initial-cluster-state": "new"}, "managed by the collection"),
        ({}, {"force-new-cluster": True}, "managed by the collection"),
        ({}, {"wal-dir": "/a"}, "not supported"),
    ],
)
def test_invalid_etcd_settings_are_refused(values: dict[str, Any], extra: dict[str, Any], words: str) -> None:
    with pytest.raises(SettingError, match=words):
        stacked_flags(values, extra)


@pytest.mark.parametrize(("quota_mib", "size_mib", "found"), [(2048, 3000, [FATAL]), (2048, 900, []), (4096, 4090, [])])
def test_the_quota_cannot_drop_below_the_database(quota_mib: int, size_mib: int, found: list[str]) -> None:
    given = settings(
        lambda now: now["static_pods"]["etcd"]["args"].append(f"--quota-backend-bytes={4 << 30}"),
        etcd_args=stacked_flags({"quota_mib": quota_mib}, {}),
        etcd={"etcd": {"members": [{"db_size": size_mib << 20}, {"db_size": None}]}},
    )
    assert levels(given, "rolling_restart") == found


def test_variables_of_the_other_etcd_topology_are_reported() -> None:
    given = {"kube_control_plane_etcd_args": {"log-level": "warn"}, "etcd_extra_env": {"ETCD_LOG_LEVEL": "warn"}}
    found = [list(component_checks.unused_etcd_variables(given, external=one)) for one in (True, False)]
    assert [[problem.level for problem in one] for one in found] == [[FATAL], [WARNING]]


def manifest(document: dict[str, Any]) -> str:
    return "".join(f"    - --{name}={value}\n" for name, value in extra_args(document, API).items())


def test_a_cluster_keeps_the_toleration_time_that_it_was_created_with() -> None:
    old, new = cluster(), cluster(new_cluster=True)
    assert [extra_args(new, API)[name] for name in tolerations.FLAGS] == ["45", "45"]
    assert not set(tolerations.FLAGS) & set(extra_args(old, API))
    assert tolerations.with_inherited([cluster()], manifest(old)) == [old]
    assert tolerations.with_inherited([cluster()], manifest(new)) == [new]


def test_the_variable_overrides_the_toleration_time_and_can_be_removed() -> None:
    chosen = cluster(toleration_seconds="300")
    assert cluster(toleration_seconds=300, new_cluster=True) == chosen
    assert tolerations.with_inherited([copy.deepcopy(chosen)], manifest(cluster(new_cluster=True))) == [chosen]
    assert tolerations.with_inherited([cluster()], manifest(chosen)) == [cluster()]


def test_the_inherited_toleration_time_is_no_pending_change() -> None:
    def created_new(now: dict[str, Any]) -> None:
        now["stored"]["cluster"]["apiServer"] = cluster(new_cluster=True)["apiServer"]
        now["static_pods"][API]["args"] += [f"--{name}=45" for name in tolerations.FLAGS]

    assert list(live_inputs.find_differences("cp1", settings(created_new), "site")) == []


@pytest.mark.parametrize("pasted", [None, "v1", "v1beta1"])
@pytest.mark.parametrize(("version", "written"), [("1.32.9", "v1beta1"), ("1.33.5", "v1beta1"), ("1.34.1", "v1")])
def test_authentication_is_written_in_a_version_that_the_api_server_reads(
    pasted: str | None, version: str, written: str
) -> None:
    header = {"apiVersion": f"apiserver.config.k8s.io/{pasted}"} if pasted else {}
    values = {"kube_version": version, "authentication": {**header, "jwt": [JWT]}}
    document = json.loads(components.build(values).files[components.AUTHENTICATION.path])
    assert document["apiVersion"] == f"apiserver.config.k8s.io/{written}"
    assert problems(values, {}, version=version) == []


@pytest.mark.parametrize(
    ("api_version", "issuer", "words"),
    [("v1", {}, "cannot read"), ("v1beta1", {"egressSelectorType": "cluster"}, "egressSelectorType")],
)
def test_authentication_that_needs_1_34_is_refused_before(api_version: str, issuer: dict[str, str], words: str) -> None:
    header = {"apiVersion": f"apiserver.config.k8s.io/{api_version}", "kind": "AuthenticationConfiguration"}
    values = {"files": {API: {"own.yaml": {**header, "jwt": [{"issuer": issuer}]}}}}
    flags = {"authentication-config": f"{FOLDER}/own.yaml"}
    (problem,) = problems(values, flags, version="1.33.5")
    assert words in problem.found
    assert problems(values, flags, version="1.34.1") == []
