# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Control plane files, volumes and stacked etcd settings on a running cluster, and their rollback."""

from __future__ import annotations

import json
import secrets
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from typing import Any

import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import polling
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.component_files import ROOT, directory
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import API
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.tolerations import NEW_CLUSTER_SECONDS
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock.host_lock_file import LOCK_FILE
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.component_checks import ANONYMOUS_PATHS
from tests.e2e.observer import ADMIN_CONF
from tests.e2e.support import Site
from tests.faults.diagnosis.diagnosis_faults import fill_etcd
from tests.faults.support.cases import ETCDCTL
from tests.faults.support.steps import Passed, StepAction, problem_of, refused

PLANES = ("cp1", "cp2", "cp3")
SCHEDULER = "kube-scheduler"
DEFRAG_UNIT = "quorum-kubeadm-defrag.service"
USER, VOLUME, QUOTA_MIB = "operations-user", "/var/log/kubernetes/extra", 3072
ANONYMOUS = {"enabled": True, "conditions": [{"path": path} for path in ANONYMOUS_PATHS]}
# No other step creates a ReplicationController, so this limit affects none of them.
LIMIT = {
    "apiVersion": "apiserver.config.k8s.io/v1",
    "kind": "ResourceQuotaConfiguration",
    "limitedResources": [{"resource": "replicationcontrollers", "matchContains": ["replicationcontrollers"]}],
}
POD = {"hostPID": True, "containers": [{"name": "probe", "image": "probe"}]}
# Preflight does not compile CEL, so only the API server rejects this.
BAD_EXPRESSION = {
    "issuer": {"url": "https://issuer.invalid", "audiences": ["kubernetes"]},
    "claimMappings": {"username": {"expression": "claims.("}},
}


def variables(token: str) -> dict[str, Any]:
    scheduler = {
        "apiVersion": "kubescheduler.config.k8s.io/v1",
        "kind": "KubeSchedulerConfiguration",
        "clientConnection": {"kubeconfig": "/etc/kubernetes/scheduler.conf"},
    }
    return {
        "kube_control_plane_files": {API: {"tokens.csv": f"{token},{USER},1\n"}, SCHEDULER: {"config.yaml": scheduler}},
        "kube_control_plane_volumes": {API: [{"name": "extra", "hostPath": VOLUME, "pathType": "DirectoryOrCreate"}]},
        "kube_control_plane_api_server_args": {
            "token-auth-file": f"{directory(API)}/tokens.csv",
            "enable-admission-plugins": ["NodeRestriction", "ResourceQuota"],
        },
        "kube_control_plane_scheduler_args": {"config": f"{directory(SCHEDULER)}/config.yaml"},
        "kube_control_plane_audit_policy": {
            "omitStages": ["RequestReceived"],
            "rules": [{"level": "RequestResponse", "users": [USER]}, {"level": "Metadata", "verbs": ["delete"]}],
        },
        "kube_control_plane_authentication": {"anonymous": ANONYMOUS},
        "kube_control_plane_authorization": {
            "authorizers": [{"type": "Node", "name": "node"}, {"type": "RBAC", "name": "rbac"}]
        },
        "kube_control_plane_admission": {"plugins": [{"name": "ResourceQuota", "configuration": LIMIT}]},
        "kube_control_plane_pod_security": {"defaults": {"warn": "baseline"}},
        "kube_control_plane_etcd_args": {"snapshot-count": 20000},
        "etcd_quota_mib": QUOTA_MIB,
        "etcd_max_request_kib": 2048,
        "etcd_heartbeat_ms": 120,
    }


def source(site: Site) -> Path:
    """A separate inventory file, because the lab's group_vars are a link into the repository."""
    return site.inventory / "settings_apiserver.yml"


def shell(site: Site, node: str, script: str, *words: str) -> str:
    """The output and errors of a script, whatever its status. `k` is kubectl against the node's own API server."""
    server = f"https://{site.settings.node(node).address}:6443"
    prelude = f'S={server}; k() {{ kubectl --kubeconfig {ADMIN_CONF} --server $S "$@"; }}'
    return site.on(node, "sh", "-c", f"{prelude}; ({script}) 2>&1; true", "sh", *words)


def dry_run(site: Site, node: str, kind: str, spec: dict[str, Any]) -> str:
    body = {"apiVersion": "v1", "kind": kind, "metadata": {"name": "probe", "namespace": "default"}, "spec": spec}
    return shell(site, node, 'printf %s "$1" | k create --dry-run=server -o yaml -f -', json.dumps(body))


