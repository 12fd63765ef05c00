# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The life of the README's cluster, from one machine to a restore on new addresses, while kubectl is probed.

Each step needs the cluster that the previous one has left. With --keep, it can resume at any step:

    python3 -m tests.faults quick-start --keep --points 1-3

.build/logs/quick-start.log has the progress, and quick-start-NN.log the commands of each step with their output.
"""

from __future__ import annotations

import time
from collections.abc import Collection, Iterator
from dataclasses import replace
from functools import partial
from urllib.parse import urlsplit

from bench.operations import PLANNED_SECONDS
from lab.podman import containers, inside
from lab.releases import RELINKED
from tests import quick_start
from tests.e2e.support import Site
from tests.faults.first_use import first_use
from tests.faults.first_use import quick_start_recovery as recovery
from tests.faults.first_use.first_use_lab import INVENTORY
from tests.faults.first_use.first_use_runbooks import commands
from tests.faults.first_use.first_use_tasks import UPGRADE
from tests.faults.first_use.quick_start_lab import NODES, PLANES, RATE, RATE_WITHOUT_LIMIT, QuickStartLab, playbook
from tests.faults.networking.proxy_lab import context_servers
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.steps import require
from tests.lanes import KUBE_VERSION

NAME = "quick-start"
MACHINES, ADDED, WORKER = ("cp1",), ("cp2", "cp3"), "w1"
COLLEAGUE = f"{INVENTORY}/.kube/alice.kubeconfig"
# How long kubectl is probed through the DNS name with a dead machine, and how long each process may take.
DEAD_SECONDS, PATIENCE_SECONDS = 45.0, 60.0
SETUP = (
    "One cluster with local proxies and no VIP, on the machines and the controller of `first-use`. "
    f"`kubectl get nodes` starts with the unedited kubeconfig every {1 / RATE:g} s in planned operations, "
    f"where the limit for its longest gap is {PLANNED_SECONDS:g} s, and otherwise every "
    f"{1 / RATE_WITHOUT_LIMIT:g} s. It has CPU priority, as do etcd, the API servers and the proxies. "
    "The servers have none during the recovery. The limits of "
    f"`recover_quorum` are {recovery.PREVIEW_SECONDS:g} s for the preview, and {recovery.FIRST_WRITE_SECONDS:g} s "
    "until the first write. The long-running client is the official Python client, which loads the kubeconfig "
    "once. It and the DNS name have no limit."
)


def install(lab: QuickStartLab) -> None:
    start = quick_start.read([lab.address(name) for name in MACHINES])
    lab.start_again(MACHINES)
    first_use.init_from_archive(lab, replace(start, init=f"{start.init} -e kube_version={RELINKED}"), MACHINES)
    lab.add_overrides()
    lab.provide_kubectl()
    lab.run(start.site)
    problem = first_use.listing_problem(lab, start.kubectl, MACHINES)
    require(not problem, problem)


def grow(lab: QuickStartLab) -> None:
    lab.assign({name: name for name in lab.once("machines", lambda: lab.create(ADDED))}, PLANES, NODES)
    # The comment that init writes above this variable asks for that.
    lab.set_variables(kube_certificates_renewal_allow_downtime=None)
    with lab.probed(PLANNED_SECONDS):
        lab.run(playbook("add_nodes", f"nodes={','.join(ADDED)}"))
    lab.check_cluster()


def add_worker(lab: QuickStartLab) -> None:
    lab.once("machines", lambda: lab.create([WORKER]))
    lab.assign({WORKER: WORKER}, NODES)
    with lab.probed(PLANNED_SECONDS):
        lab.run(playbook("add_nodes", f"nodes={WORKER}"))
    lab.check_cluster()


def upgrade_command() -> str:
    """The manual's command that follows the backup and the preview. It takes the version from the inventory."""
    return commands(UPGRADE)[2]


def upgrade(lab: QuickStartLab) -> None:
    lab.set_variables(kube_version=KUBE_VERSION)
    with lab.long_running_client(), lab.probed(PLANNED_SECONDS):
        lab.run(upgrade_command())
    lab.check_kubelets(KUBE_VERSION)
    lab.check_cluster()


