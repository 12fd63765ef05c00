# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster with a VIP moves to local proxies, outlasts an outage of both load balancers, and moves back.

With --keep, it can resume at any step:

    python3 -m tests.faults addresses --keep --points 201-203

.build/logs/local-proxies-move.log has the progress, and local-proxies-move-NN.log the output of each step's playbooks.
These logs count the steps from 1.
"""

from __future__ import annotations

import json
import time
from collections.abc import Collection, Iterator, Sequence
from functools import partial
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.units import EVICTION_GUARD_STATUS
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.lease_extension import EXTENDED_SINCE
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.node import condition, is_ready
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.eviction_guard_worker import RESPONDS
from bench import health
from bench.failover import FAILOVER
from lab import faults
from lab.releases import release
from tests.e2e import workload
from tests.e2e.observer import ADMIN_CONF
from tests.e2e.support import Site
from tests.faults.networking.proxy_lab import PROXY, ProxyLab
from tests.faults.operations import operations_outage
from tests.faults.operations.operations import SAMPLE_LESS_OFTEN
from tests.faults.operations.operations_inputs import set_variables
from tests.faults.operations.operations_outage import BALANCERS, GUARD, NOT_READY_SECONDS
from tests.faults.support.cases import containers
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.steps import Failed, Passed, eventually, problem_of, require
from tests.lanes import KUBE_VERSION

NAME = "local-proxies-move"
MACHINES = (*BALANCERS, "cp1", "w1", "w2")
OUTAGE_SECONDS, REPLICAS = 300, 2
GUARD_ACCOUNT = f"system:serviceaccount:kube-system:{GUARD}"
# What the guard's credential may do, and what it may not.
PERMISSIONS = {
    "patch leases -n kube-node-lease": "yes",
    "patch leases -n default": "no",
    "patch nodes": "no",
    "get secrets -n kube-system": "no",
    "create pods -n default": "no",
}
SETUP = "Two load balancers, one control plane and two workers."


def guard_state(lab: ProxyLab) -> set[str]:
    return set(
        lab.site.on(lab.site.admin, "systemctl", "show", "--value", "-p", "LoadState,ActiveState", GUARD).split()
    )


def guard_problem(lab: ProxyLab) -> str:
    if (state := guard_state(lab)) != {"loaded", "active"}:
        return f"the eviction guard is {sorted(state)}"
    # A service that crashes and restarts is also active. This text needs an answer to the child's own token.
    if (text := json.loads(lab.site.on(lab.site.admin, "cat", EVICTION_GUARD_STATUS))["text"]) != RESPONDS:
        return f"the eviction guard reports: {text}"
    ask = f"kubectl --kubeconfig {ADMIN_CONF} --as {GUARD_ACCOUNT} auth can-i {{}} 2>/dev/null || true"
    answers = {question: lab.site.on(lab.site.admin, "sh", "-c", ask.format(question)) for question in PERMISSIONS}
    return "" if answers == PERMISSIONS else f"the permissions of {GUARD_ACCOUNT} are {answers}"


def install(lab: ProxyLab) -> str:
    def check() -> None:
        workload.Workload(lab.site, shutdown_seconds=0).start(release(KUBE_VERSION).test_image)
        eventually(partial(guard_problem, lab), 60)

    remark = lab.install(KUBE_VERSION, lambda names: lab.on_each(names, SAMPLE_LESS_OFTEN), check)
    return Passed(f"the guard may patch node Leases, but not Nodes, pods or Secrets{remark}")


def workloads(lab: ProxyLab) -> dict[str, list[object]]:
    """The containers on the workers, except those that change_endpoint must restart."""
    found = containers(lab.site)
    return {pod: state for pod, state in found.items() if not any(word in pod for word in ("kube-proxy", "flannel"))}


def change_endpoint(lab: ProxyLab, *options: str, proxies: bool) -> str:
    """Returns the note for the step."""
    set_variables(lab.site, "endpoint", {"kube_local_proxy": proxies})
    eventually(lab.unready)
    before = workloads(lab)
    require(sum(workload.NAME in pod for pod in before) == REPLICAS, f"the application does not run: {list(before)}")
    run = lab.run("change_endpoint", *options)
    # In a repeated step, the playbook may have nothing left to do, and then runs no verify.
    problem = problem_of(run if run.verify else lab.run("verify"))
    require(not problem, problem)
    after = workloads(lab)
    disturbed = [pod for pod, state in before.items() if after.get(pod) != state]
    require(not disturbed, f"evicted or restarted: {', '.join(disturbed)}")
    eventually(partial(lab.clients_problem, PROXY if proxies else f"{lab.site.settings.vip}:6443"), 20)
    note = f"{len(before)} pods on the workers kept their containers"
    return Passed(note if run.verify else "an earlier attempt had changed the endpoint")


def to_proxies(lab: ProxyLab) -> str:
    result = change_endpoint(lab, proxies=True)
    eventually(lab.backends_problem, 20)
    require(guard_state(lab) == {"not-found", "inactive"}, f"the eviction guard is {sorted(guard_state(lab))}")
    return result


def ready_since(lab: ProxyLab) -> dict[str, str]:
    """A node that is not Ready even for a moment gets a new time, so no polling is needed."""
    nodes = [node for node in lab.site.get("nodes")["items"] if is_ready(node)]
    return {node["metadata"]["name"]: condition(node, "Ready")["lastTransitionTime"] for node in nodes}


def replica_nodes(lab: ProxyLab) -> list[str]:
    pods = lab.site.get("pods", "-l", f"app={workload.NAME}")["items"]
    return [pod["spec"]["nodeName"] for pod in pods if is_ready(pod) and "deletionTimestamp" not in pod["metadata"]]


def seconds_to_fail_over(lab: ProxyLab, victim: str) -> float:
    def problem() -> str:
        others = [node for node in replica_nodes(lab) if node != victim]
        return "" if len(others) == REPLICAS else f"the pods of {victim} have not returned"

    began = time.monotonic()
    faults.kill(lab.site.settings, [victim])
    eventually(problem, 2 * FAILOVER.most)
    return time.monotonic() - began


def lose_the_load_balancers(lab: ProxyLab) -> str:
    site = lab.site
    health.heal(site.cluster)
    eventually(lab.unready)
    before = ready_since(lab)

    def watch(until: float, without: Sequence[str] = ()) -> None:
        time.sleep(max(0.0, began + until - time.monotonic()))
        now = ready_since(lab)
        lost = [name for name in before if name not in without and now.get(name) != before[name]]
        require(not lost, f"{', '.join(lost)} did not stay Ready")

    faults.kill(site.settings, BALANCERS)
    began = time.monotonic()
    try:
        require(not site.cluster.vip_answers(6443, 1.0), "the VIP still responds")
        site.kubectl("rollout", "restart", f"deployment/{workload.NAME}")
        site.kubectl("rollout", "status", f"deployment/{workload.NAME}", "--timeout=90s")
        notes = [f"rolled out in {time.monotonic() - began:.0f} s"]
        lab.progress(notes[-1])
        # Both workers must first outlast the time after which they would be NotReady with the VIP.
        watch(NOT_READY_SECONDS)
        victim = replica_nodes(lab)[0]
        seconds = seconds_to_fail_over(lab, victim)
        notes.append(f"the pod of {victim} was ready elsewhere after {seconds:.0f} s")
        lab.progress(notes[-1])
        faults.start(site.settings, [victim])
        eventually(lab.unready)
        watch(OUTAGE_SECONDS, [victim])
        notes.append(f"{victim} returned, and the other nodes stayed Ready for {time.monotonic() - began:.0f} s")
    finally:
        health.heal(site.cluster)
    health.wait_healthy(site.cluster)
    note = "; ".join(notes)
    return Passed(note) if seconds <= FAILOVER.most else Failed(f"the pod took more than {FAILOVER.most} s", note)


def to_vip(lab: ProxyLab) -> str:
    result = change_endpoint(lab, proxies=False)
    eventually(partial(guard_problem, lab), 60)
    return result


def extension_rows(rows: Sequence[dict[str, Any]]) -> list[str]:
    return [row["found"] for row in rows if row["check"] == "eviction guard" and "extending" in row["found"]]


def show_the_guard(lab: ProxyLab) -> str:
    site = lab.site
    read = partial(operations_outage.read, site)

    def extended() -> dict[str, str]:
        leases = [one["metadata"] for one in read("leases", "-A") if one["metadata"]["name"] in lab.workers]
        return {lease["name"]: lease.get("annotations", {}).get(EXTENDED_SINCE, "") for lease in leases}

    before, ready = extended(), ready_since(lab)
    with operations_outage.stopped(site, "haproxy", BALANCERS):
        eventually(lambda: "the guard extends no Lease" if extended().items() & before.items() else "", 60)
        shown = {"status": extension_rows(lab.status()["problems"])}
        run, _cause = lab.play("verify", "verify_probe_pods=false", "verify_timeout=5")
        shown["verify"] = extension_rows(run.verify.get("rows", ()))
    health.wait_healthy(site.cluster)
    eventually(partial(lab.clients_problem, f"{site.settings.vip}:6443"), 90)
    require(all(shown.values()), f"the guard is not shown as extending Leases: {shown}")
    require(ready_since(lab) == ready, "a node did not stay Ready")
    return Passed(shown["verify"][0])


def retire_proxies(lab: ProxyLab) -> str:
    result = change_endpoint(lab, "endpoint_retire=true", "endpoint_watch_seconds=3", proxies=False)
    listening = lab.on_each([*lab.planes, *lab.workers], f"ss -Htln src {PROXY}")
    require(not any(listening.values()), f"a proxy still listens: {listening}")
    return result


def groups(lab: ProxyLab) -> dict[int, Steps]:
    named = (
        ("`site` installs a cluster with a VIP and the eviction guard", install),
        ("`change_endpoint` moves it to local proxies, and removes the guard", to_proxies),
        ("both load balancers are off for five minutes", lose_the_load_balancers),
        ("`change_endpoint` moves it back to the VIP", to_vip),
        ("`status` and `verify` show that the guard extends Leases", show_the_guard),
        ("the proxies are retired", retire_proxies),
    )
    return {1: [(name, partial(step, lab)) for name, step in named]}


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    lab = ProxyLab(site, NAME)
    return lab.rows(groups(lab), only)
