# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The short steps of the campaign `local-proxies`. Each needs only a healthy cluster."""

from __future__ import annotations

import re
import time
from functools import partial

import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import pem
from bench.operations import missed_only_gaps
from bench.priority import prioritizing
from lab import inventory, nodes
from lab.podman import containers
from tests.faults.install.reset import ResetCampaign
from tests.faults.networking import local_proxies_gaps
from tests.faults.networking.proxy_lab import PROXY, ProxyLab
from tests.faults.nodes import move
from tests.faults.support.cases import newest_backup
from tests.faults.support.numbered_steps import Steps
from tests.faults.support.steps import Passed, eventually, require
from tests.monitoring.monitor import Monitor

CONFIRM = "confirm=kubernetes"
CA, PROXY_CA = "/etc/kubernetes/pki/ca.crt", "/etc/haproxy/kube-ca.crt"
MONITOR, SECOND_MONITOR, REMOVED = "w1", "w3", "w2"


def issue_kubeconfig(lab: ProxyLab) -> str:
    path = lab.site.work / "alice.kubeconfig"
    lab.run("kubeconfig", "kubeconfig_user=alice", "kubeconfig_role=view", f"kubeconfig_file={path}")
    lab.check_contexts(path)
    return ""


def no_drift(lab: ProxyLab) -> str:
    lab.run("diff", "diff_fail=true")
    return ""


def drill(lab: ProxyLab) -> str:
    began = time.time()
    with prioritizing(lab.site.settings):
        run, _cause = lab.play("drill", "drill=control_plane", "kube_drill_allowed=true", CONFIRM, "drill_rate=3")
    require(not run.status or missed_only_gaps(lab.site.cluster, began), f"drill: {run.problem()}")
    eventually(lab.backends_problem, 60)
    return Passed("the drill's own prober, which has no CPU priority, saw too long a gap" if run.status else "")


def reboot(lab: ProxyLab) -> str:
    name = lab.planes[0]
    before = containers(lab.site.settings)[name].started
    lab.verified("reboot", f"nodes={name}", "reboot_stable_seconds=3")
    require(containers(lab.site.settings)[name].started != before, f"{name} has not rebooted")
    lab.check_proxies()
    return ""


def restore(lab: ProxyLab) -> str:
    kept, lost = (f"{word}-{time.time():.0f}" for word in ("before", "after"))
    lab.site.kubectl("create", "configmap", kept)
    lab.run("backup_etcd")
    lab.site.kubectl("create", "configmap", lost)
    host, path = newest_backup(lab.site, lab.planes, "db")
    options = (f"snapshot={path}", f"snapshot_host={host}")
    asked = re.findall(r"confirm=give-up-[\w,-]+", lab.run("restore_etcd", *options).text)
    require(asked, "the preview of the restore asks for no confirmation")
    lab.run("restore_etcd", *options, asked[0])
    found = {one["metadata"]["name"] for one in lab.site.get("configmaps")["items"]} & {kept, lost}
    require(found == {kept}, f"of {kept} and {lost}, the restored cluster has {sorted(found)}")
    eventually(lambda: lab.unready() or lab.clients_problem(PROXY))
    lab.check_proxies()
    return ""


def rotate_ca(lab: ProxyLab) -> str:
    """The proxies verify the API servers' certificates, so they must follow each stage."""
    before = pem.fingerprints(lab.site.on(lab.site.admin, "cat", CA))
    lab.verified("rotate_ca", "rotate=ca")
    # The campaign itself has just used the old credentials.
    lab.verified("rotate_ca", "rotate=ca", "rotate_drop=true", "rotate_force=true")
    after = pem.fingerprints(lab.site.on(lab.site.admin, "cat", CA))
    require(len(after) == 1 and after != before, f"the CA is {after}, and was {before}")
    trusted = lab.on_each([*lab.planes, *lab.workers], f"cat {PROXY_CA}")
    wrong = [name for name, text in trusted.items() if pem.fingerprints(text) != after]
    require(not wrong, f"HAProxy does not trust exactly the new CA on {', '.join(wrong)}")
    lab.check_proxies()
    return ""