def observations(site: Site, node: str) -> Iterator[tuple[str, str, str]]:
    """Each setting, what shows that it is in effect, and what the node answers."""
    run = partial(shell, site, node)
    anonymous = "kubectl --kubeconfig /dev/null --server $S --certificate-authority /etc/kubernetes/pki/ca.crt"
    whoami = f'{anonymous} --token "$(cut -d, -f1 {directory(API)}/tokens.csv)" auth whoami'
    yield "the token file", USER, run(whoami)
    yield "the audit policy", "RequestResponse", run(f"grep {USER} /var/log/kubernetes/audit/audit.log | tail -1")
    status = "import http.client as h,ssl,sys;c=h.HTTPSConnection(sys.argv[1],6443,context=ssl.create_default_context("
    status += "cafile='/etc/kubernetes/pki/ca.crt'));c.request('GET','/version');print(c.getresponse().status)"
    yield "anonymous access", "401", site.on(node, "python3", "-c", status, site.settings.node(node).address)
    yield "authorization", "last_config_info", run("k get --raw /metrics | grep ^apiserver_authorization_config")
    template = {"metadata": {"labels": {"app": "probe"}}, "spec": POD}
    yield "admission", "insufficient quota", dry_run(site, node, "ReplicationController", {"template": template})
    pod = dry_run(site, node, "Pod", POD)
    yield "Pod Security", 'would violate PodSecurity "baseline', pod
    yield "the toleration time", f"tolerationSeconds: {NEW_CLUSTER_SECONDS}", pod
    yield "the volume", f" {VOLUME} ro", run(f"grep {VOLUME} /proc/$(pgrep -x {API})/mountinfo")
    yield "the scheduler's file", f"--config={directory(SCHEDULER)}", run(f"pgrep -ax {SCHEDULER}")
    etcd = run("pgrep -ax etcd")
    for flag in (f"quota-backend-bytes={QUOTA_MIB << 20}", "max-request-bytes=2097152", "heartbeat-interval=120"):
        yield "etcd", f"--{flag}", etcd
    yield "etcd", "--snapshot-count=20000", etcd


def in_effect(site: Site) -> str:
    for node in PLANES:
        for setting, expected, found in observations(site, node):
            if expected not in found:
                return f"{setting} on {node}: expected {expected}, found {found[-300:]}"
    return ""


def rejects(site: Site) -> str:
    flags = {"audit-policy-file": "/etc/kubernetes/audit/mine.yaml", "anonymous-auth": False}
    given = {"kube_control_plane_api_server_args": flags, "kube_control_plane_audit_policy": {}}
    return refused(site.play("rolling_restart", "-e", json.dumps(given)), "mine.yaml", "--anonymous-auth=false")


def applies(site: Site) -> str:
    token = secrets.token_urlsafe(24)
    source(site).touch(mode=0o600)
    source(site).write_text(yaml.safe_dump({"kube_control_plane": {"vars": variables(token)}}), encoding="utf-8")
    pending = site.play("site", "--check", "--diff")
    if pending.status or "admission.yaml" not in pending.text:
        return pending.problem() or "site does not report the pending files"
    run = site.play("rolling_restart", "--diff", "-v", "-e", f"nodes={','.join(PLANES)}")
    if problem := problem_of(run) or in_effect(site):
        return problem
    after = site.play("site", "--check")
    if any(token in one.text for one in (pending, run, after)):
        return "the output shows the content of a file"
    return after.problem() or ("site still reports a pending change" if "rolling_restart" in after.text else "")


def rolls_back(site: Site) -> str:
    node = PLANES[-1]
    checksums = partial(shell, site, node, f"sha256sum {ROOT}/*/* /etc/kubernetes/manifests/*")
    before = checksums()
    broken = {"kube_control_plane_authentication": {"jwt": [BAD_EXPRESSION]}, "kube_control_plane_pods_timeout": 45}
    run = site.play("rolling_restart", "-e", f"nodes={node}", "-e", json.dumps(broken))
    after, ready = checksums(), shell(site, node, "k get --raw /readyz")
    repair = site.play("rolling_restart", "-e", f"nodes={node}")
    if not run.status or "was rolled back" not in run.text:
        return f"no rollback: {run.problem()}"
    if after != before or ready != "ok":
        return f"after the rollback, the files are {'the same' if after == before else 'different'}; readyz: {ready}"
    return problem_of(repair)


def defragments(site: Site) -> str:
    """The databases grow to 130 MiB, which needs the default quota or more."""
    node, timer = PLANES[0], ("-e", "etcd_defrag_timer=true")
    if problem := site.play("site", *timer).problem():
        return problem
    # The timer skips a host for half an hour after an installation has locked it.
    site.on(node, "rm", "-f", LOCK_FILE)
    revision = f"$({ETCDCTL} endpoint status -w fields | awk '/\"Revision\"/ {{print $3}}')"
    shell(site, node, f"{fill_etcd(130)}; {ETCDCTL} del fill/ --prefix; {ETCDCTL} compact --physical {revision}")
    sizes = [[database_mib(site, name) for name in PLANES]]
    for _attempt in polling.attempts(60, 5):
        journal = shell(site, node, f"systemctl start {DEFRAG_UNIT}; journalctl -u {DEFRAG_UNIT} -o cat")
        if "transfer leadership" in journal:
            break
    sizes.append([database_mib(site, name) for name in PLANES])
    text = f"the databases had {sizes[0]} MiB, and then {sizes[1]} MiB"
    if min(sizes[0]) < 100 or max(sizes[1]) > 50:
        return f"{text}: {journal[-400:]}"
    return problem_of(site.play("site", "-e", "etcd_defrag_timer=false")) or Passed(text)


def database_mib(site: Site, node: str) -> int:
    return int(site.on(node, "stat", "-c", "%s", "/var/lib/etcd/member/snap/db")) >> 20


def steps(site: Site) -> list[tuple[str, StepAction]]:
    return [
        ("settings that cannot start are refused", partial(rejects, site)),
        ("files, volumes and etcd settings take effect", partial(applies, site)),
        ("a file that stops the API server is rolled back", partial(rolls_back, site)),
    ]
