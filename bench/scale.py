# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures the controller's cost of a no-op `site` run on many hosts, with test doubles for host-side modules."""

from __future__ import annotations

import copy
import json
import os
import re
import resource
import tempfile
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.site import prepared
from bench.cluster import BenchCluster
from bench.site import second_run
from bench.store import Results
from lab.errors import LabError
from tests.lanes import KUBE_VERSION
from tests.unit.plays.rehearsal import Rehearsal, serving

HOSTS = (10, 100, 1000)
# Matches the project's ansible.cfg.
FORKS = 50
# Two load balancers, three control planes, two workers.
FIRST = 7
RECEIPTS = {
    *prepared.RECEIPTS,
    *prepared.NODE_RECEIPTS,
    *(name for names in prepared.SOURCE_RECEIPTS for name in names),
    *prepared.CONTROL_PLANE_RECEIPTS,
    *prepared.LB_RECEIPTS,
}
# Writes the digests of the plan's inputs, which the receipts of prepared hosts must contain.
INPUTS = """
- ansible.builtin.import_playbook: phases/site_prepare.yml
  vars: {site_new: []}
- hosts: kube_site_present
  gather_facts: false
  tasks:
    - ansible.builtin.copy:
        dest: "{{ kube_kubeconfig | dirname }}/inputs.json"
        content: "{{ __kube_preflight_plan.inputs | to_json }}"
      delegate_to: localhost
      run_once: true
"""


def add_workers(plays: Rehearsal, count: int) -> list[str]:
    """Add workers like w1 to the rehearsal's world, and return their names. The caller adds their answers."""
    world = plays.world
    model, names = world.nodes["w1"], [f"w{number + 3}" for number in range(count)]
    for number, name in enumerate(names):
        world.add(name, "worker", f"10.1.{number // 250}.{number % 250 + 1}")
        identity = {"machine_id": f"{number + 1000:032x}", "product_uuid": f"00000000-0000-4000-8001-{number:012x}"}
        world.nodes[name] |= {**identity, "macs": {"eth0": f"02:00:00:01:{number // 250:02x}:{number % 250:02x}"}}
        world.nodes[name] |= {key: model[key] for key in ("units", "listening", "origin") if key in model}
        world.nodes[name]["kubernetes"] = {**copy.deepcopy(model["kubernetes"]), "node_name": name}
    # The default pod CIDR only has room for 256 nodes.
    plays.variables["kube_pod_cidr"] = "10.128.0.0/9"
    return names


def cluster_of(folder: Path, hosts: int, unreachable: int = 0) -> Rehearsal:
    """A simulated healthy cluster with this many hosts. `unreachable` is the number of workers that are down."""
    plays = serving(folder)
    world = plays.world
    names = add_workers(plays, hosts - FIRST)
    answers = plays.answers
    plays.settle(*(name for name in world.hosts if "control_plane" in world.hosts[name]["groups"]))
    plays.answers |= {name: answers[name] for name in ("etcd_info", "lb_backend")}
    for name in names[len(names) - unreachable :]:
        plays.answers["node_info"][name] = {"failed": True, "unreachable": True, "msg": "no route to host"}
    plays.forks = FORKS
    plays.forked = False
    add_receipts(plays)
    return plays


def add_receipts(plays: Rehearsal) -> None:
    """Give all hosts the receipts of an earlier run."""
    (plays.own_collection() / "playbooks/inputs.yml").write_text(INPUTS)
    if plays.play("inputs") != 0:
        raise LabError(f"the inputs could not be read:\n{plays.output[-3000:]}")
    for name, digest in json.loads((plays.folder / "inputs.json").read_text()).items():
        answer = plays.answers["node_info"][name]
        answer["node"]["receipts"] = {receipt: {"digest": "", "inputs": digest} for receipt in RECEIPTS}


class MemoryWatch(threading.Thread):
    """Measures the peak memory of all child processes together. Shared pages are counted once."""

    def __init__(self) -> None:
        super().__init__(daemon=True)
        self.peak_kib = 0
        self.ended = threading.Event()

    def run(self) -> None:
        """Measure until `ended` is set."""
        while not self.ended.wait(0.5):
            self.peak_kib = max(self.peak_kib, sum(shared_memory(pid) for pid in descendants(os.getpid())))


def descendants(parent: int) -> list[int]:
    """All descendants of a process."""
    parents = {}
    for entry in Path("/proc").iterdir():
        if entry.name.isdigit():
            try:
                parents[int(entry.name)] = int((entry / "stat").read_text().rpartition(")")[2].split()[1])
            except OSError:
                continue
    found, new = [], [parent]
    while new:
        new = [pid for pid, above in parents.items() if above in new]
        found += new
    return found


def shared_memory(pid: int) -> int:
    """A process's proportional set size in KiB, or 0 if it has exited."""
    try:
        lines = Path(f"/proc/{pid}/smaps_rollup").read_text().splitlines()
    except OSError:
        return 0
    return next((int(line.split()[1]) for line in lines if line.startswith("Pss:")), 0)


def reported(output: str) -> set[str]:
    """The hosts that `verify` reported as unreachable."""
    return set(re.findall(r"^FAIL +hosts +(\S+) +unreachable", output, re.MULTILINE))


def measure(hosts: int, unreachable: int = 0) -> dict[str, Any]:
    """Measure one run of site."""
    with tempfile.TemporaryDirectory() as folder:
        plays = cluster_of(Path(folder), hosts, unreachable)
        memory, began, before = MemoryWatch(), time.monotonic(), resource.getrusage(resource.RUSAGE_CHILDREN)
        memory.start()
        status = plays.play("site")
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        wall = time.monotonic() - began
        memory.ended.set()
        memory.join()
        changes = len(plays.order())
    spent = after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime
    lines = plays.output.splitlines()
    lost = [name for name, answer in plays.answers["node_info"].items() if answer.get("unreachable")]
    return {
        "kind": "unreachable" if unreachable else "unchanged",
        "hosts": hosts,
        "unreachable": unreachable,
        "wall": round(wall, 1),
        "cpu": round(spent, 1),
        "memory_mib": memory.peak_kib // 1024,
        "changes": changes,
        "status": status,
        # If hosts are unreachable, site finishes the rest, lists those hosts and exits with an error.
        "failed": (status != 0) != bool(lost) or not set(lost) <= reported(plays.output),
        "tail": lines[-20:],
    }


def compare(cluster: Callable[[], BenchCluster] | None, times: int, sizes: tuple[int, ...] = HOSTS) -> None:
    """Measure each size, then the largest with ten unreachable workers, then the lab."""
    results = Results("scale", "python3 -m bench scale")
    for hosts in sizes:
        results.add(measure(hosts))
    results.add(measure(max(sizes), unreachable=10))
    if cluster:
        standing = cluster()
        for _time in range(times):
            # As in the example inventories. Without it, site first reads the version from each control plane.
            results.add({**second_run(standing, "-e", f"kube_version={KUBE_VERSION}"), "kind": "lab"})