def reboot(lab: QuickStartLab) -> None:
    def boots() -> dict[str, object]:
        existing = containers(lab.site.settings)
        return {machine: existing[machine].started for machine in map(lab.machine, lab.hosts())}

    before = lab.once("boots", boots)
    with lab.long_running_client(), lab.probed(PLANNED_SECONDS):
        lab.run(playbook("reboot"))
    lab.prepare(list(before))
    skipped = [machine for machine, started in boots().items() if started == before[machine]]
    require(not skipped, f"not rebooted: {', '.join(skipped)}")
    lab.check_cluster()


def replace_current_host(lab: QuickStartLab) -> None:
    old, (new,) = lab.once("old", lab.current_host), lab.spare_machines(1)
    lab.assign({new: new}, PLANES, NODES)
    with lab.probed(PLANNED_SECONDS):
        lab.run(playbook("replace_node", f"nodes={old}", f"replacement={new}"))
    lab.power_off([lab.machine(old)])
    lab.delete_host(old)
    lab.check_cluster()
    lab.note(f"{new} replaced {old}, and the kubeconfig points to {lab.current_host()}")


def use_dns_name(lab: QuickStartLab) -> None:
    """Clients try the addresses in order, so only the first one's machine can disturb them."""
    name, planes = lab.dns_name("k8s"), lab.hosts(PLANES)
    lab.controller.resolve(name, *planes.values())
    records = "".join(f"{address} {name}\\n" for address in planes.values())
    for machine in map(lab.machine, lab.hosts()):
        inside(lab.site.settings, machine, f"grep -qF {name} /etc/hosts || printf '{records}' >>/etc/hosts")
    lab.set_variables(kube_control_plane_endpoint=name)
    with lab.probed(PLANNED_SECONDS):
        lab.run(playbook("change_endpoint"))
    lab.run(playbook("kubeconfig", "kubeconfig_user=alice", "kubeconfig_role=cluster-admin"))
    colleague = lab.controller.path(COLLEAGUE)
    server = next(iter(context_servers(colleague).values()))
    require(urlsplit(server).hostname == name, f"the colleague's kubeconfig points to {server}")
    with lab.probed(kubeconfig=colleague):
        lab.run(playbook("rolling_restart", f"nodes={next(iter(planes))}", "restart_pods=kube-apiserver"))


def lose_first_address(lab: QuickStartLab) -> None:
    colleague = lab.controller.path(COLLEAGUE)
    with lab.probe(colleague, RATE_WITHOUT_LIMIT, kill_seconds=PATIENCE_SECONDS) as probe:
        lab.power_off([lab.machine(next(iter(lab.hosts(PLANES))))])
        died = time.monotonic()
        time.sleep(DEAD_SECONDS)
    later = [attempt for attempt in probe.attempts if attempt.start > died]
    durations = sorted(attempt.end - attempt.start for attempt in later)
    lab.measured("kubectl's longest gap", probe.longest_gap().seconds)
    lab.note(f"each of {len(later)} commands took {durations[0]:.1f} to {durations[-1]:.1f} s")
    errors = [attempt.error for attempt in later if attempt.error]
    require(not errors, f"{len(errors)} of {len(later)} commands failed: {errors[:1]}")


def groups(lab: QuickStartLab) -> dict[int, Steps]:
    named = (
        ("the README on one machine", install),
        ("`add_nodes`: three control plane nodes", grow),
        ("`add_nodes`: a worker", add_worker),
        ("`upgrade`", upgrade),
        ("`reboot` of all machines", reboot),
        ("`replace_node` of the running machine that the kubeconfig points to", replace_current_host),
        ("the kubeconfig's machine dies, and `status` moves it", recovery.lose_current_host),
        ("a second control plane node dies: `recover_quorum`, previewed and confirmed", recovery.recover_quorum),
        ("the printed commands, with both replacements running on new addresses", recovery.follow_printed_commands),
        ("`restore_cluster` is refused while the worker reaches the old cluster", recovery.refuse_restore),
        ("all three are lost, and restored on new addresses", recovery.restore_cluster),
        ("a DNS name with three addresses, then a colleague's kubectl during a restart", use_dns_name),
        ("a colleague's kubectl while the name's first address is dead", lose_first_address),
    )
    return {1: [(name, partial(lab.step, action)) for name, action in named]}


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    # A lab for monitors has the package repository.
    settings = replace(site.settings, monitored=True, isolated=True)
    lab = QuickStartLab(Site(settings, MACHINES, site.work, RELINKED), NAME)
    if min(only, default=1) > 1:
        lab.update_collection()
    return lab.rows(groups(lab), only, continues_after=lab.completed)
