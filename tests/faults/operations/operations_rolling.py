# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pools and task files, --tags and --limit, and the settings of CoreDNS and kube-proxy, on a running cluster."""

from __future__ import annotations

import json
from functools import partial
from typing import Any

import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import component
from tests.e2e.support import Site
from tests.faults.operations.operations_reboot import machines
from tests.faults.support.steps import StepAction, problem_of, refused

ZONE = "corp.example"
RESOURCES = {"limits": {"memory": "256Mi"}, "requests": {"cpu": "100m", "memory": "70Mi"}}
PROXY = {"conntrack": {"maxPerCore": 0, "min": 0}, "iptables": {"minSyncPeriod": "2s"}}
SETTINGS = {
    "kube_control_plane_coredns_replicas": 3,
    "kube_control_plane_coredns_resources": {"limits": RESOURCES["limits"]},
    "kube_control_plane_kube_proxy_config": PROXY,
}
SOURCE = "settings_rolling.yml"
# Older than the CoreDNS of every release that the lab installs.
OLD_COREDNS = "v1.13.1"
TOLERATION = {"key": "example.org/dns", "operator": "Exists"}


def system(site: Site, *words: str) -> str:
    return site.kubectl("-n", "kube-system", *words)


def nodes(site: Site, selector: str = "kubernetes.io/os") -> list[str]:
    return site.kubectl("get", "nodes", "-l", selector, "-o", "jsonpath={.items[*].metadata.name}").split()


def coredns(site: Site) -> dict[str, Any]:
    found: dict[str, Any] = json.loads(system(site, "get", "deployment", "coredns", "-o", "json"))
    return found


def in_effect(site: Site) -> str:
    """Read the settings from the running processes wherever they report them."""
    deployment = coredns(site)
    resources = deployment["spec"]["template"]["spec"]["containers"][0]["resources"]
    if (deployment["status"].get("readyReplicas"), resources) != (3, RESOURCES):
        return f"CoreDNS has {deployment['status'].get('readyReplicas')} ready pods with {resources}"
    pods = [pod["metadata"] for pod in site.get("pods", "-n", "kube-system", "-l", "k8s-app=kube-dns")["items"]]
    for name in (pod["name"] for pod in pods if "deletionTimestamp" not in pod):
        if f"{ZONE}.:53" not in system(site, "logs", name):
            return f"{name} does not serve {ZONE}"
    fetch = "import urllib.request as u; print(u.build_opener(u.ProxyHandler({})).open('http://127.0.0.1:10249/configz').read())"
    stale = [
        node for node in nodes(site) if '"minsyncperiod":"2s"' not in site.on(node, "python3", "-c", fetch).lower()
    ]
    return f"kube-proxy runs without its settings on {', '.join(stale)}" if stale else ""


def partial_runs_are_refused(site: Site) -> str:
    tags = site.play("quorum.kubeadm.upgrade", "--tags", "upgrade")
    limit = site.play("quorum.kubeadm.upgrade", "--limit", "kube_control_plane")
    return refused(tags, "have no tags") or refused(limit, "--limit excludes hosts", "roll_only")


def write_settings(site: Site) -> None:
    """These are host variables, because the lab's group_vars would override the inventory's kube-proxy settings."""
    # CoreDNS probes the server when it starts, so it must be one of the lab's machines.
    server = site.settings.node("lb1").address
    hosts = {name: SETTINGS | {"kube_control_plane_coredns_forward_zones": {ZONE: [server]}} for name in machines(site)}
    (site.inventory / SOURCE).write_text(yaml.safe_dump({"all": {"hosts": hosts}}))


def settings_are_applied(site: Site) -> str:
    write_settings(site)
    plan = site.play("site.yml", "--check")
    if plan.status or "coredns: replicas 2 -> 3" not in plan.text or coredns(site)["spec"]["replicas"] != 2:
        return plan.problem() or "--check did not print the plan, or applied it"
    return problem_of(site.play("site.yml")) or in_effect(site)