def move_control_plane(lab: ProxyLab) -> str:
    """The new address does not survive a reboot, so the other steps use other control planes."""
    site, name = lab.site, lab.planes[1]
    old, new = move.addresses(site, name)
    site.on(name, "ip", "address", "replace", str(new), "dev", "eth0")
    move.set_inventory(site, name, new)
    lab.verified("move_node", f"nodes={name}")
    problem = move.remove_address(site, name, old, new)
    require(lab.addresses()[name] == str(new.ip), f"the Node {name} does not have {new.ip}")
    lab.check_proxies()
    return problem


def set_monitors(lab: ProxyLab, *names: str) -> None:
    group = {"all": {"children": {"kube_monitor": {"hosts": dict.fromkeys(names)}}}}
    (lab.site.inventory / "monitors.yml").write_text(yaml.safe_dump(group), encoding="utf-8")


def scrapes_everything(lab: ProxyLab, name: str) -> str:
    prometheus = Monitor(lab.site, name)
    wanted = len(lab.planes)

    def problem() -> str:
        scraped = prometheus.count("count by (instance) (apiserver_request_total)")
        return "; ".join(prometheus.targets_down()) or ("" if scraped == wanted else f"{scraped} API servers scraped")

    eventually(problem, 90)
    alerts = sorted({alert["labels"]["alertname"] for alert in prometheus.alerts()})
    return Passed(f"{prometheus.count('up')} targets up; pending or firing: {', '.join(alerts) or 'none'}")


def monitor(lab: ProxyLab) -> str:
    """The first run must be `site`, which also enables HAProxy's metrics."""
    set_monitors(lab, MONITOR)
    lab.verified("site")
    return scrapes_everything(lab, MONITOR)


def add_monitor(lab: ProxyLab) -> str:
    """A worker's join involves only one other machine, but all of them must admit a monitor."""
    if SECOND_MONITOR not in lab.workers:
        nodes.up(lab.site.settings, [SECOND_MONITOR])
        inventory.write(lab.site.settings, lab.site.inventory)
        lab.refresh()
    set_monitors(lab, MONITOR, SECOND_MONITOR)
    lab.verified("add_nodes", f"nodes={SECOND_MONITOR}")
    return scrapes_everything(lab, SECOND_MONITOR)


def remove_worker(lab: ProxyLab) -> str:
    lab.verified("remove_node", f"nodes={REMOVED}")
    left = ResetCampaign(lab.site).left(REMOVED)
    require(
        REMOVED not in {node["metadata"]["name"] for node in lab.site.get("nodes")["items"]},
        f"{REMOVED} is still a Node",
    )
    require(not left, f"left behind on {left}")
    lab.remove(REMOVED)
    return ""


def reset(lab: ProxyLab) -> str:
    lab.run("reset", "nodes=all", CONFIRM)
    left = ResetCampaign(lab.site).left(*lab.site.cluster.names)
    return f"left behind on {left}" if left else ""


def steps(lab: ProxyLab) -> Steps:
    named = (
        ("an issued kubeconfig works through each control plane", issue_kubeconfig),
        ("`diff` finds no difference", no_drift),
        ("the `control_plane` drill", drill),
        ("`reboot` of a control plane", reboot),
        ("`backup_etcd` and `restore_etcd`", restore),
        ("`rotate_ca` replaces the cluster CA, and drops the old one", rotate_ca),
        ("the leader fails with `etcd_election_ms: 500`", local_proxies_gaps.faults_with_short_elections),
        ("`move_node` of a control plane", move_control_plane),
        ("a monitor scrapes every target", monitor),
        ("so does a second monitor that `add_nodes` has joined", add_monitor),
        ("`remove_node` of a worker leaves no proxy", remove_worker),
        ("`reset` leaves no proxy", reset),
    )
    return [(name, partial(step, lab)) for name, step in named]
