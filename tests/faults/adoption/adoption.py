# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Adopt a cluster that was built by hand, make it highly available, upgrade it, and destroy its first control plane.

It needs the lab's bundles of 1.32.3, 1.33.4 and 1.34.3. Steps 20 and later roll back an adoption, on a new cluster of
the default release. With --keep, it can resume at any step:

    python3 -m tests.faults adoption --keep --points 1-3
"""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Collection, Iterator
from functools import partial
from pathlib import Path
from typing import Any

import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import release_for
from bench.probing import WARM_UP
from lab import faults, nodes
from tests.e2e.support import Site
from tests.faults.adoption import adoption_client, adoption_cluster
from tests.faults.adoption.adoption_cluster import API_MANIFEST, EDITED_FLAG, KUBELET_FLAG, MACHINES, PLANE, WORKER
from tests.faults.adoption.adoption_workload import LEDGER, SHOP, traffic
from tests.faults.support import numbered_steps
from tests.faults.support.killing import Point, interrupt
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.prober import admin_conf, probed
from tests.faults.support.steps import Passed, StepAction, outcome, problem_of, refused
from tests.lanes import KUBE_VERSION

MINUTES = 40
NEW_PLANES = ("cp2", "cp3")
UPGRADES = ("1.33.4", "1.34.3")
VIP_PORT = 8443
WATCH_SECONDS = 90
# This limit finds outages. The benchmarks measure short gaps, on an idle host.
GAP_SECONDS = 5.0
# More requests would leave a busy host with two cores no time for the playbooks.
RATE = 1.0
# The worker is done, and the control plane has containerd's new files but not yet the kubelet's.
KILL = Point("on the control plane", r"TASK \[.*Kubelet \| Configure the service", nth=2)
FILES = """
find /etc/apt /etc/containerd /etc/default /etc/kubernetes /etc/modules-load.d /etc/sysctl.d /etc/systemd/system \
    /etc/tmpfiles.d \
    $(test -e /etc/kubernetes/kubelet.env && echo /usr/local/bin /var/lib/kubelet/config.yaml /var/lib/kubelet/*.env) \
    /opt/cni/bin /usr/bin/kube* /usr/bin/c*t*r* /usr/bin/runc $(ls /usr/bin/etcd* 2>/dev/null) \
    \\( -type f -exec sha256sum {} + -printf '%m %u %p\\n' \\) -o -type l -printf '%p -> %l\\n'
apt-mark showhold
"""
# adopt replaces kubespray's proxy. While it converts etcd's only member, the leaders may lose their Leases and restart.
RUNNING = """
pods=nginx-proxy
grep -qsx 'ETCD_INITIAL_CLUSTER=[^,]*' /etc/etcd.env && pods="$pods kube-controller-manager kube-scheduler"
ids=$(for pod in $pods; do ctr -n k8s.io containers list -q 'labels."io.kubernetes.pod.name"~='$pod; done 2>/dev/null)
ctr -n k8s.io tasks list 2>/dev/null | awk -v ids="$(echo $ids)" '$3 == "RUNNING" && !index(ids, $1) {print $1, $2}'
"""
SETUP = (
    f"1 control plane and 1 worker, built with kubeadm by hand. Clients send {RATE:g} request a second to the "
    f"API, and {adoption_client.RATE} to each workload. `{SHOP}` has two replicas. `{LEDGER}` has a local volume "
    "on the only worker, so it stops while that node is drained. A gap is the longest time without an answer, and "
    "the load is the host's five-minute average."
)


def _lines(site: Site, script: str) -> list[str]:
    machines = [name for name in site.cluster.names if name not in site.cluster.groups.get("lb", ())]
    return sorted(f"{node}: {line}" for node in machines for line in site.on(node, "sh", "-c", script).splitlines())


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
    return (
        f"changed: {'; '.join(differing)[:900]}" if differing else Passed(f"{len(now['containers'])} containers kept")
    )


def build(site: Site) -> str:
    site.cluster.recreate()
    (site.inventory / "adopted.yml").unlink(missing_ok=True)
    return adoption_cluster.build(site)


def refuses(site: Site) -> str:
    """The lab's inventory has a VIP, which this cluster does not use. The later steps get a plain list of hosts."""
    problem = refused(site.play("adopt"), "the inventory's kube_vip does not describe the cluster")
    hosts = yaml.safe_load((site.inventory / "hosts.yml").read_text(encoding="utf-8"))
    del hosts["all"]["vars"]["kube_vip"]
    hosts["all"]["vars"] |= {"kube_kubeconfig": str(site.cluster.kubeconfig), "kube_timeout_factor": 3}
    del hosts["all"]["children"]
    hosts["all"]["hosts"] = {name: {"ansible_host": site.settings.node(name).address} for name in MACHINES}
    (site.inventory / "hosts.yml").write_text(yaml.safe_dump(hosts), encoding="utf-8")
    return problem


def record_baseline(site: Site) -> None:
    _baseline(site).write_text(json.dumps(_state(site)), encoding="utf-8")


def forget_stopped_containers(site: Site) -> None:
    """New ones stay out of the baseline, because a rollback stops etcd's static pod."""
    before = json.loads(_baseline(site).read_text(encoding="utf-8"))
    kept = sorted(set(before["containers"]) & set(_lines(site, RUNNING)))
    _baseline(site).write_text(json.dumps(before | {"containers": kept}), encoding="utf-8")


def verified(site: Site, playbook: str, *arguments: str) -> str:
    """In a repeated step, the playbook may have nothing left to do, and then runs no verify."""
    run = site.play(playbook, *arguments)
    return problem_of(run if run.status or run.verify else site.play("verify"))


def check(site: Site) -> str:
    record_baseline(site)
    run = site.play("adopt", "--check")
    missing = [text for text in ("event-ttl: 2h0m0s", KUBELET_FLAG, "add_nodes") if text not in run.text]
    if (site.inventory / "adopted.yml").exists():
        return "check mode wrote the inventory"
    return run.problem() or (f"not printed: {missing}" if missing else unchanged(site, "containers", "files"))


def killed(site: Site) -> str:
    interrupt(site, "adopt", KILL)
    return refused(site.play("site", "--check"), "an adoption or its rollback is unfinished")


def adopt(site: Site) -> str:
    return problem_of(site.play("adopt")) or unchanged(site, "containers")


def changes_nothing(site: Site) -> str:
    again = site.play("adopt")
    if again.problem() or again.changed():
        return again.problem() or f"adopt changed: {again.changed()}"
    return problem_of(site.play("site"), unchanged=True) or unchanged(site, "containers")


def roll_back(site: Site) -> str:
    return site.play("adopt", "-e", "adopt_rollback=true").problem() or unchanged(site, "containers", "files")


def under_prober(site: Site, endpoint: str, work: Callable[[], str], *, drains: bool = False) -> str:
    """No acknowledged write may be lost, and the API and the workloads must keep answering.

    drains: the worker is drained, which stops the pod with the local volume.
    """

    def with_traffic() -> str:
        with traffic(site, WORKER) as seen:
            result = work()
        gaps = {name: seen.gap[name] for name in ([SHOP] if drains else [SHOP, LEDGER])}
        problems = [result, f"{seen.lost} uploads are lost" if seen.lost else ""]
        problems += [f"{name} did not answer for {gap} s" for name, gap in gaps.items() if gap > GAP_SECONDS]
        problems += [f"{LEDGER} never answered"] if seen.failed[LEDGER] == seen.asked[LEDGER] else []
        return outcome(problems, "; ".join([*([result.note] if isinstance(result, Passed) else []), seen.note()]))

    return probed(site, with_traffic, RATE, GAP_SECONDS, admin_conf(site), endpoint)


def edit_inventory(site: Site, change: Callable[[dict[str, Any]], object]) -> None:
    path = site.inventory / "adopted.yml"
    content = yaml.safe_load(path.read_text(encoding="utf-8"))
    change(content["all"])
    path.write_text(yaml.safe_dump(content, sort_keys=False), encoding="utf-8")


def first_vip(site: Site) -> str:
    """Every control plane is also a load balancer, so that the VIP outlives the first one."""
    edit_inventory(site, lambda every: every["vars"].update(kube_vip=site.settings.vip, kube_api_port=VIP_PORT))
    edit_inventory(site, lambda every: every["children"].update(kube_lb={"children": {"kube_control_plane": {}}}))
    return problem_of(site.play("change_endpoint")) or refused(
        site.play("adopt", "-e", "adopt_rollback=true"), f"is now {site.settings.vip}:{VIP_PORT}"
    )


def edits_kept(site: Site, planes: Collection[str] = (PLANE, *NEW_PLANES)) -> str:
    lacking = [name for name in planes if EDITED_FLAG not in site.on(name, "cat", API_MANIFEST)]
    if site.kubectl("get", "node", WORKER, "-o", "jsonpath={.status.capacity.pods}") != KUBELET_FLAG.partition("=")[2]:
        return f"{KUBELET_FLAG} is lost"
    return f"{EDITED_FLAG} is missing on {lacking}" if lacking else ""


def grow(site: Site) -> str:
    nodes.up(site.settings, list(NEW_PLANES))
    hosts = {name: {"ansible_host": site.settings.node(name).address} for name in NEW_PLANES}
    edit_inventory(site, lambda every: every["children"]["kube_control_plane"]["hosts"].update(hosts))
    return problem_of(site.play("add_nodes", "-e", f"nodes={','.join(NEW_PLANES)}")) or edits_kept(site)


def runs_release(site: Site, *components: str) -> str:
    """Whether all nodes run the versions that the collection pins for site.version."""
    release = release_for(site.version)
    etcd = ("pods", "-n", "kube-system", "-l", "component=etcd")
    queries = {
        "kubelet": (("nodes",), "status.nodeInfo.kubeletVersion", site.version),
        "containerd": (("nodes",), "status.nodeInfo.containerRuntimeVersion", release.containerd),
        "etcd": (etcd, "spec.containers[0].image", f"{release.etcd}-0"),
    }
    for objects, path, wanted in map(queries.__getitem__, components):
        found = site.kubectl("get", *objects, "-o", f"jsonpath={{.items[*].{path}}}").split()
        if not found or not all(one.endswith(wanted) for one in found):
            return f"found {found} instead of {wanted}"
    return ""


def roll(site: Site, playbook: str, *components: str) -> str:
    """components: those that must have their pinned version afterwards."""
    return site.play(playbook).problem() or edits_kept(site) or runs_release(site, *components)


def upgrade_containerd(site: Site) -> str:
    """Debian's runc is in /usr/sbin, where containerd finds it first."""
    problem = roll(site, "upgrade_containerd", "containerd")
    old = [
        line
        for line in _lines(site, "/usr/sbin/runc --version | head -1")
        if release_for(site.version).runc not in line
    ]
    return problem or (f"runc was not upgraded: {old}" if old else "")


def upgrade(site: Site, version: str) -> str:
    site.version = version
    problem = roll(site, "upgrade", "kubelet", "etcd")
    if not problem:
        edit_inventory(site, lambda every: every["vars"].update(kube_version=version))
    return problem


def is_ordinary(site: Site) -> str:
    drift = site.play("diff", "-e", "diff_fail=true").problem()
    return drift or problem_of(site.play("site"), unchanged=True)


def destroy(site: Site) -> str:
    """Kill the original control plane and delete its disks. Its Node is NotReady well before the watch ends."""
    holders = site.cluster.vip_holders([PLANE, *NEW_PLANES])
    replicas = site.kubectl("get", "pods", "-l", f"app={SHOP}", "-o", "jsonpath={.items[*].spec.nodeName}").split()
    site.admin = NEW_PLANES[0]
    time.sleep(WARM_UP)
    faults.kill(site.settings, [PLANE])
    nodes.remove(site.settings, [PLANE])
    time.sleep(WATCH_SECONDS)
    return Passed(f"the VIP was on {', '.join(holders)}, and {SHOP} on {', '.join(sorted(replicas))}")


def replace(site: Site) -> str:
    site.admin = NEW_PLANES[0]
    nodes.up(site.settings, [PLANE])
    return problem_of(site.play("replace_node", "-e", f"nodes={PLANE}")) or edits_kept(site)


def steps(site: Site) -> Steps:
    direct = partial(under_prober, site, f"{site.settings.node(PLANE).address}:6443")
    at_vip = partial(under_prober, site, f"{site.settings.vip}:{VIP_PORT}")

    def draining(work: Callable[..., str], *arguments: str) -> StepAction:
        return partial(at_vip, partial(work, site, *arguments), drains=True)

    return [
        ("kubeadm builds a cluster without the collection", partial(build, site)),
        ("`adopt` refuses an inventory that contradicts the cluster", partial(refuses, site)),
        ("`adopt --check` prints the inventory and changes nothing", partial(check, site)),
        (
            "`adopt` is killed and resumed, and no container restarts",
            partial(direct, lambda: killed(site) or adopt(site)),
        ),
        (
            "`change_endpoint` gives it a VIP, and the rollback is then refused",
            partial(direct, partial(first_vip, site)),
        ),
        ("`add_nodes` grows it to three control planes", partial(at_vip, partial(grow, site))),
        ("`renew_certificates` adds the missing names", partial(at_vip, partial(roll, site, "renew_certificates"))),
        ("`rolling_restart` applies the flags and etcd's patch release", draining(roll, "rolling_restart", "etcd")),
        ("`upgrade_containerd` replaces Debian's containerd", draining(upgrade_containerd)),
        *((f"`upgrade` to {version}", draining(upgrade, version)) for version in UPGRADES),
        ("`diff` finds no drift, and `site` changes nothing", partial(is_ordinary, site)),
        ("the original control plane is destroyed", partial(at_vip, partial(destroy, site))),
        ("`replace_node` rebuilds it on a fresh machine", partial(at_vip, partial(replace, site))),
    ]


def rollback_steps(site: Site) -> Steps:
    """A second cluster has the default release, and packages with the layout of Docker's containerd.io."""

    def start() -> str:
        site.version = KUBE_VERSION
        return build(site) or refuses(site) or check(site)

    return [
        ("kubeadm builds a cluster of the default release", start),
        ("`adopt` takes it over, and no container restarts", partial(adopt, site)),
        ("`adopt` and `site` change nothing", partial(changes_nothing, site)),
        ("the rollback restores every file, and no container restarts", partial(roll_back, site)),
        ("`adopt` takes the cluster over again", partial(adopt, site)),
    ]


def resumed_version(site: Site, only: Collection[int]) -> str:
    """The version in the inventory of a resumed run, if there is one."""
    adopted = site.inventory / "adopted.yml"
    if only and 1 not in only and adopted.exists():
        return str(yaml.safe_load(adopted.read_text(encoding="utf-8"))["all"]["vars"]["kube_version"])
    return ""


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    """`only` selects steps by number (empty means all)."""
    site.minutes, site.version = MINUTES, resumed_version(site, only) or adoption_cluster.OLDEST
    site.admin = NEW_PLANES[0] if only and min(only) == len(steps(site)) else PLANE
    return numbered_steps.run(site, {1: steps(site), 20: rollback_steps(site)}, only)