def a_broken_kube_proxy_is_rolled_back(site: Site) -> str:
    broken = {"kube_control_plane_kube_proxy_config": {**PROXY, "metricsBindAddress": "nonsense"}}
    run = site.play("site.yml", "-e", json.dumps(broken))
    if not run.status or "The previous ones were restored" not in run.text:
        return run.problem() or "the run passed"
    return in_effect(site)


def an_upgrade_keeps_coredns(site: Site) -> str:
    """An older tag makes `upgrade` replace the Deployment, although no node changes."""
    image = coredns(site)["spec"]["template"]["spec"]["containers"][0]["image"]
    old = f"{image.rpartition(':')[0]}:{OLD_COREDNS}"
    for node in nodes(site):
        site.on(node, "ctr", "-n", "k8s.io", "images", "tag", "--force", image, old)
    patch = [
        {"op": "add", "path": "/spec/template/spec/tolerations/-", "value": TOLERATION},
        {"op": "add", "path": "/spec/template/spec/containers/0/env", "value": [{"name": "MANUAL", "value": "1"}]},
        {"op": "replace", "path": "/spec/template/spec/containers/0/image", "value": old},
    ]
    system(site, "patch", "deployment", "coredns", "--type=json", "-p", json.dumps(patch))
    system(site, "rollout", "status", "deployment", "coredns", "--timeout=120s")
    run = site.play("quorum.kubeadm.upgrade")
    pod = coredns(site)["spec"]["template"]["spec"]
    expected = {
        "the plan names what it keeps": "CoreDNS keeps its resources, tolerations" in run.text,
        "the plan names what it discards": "MANUAL" in run.text,
        "CoreDNS is upgraded": pod["containers"][0]["image"].endswith(component(site.version, "coredns")),
        "the toleration is kept": TOLERATION in pod["tolerations"],
    }
    return (
        problem_of(run)
        or "; ".join(f"not true: {what}" for what, true in expected.items() if not true)
        or in_effect(site)
    )


def a_failed_task_file_is_resumed(site: Site) -> str:
    """The second run selects no node, so only the pending tasks remain."""
    worker = nodes(site, "!node-role.kubernetes.io/control-plane")[-1]
    log, pools = "/run/roll-tasks.log", site.work / "pools.yml"
    pools.write_text(yaml.safe_dump({"canary": {"hosts": {worker: None}}}))
    options = ["-i", str(pools), "-e", "roll_only=canary"]
    for stage, command in (("before", "true"), ("after", f"test $(grep -c after {log}) -gt 1")):
        file = site.work / f"{stage}.yml"
        file.write_text(yaml.safe_dump([{"name": stage, "ansible.builtin.shell": f"echo {stage} >>{log}; {command}"}]))
        options += ["-e", f"roll_{stage}_tasks={file}"]
    site.on(worker, "rm", "-f", log)
    first = site.play("quorum.kubeadm.rolling_restart", *options)
    if (
        f"roll_after_tasks failed on {worker}" not in first.text
        or f"Pool canary, 1 at a time: {worker}" not in first.text
    ):
        return first.problem() or "the failed task did not stop the run"
    second = site.play("quorum.kubeadm.upgrade_containerd", *options)
    ran = site.on(worker, "cat", log).split()
    return problem_of(second) or ("" if ran == ["before", "after", "after"] else f"the tasks ran as {ran}")


def steps(site: Site) -> list[tuple[str, StepAction]]:
    parts = {
        "--tags and --limit are refused": partial_runs_are_refused,
        "site applies the settings of CoreDNS and kube-proxy": settings_are_applied,
        "upgrade keeps the resources and tolerations of CoreDNS": an_upgrade_keeps_coredns,
        "a kube-proxy that cannot start is rolled back": a_broken_kube_proxy_is_rolled_back,
        "a failed task file stops a pool, and the next run completes it": a_failed_task_file_is_resumed,
    }
    return [(name, partial(step, site)) for name, step in parts.items()]
