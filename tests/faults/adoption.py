# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Adopt a cluster that was built by hand, roll that back, adopt it again, and make it highly available.

With --keep, it can resume at any step:

    python3 -m tests.faults adoption --keep --points 1-3
    ADOPTION_KUBE_VERSION=1.36.3 python3 -m tests.faults adoption
"""

from __future__ import annotations

import json
import os
from collections.abc import Callable, Collection, Iterator
from functools import partial
from pathlib import Path
from typing import Any

import yaml

from lab import nodes
from tests.e2e.support import Run, Site
from tests.faults import adoption_cluster, numbered_steps, report_rows
from tests.faults.adoption_cluster import API_MANIFEST, EDITED_FLAG, KUBELET_FLAG, LEDGER, MACHINES, PLANE, WORKER
from tests.faults.cases import save_output
from tests.faults.killing import Point, kill_at
from tests.faults.numbered_steps import NumberedStep, Steps
from tests.faults.steps import Passed, problem_of, refused
from tests.lanes import KUBE_VERSION

MINUTES = 40
NEW_PLANES = ("cp2", "cp3")
# The worker is done, and the control plane has containerd's new files but not yet the kubelet's.
KILL = Point("on the control plane", r"TASK \[.*Kubelet \| Configure the service", nth=2)
FILES = """
find /etc/apt /etc/containerd /etc/default /etc/kubernetes /etc/modules-load.d /etc/sysctl.d /etc/systemd/system \
    $(test -e /etc/kubernetes/kubelet.env && echo /usr/local/bin /var/lib/kubelet/config.yaml /var/lib/kubelet/*.env) \
    /opt/cni/bin /usr/bin/kube* /usr/bin/c*t*r* /usr/bin/runc $(ls /usr/bin/etcd* 2>/dev/null) \
    \\( -type f -exec sha256sum {} + -printf '%m %u %p\\n' \\) -o -type l -printf '%p -> %l\\n'
apt-mark showhold
"""
RUNNING = "ctr -n k8s.io tasks list 2>/dev/null | awk '$3 == \"RUNNING\" {print $1, $2}'"


def play(site: Site, playbook: str, *arguments: str) -> Run:
    run = site.play(f"playbooks/{playbook}.yml", *arguments, callback="default")
    save_output(f"adoption-{playbook}", run)
    return run


def _lines(site: Site, script: str) -> list[str]:
    return sorted(f"{node}: {line}" for node in MACHINES for line in site.on(node, "sh", "-c", script).splitlines())


def _state(site: Site) -> dict[str, list[str]]:
    names = ("kubeadm-config", "kubelet-config", "kube-proxy", "coredns")
    stored = site.kubectl("-n", "kube-system", "get", "configmap", *names, "-o", "jsonpath={.items[*].data}")
    return {"containers": _lines(site, RUNNING), "files": [*_lines(site, FILES), *stored.split("\\n")]}


def _baseline(site: Site) -> Path:
    return site.cluster.work / "before-adoption.json"


def unchanged(site: Site, *parts: str) -> str:
    """Compare the containers (ID and process) or the files with those before the adoption."""
    before, now = json.loads(_baseline(site).read_text(encoding="utf-8")), _state(site)
    # The probe pods of verify are new, and may still be terminating.
    now["containers"] = [line for line in now["containers"] if line in before["containers"]]
    differing = [line for part in parts for line in sorted(set(before[part]) ^ set(now[part]))]
    written = site.on(WORKER, "cat", f"{LEDGER}/lines").split()
    if written != [str(number + 1) for number in range(len(written))]:
        return "the workload's file has a gap, or started again"
    return (
        f"changed: {'; '.join(differing)[:900]}" if differing else Passed(f"{len(now['containers'])} containers kept")
    )


def build(site: Site) -> str:
    site.cluster.recreate()
    (site.inventory / "adopted.yml").unlink(missing_ok=True)
    return adoption_cluster.build(site)


def refuses(site: Site) -> str:
    """The lab's inventory has a VIP, which this cluster does not use. The later steps get a plain list of hosts."""
    problem = refused(play(site, "adopt"), "the inventory's kube_vip does not describe the cluster")
    hosts = yaml.safe_load((site.inventory / "hosts.yml").read_text(encoding="utf-8"))
    del hosts["all"]["vars"]["kube_vip"]
    hosts["all"]["vars"] |= {"kube_kubeconfig": str(site.cluster.kubeconfig), "kube_timeout_factor": 3}
    del hosts["all"]["children"]
    hosts["all"]["hosts"] = {name: {"ansible_host": site.settings.node(name).address} for name in MACHINES}
    (site.inventory / "hosts.yml").write_text(yaml.safe_dump(hosts), encoding="utf-8")
    return problem


def record_baseline(site: Site) -> None:
    _baseline(site).write_text(json.dumps(_state(site)), encoding="utf-8")


def check(site: Site) -> str:
    record_baseline(site)
    run = play(site, "adopt", "--check")
    missing = [text for text in ("event-ttl: 2h0m0s", KUBELET_FLAG, "add_nodes") if text not in run.text]
    if (site.inventory / "adopted.yml").exists():
        return "check mode wrote the inventory"
    return run.problem() or (f"not printed: {missing}" if missing else unchanged(site, "containers", "files"))


def killed(site: Site) -> str:
    run = kill_at(site, "playbooks/adopt.yml", KILL)
    if not run.reached:
        return f"not killed: {run.text[-1500:]}"
    return refused(play(site, "site", "--check"), "adoption or the rollback was interrupted")


def adopt(site: Site) -> str:
    return problem_of(play(site, "adopt")) or unchanged(site, "containers")


def changes_nothing(site: Site) -> str:
    again = play(site, "adopt")
    if again.problem() or again.changed():
        return again.problem() or f"adopt changed: {again.changed()}"
    return problem_of(play(site, "site"), unchanged=True) or unchanged(site, "containers")


def roll_back(site: Site) -> str:
    return play(site, "adopt", "-e", "adopt_rollback=true").problem() or unchanged(site, "containers", "files")


def converge(site: Site) -> str:
    """After the two playbooks that the path names, the cluster equals its inventory and still has the manual edits."""
    downtime = ("-e", "upgrade_allow_downtime=true", "-e", "renew_allow_downtime=true")
    for playbook, arguments in (("renew_certificates", downtime), ("rolling_restart", downtime)):
        if problem := play(site, playbook, *arguments).problem():
            return f"{playbook}: {problem}"
    if EDITED_FLAG not in site.on(PLANE, "cat", API_MANIFEST):
        return f"{EDITED_FLAG} is lost"
    if site.kubectl("get", "node", WORKER, "-o", "jsonpath={.status.capacity.pods}") != KUBELET_FLAG.partition("=")[2]:
        return f"{KUBELET_FLAG} is lost"
    return play(site, "diff", "-e", "diff_fail=true").problem()


def _edit_inventory(site: Site, change: Callable[[dict[str, Any]], object]) -> None:
    path = site.inventory / "adopted.yml"
    content = yaml.safe_load(path.read_text(encoding="utf-8"))
    change(content["all"])
    path.write_text(yaml.safe_dump(content, sort_keys=False), encoding="utf-8")


def first_vip(site: Site) -> str:
    """The control plane becomes its own load balancer."""
    _edit_inventory(site, lambda every: every["vars"].update(kube_vip=site.settings.vip, kube_api_port=8443))
    _edit_inventory(site, lambda every: every["children"].update(kube_lb={"hosts": {PLANE: {}}}))
    return problem_of(play(site, "change_endpoint")) or refused(
        play(site, "adopt", "-e", "adopt_rollback=true"), f"is now {site.settings.vip}:8443"
    )


def grow(site: Site) -> str:
    nodes.up(site.settings, list(NEW_PLANES))
    hosts = {name: {"ansible_host": site.settings.node(name).address} for name in NEW_PLANES}
    _edit_inventory(site, lambda every: every["children"]["kube_control_plane"]["hosts"].update(hosts))
    problem = problem_of(play(site, "add_nodes", "-e", f"nodes={','.join(NEW_PLANES)}"))
    lacking = [] if problem else [name for name in NEW_PLANES if EDITED_FLAG not in site.on(name, "cat", API_MANIFEST)]
    return problem or (f"{EDITED_FLAG} is missing on {lacking}" if lacking else "")


def steps(site: Site) -> Steps:
    return [
        ("kubeadm builds a cluster without the collection", partial(build, site)),
        ("`adopt` refuses an inventory that contradicts the cluster", partial(refuses, site)),
        ("`adopt --check` prints the inventory and changes nothing", partial(check, site)),
        ("`adopt` is killed, and `site` refuses the cluster", partial(killed, site)),
        ("`adopt` resumes, and no container restarts", partial(adopt, site)),
        ("`adopt` and `site` change nothing", partial(changes_nothing, site)),
        ("the rollback restores every file, and no container restarts", partial(roll_back, site)),
        ("`adopt` takes the cluster over again", partial(adopt, site)),
        ("`renew_certificates` and `rolling_restart` leave no difference", partial(converge, site)),
        ("`change_endpoint` gives it a VIP, and the rollback is then refused", partial(first_vip, site)),
        ("`add_nodes` grows it to three control planes", partial(grow, site)),
    ]


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    """`only` selects steps by number (empty means all)."""
    site.minutes, site.admin, site.version = MINUTES, PLANE, os.environ.get("ADOPTION_KUBE_VERSION", KUBE_VERSION)
    return numbered_steps.run(site, {1: steps(site)}, only)


def section(data: report_rows.Run) -> list[str]:
    """The campaign's section of results/details.md."""
    setup = "1 control plane and 1 worker, built with kubeadm by hand. The times are not a benchmark."
    return numbered_steps.section("Adoption", setup, data)
