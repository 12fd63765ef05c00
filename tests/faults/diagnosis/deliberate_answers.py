# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The exit codes and refusals that an operator relies on, for the campaign `deliberate`."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from typing import Any

from tests.e2e.support import Run, Site
from tests.faults.diagnosis.diagnosis import VERIFY
from tests.faults.diagnosis.diagnosis_faults import MANIFESTS
from tests.faults.diagnosis.diagnosis_unseen import backup, rewrite
from tests.faults.support.numbered_steps import Steps
from tests.faults.support.steps import Passed, problem_of

KEY = "/etc/kubernetes/pki/sa.key"
# `site --check` ends with verify only if no host would change, and only the last group changes one.
SETTINGS: dict[str, dict[str, Any]] = {
    "objects": {
        "kube_node_taints": [{"key": "example.com/new", "effect": "PreferNoSchedule"}],
        "kube_control_plane_schedulable": True,
        "kube_control_plane_coredns_replicas": 3,
        "kube_control_plane_coredns_resources": {"limits": {"memory": "200Mi"}},
        "kube_control_plane_coredns_forward_zones": {"corp.test": ["10.50.0.53"]},
        "kube_control_plane_kube_proxy_config": {"conntrack": {"maxPerCore": 0, "min": 0}, "configSyncPeriod": "10m"},
        "kube_addons": [],
    },
    "timers": {"etcd_backup_enabled": True, "etcd_defrag_timer": True, "kube_certificates_renewal_timer": True},
    "hosts": {
        "kube_node_labels": {"example.com/rack": "a"},
        "kube_host_sysctls": {"net.core.somaxconn": "8192"},
        "kube_host_files": [{"path": "/etc/motd", "content": "A node\n"}],
        "kube_host_firewall": "manage",
        "containerd_config": {"debug": {"level": "warn"}},
        "containerd_registry_mirrors": {"registry.test": {"endpoints": [{"url": "https://127.0.0.1:5000"}]}},
        "kubelet_config": {"maxPods": 100},
        "kubelet_extra_args": ["--v=1"],
        "kube_lb_max_connections": 4000,
        "kube_control_plane_eviction_guard": False,
        "kube_control_plane_eviction_guard_seconds": 1800,
    },
}


@contextmanager
def edited(site: Site, host: str, path: str, edit: str) -> Iterator[None]:
    site.on(host, "sh", "-c", rewrite(path, edit))
    try:
        yield
    finally:
        site.on(host, "sh", "-c", f"cat {backup(path)} >{path} && rm {backup(path)}")


def play(site: Site, playbook: str, *arguments: str) -> Run:
    return site.play(playbook, *arguments, callback="quorum.kubeadm.progress")


def unless_refused(run: Run, words: str) -> str:
    """The reason must be on the last screen."""
    screen = " ".join(" ".join(run.text.partition("CALL BUDGET")[0].splitlines()[-24:]).split())
    return "" if run.status and words in screen else f"expected a refusal with '{words}', found: {screen[-300:]}"


def emptied_key(site: Site) -> str:
    commands = {
        "site": [],
        "rolling_restart": ["--check", "-e", "restart_pods=kube-apiserver"],
        "renew_certificates": ["--check", "-e", "renew_all=true"],
        "rotate_ca": ["--check"],
        "drill": ["--check", "-e", "drill=control_plane nodes=cp2 kube_drill_allowed=true"],
    }
    with edited(site, "cp2", KEY, "d"):
        problems = {name: unless_refused(play(site, name, *options), KEY) for name, options in commands.items()}
    return "; ".join(f"{name}: {problem}" for name, problem in problems.items() if problem)


def previews(site: Site) -> str:
    runs = [play(site, "site", "--check", "-e", json.dumps(values)) for values in SETTINGS.values()]
    *verified, changing_hosts = runs
    problem = "".join([*map(problem_of, verified), changing_hosts.problem()])
    return problem or Passed(f"{sum(map(len, SETTINGS.values()))} settings in {len(runs)} runs")


def commented(site: Site) -> str:
    with edited(site, "cp1", f"{MANIFESTS}/kube-scheduler.yaml", "s/--bind-address=.*/&  # note/"):
        run = site.play(VERIFY, "-e", "verify_probe_pods=false")
    return problem_of(run) or "".join(row["found"] for row in run.verify["rows"] if "# note" in row["found"])


def without_become(site: Site) -> str:
    site.on("w1", "sh", "-c", "useradd -m -p '*' plain; cp -r ~root/.ssh ~plain && chown -R plain ~plain")
    variables = site.inventory / "host_vars" / "w1.yml"
    variables.parent.mkdir(exist_ok=True)
    variables.write_text("ansible_user: plain\nansible_become: false\n", encoding="utf-8")
    try:
        run = play(site, "verify", "-e", "verify_probe_pods=false")
    finally:
        variables.unlink()
    failures = [row for row in run.verify.get("rows", ()) if row["status"] == "fail" and "blocked_by" not in row]
    return unless_refused(run, "ansible_become") or "".join(row["found"] for row in failures[1:])


def refused(site: Site, playbook: str, option: str, words: str) -> str:
    return unless_refused(play(site, playbook, "--check", "-e", option), words)


def steps(site: Site) -> Steps:
    return [
        ("five playbooks refuse an emptied service account key", partial(emptied_key, site)),
        ("`site --check` accepts changed settings", partial(previews, site)),
        ("a comment after a flag changes nothing", partial(commented, site)),
        ("a missing `become` is the only failure", partial(without_become, site)),
        ("`-e dry_run=true` is refused", partial(refused, site, "reboot", "dry_run=true", "--check")),
        ("`-e host=ADDRESS` is refused", partial(refused, site, "reboot", "host=192.0.2.1", "nodes")),
        ("a URL in `kube_vip` is explained", partial(refused, site, "site", "kube_vip=https://192.0.2.1", "kube_vip")),
        ("a refused upgrade ends with its reason", partial(refused, site, "upgrade", "kube_version=1.34.3", "1.34.3")),
    ]
