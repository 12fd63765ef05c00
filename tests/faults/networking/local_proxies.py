# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster without a VIP, in two routed subnets that drop VRRP: ingress, API gaps, an upgrade and replacements.

With --keep, it can resume at any step:

    python3 -m tests.faults local-proxies --keep --points 1-3

.build/logs/local-proxies.log has the progress, and local-proxies-NN.log the output of each step's playbooks.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from functools import partial

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import Playbook, read_step
from bench.probing import RATE
from lab import addons, faults, inventory, nodes
from lab.podman import containers
from lab.releases import RELINKED, release
from tests.e2e import workload
from tests.e2e.support import Site
from tests.e2e.upgrading import members
from tests.faults.addons.addons_apps import ingress, request
from tests.faults.networking import local_proxies_gaps, local_proxies_network, local_proxies_operations
from tests.faults.networking.proxy_lab import PROXY, ProxyLab, changed_hosts, programs
from tests.faults.operations.operations import SAMPLE_LESS_OFTEN
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.steps import Passed, eventually, require
from tests.lanes import KUBE_VERSION

NAME = "local-proxies"
# These steps alone need no Traefik, which takes long to compile.
ONLY_FAULTS = {1, 3}
MACHINES = ("cp1", "cp2", "cp3", "w1", "w2")
ABSENT, HOST = "w2", f"{workload.NAME}.{addons.DOMAIN}"
# HAProxy stays, because a bundle installs no packages.
REMOVE_PACKAGES = "dpkg --purge keepalived >/dev/null"
HAS_KEEPALIVED = "command -v keepalived || true"
REPORTED = re.compile(rf"\b{ABSENT}\b.{{0,300}}\bprox.{{0,300}}quorum\.kubeadm\.site")
SETUP = (
    "Three control planes and two workers in two routed subnets that drop VRRP. "
    f"Clients send {RATE:g} requests a second through the proxy of {local_proxies_gaps.CLIENT}."
)


def prepare(lab: ProxyLab, names: Sequence[str]) -> None:
    lab.on_each(names, f"set -e\n{REMOVE_PACKAGES}\n{SAMPLE_LESS_OFTEN}")


def install(lab: ProxyLab, *, with_ingress: bool) -> str:
    site = lab.site

    def prepare_all(names: Sequence[str]) -> None:
        problem = local_proxies_network.problem(site.settings, "w1", ["cp1", "cp2"])
        require(not problem, problem)
        prepare(lab, names)
        if with_ingress:
            addons.prepare(site.settings, ["traefik"], [RELINKED, KUBE_VERSION], site.inventory)

    remark = lab.install(RELINKED, prepare_all)
    eventually(partial(lab.clients_problem, PROXY), 20)
    lab.check_proxies()
    for name, sockets in lab.on_each(lab.workers, "ss -Htnp state established dport = :6443").items():
        require(programs(sockets) == {"haproxy"}, f"on {name}, {sorted(programs(sockets))} connect to the API servers")
    require(not any(lab.on_each(MACHINES, HAS_KEEPALIVED).values()), "keepalived was installed")
    return Passed(f"VRRP is dropped; the kubelets, kube-proxy and flannel are connected to {PROXY}{remark}")


def unanswered(lab: ProxyLab) -> str:
    settings = lab.site.settings
    silent = [
        f"{'HTTPS' if ca else 'HTTP'} on {name}"
        for name in lab.workers
        for ca in (None, addons.certificate(settings.cache))
        if not (request(settings.node(name).address, HOST, "/hostname", ca=ca) or b"").startswith(b"shop-")
    ]
    return f"no response through {', '.join(silent)}" if silent else ""


def serve_application(lab: ProxyLab) -> str:
    """The application is deleted again, because its pods would slow down every drain."""
    objects = workload.manifests(release(lab.site.version).test_image, shutdown_seconds=0)
    objects.append(ingress(workload.NAME, "default", HOST, workload.NAME, 80, "Prefix"))
    with lab.site.api() as api:
        for one in objects:
            api.apply(one)
        eventually(partial(unanswered, lab), 90)
        for one in objects:
            api.delete(one)
    before = lab.site.cluster.processes()
    changed = changed_hosts(lab.verified("site"))
    require(not changed, f"the second site has changed {', '.join(changed)}")
    require(lab.site.cluster.processes() == before, "the second site has restarted a process")
    return Passed(f"HTTP and HTTPS on {' and '.join(lab.workers)}")


def replace_control_plane(lab: ProxyLab, old: str, new: str) -> str:
    """Returns the playbook's output, or "" if an earlier attempt has completed the replacement."""
    site = lab.site
    if old not in lab.planes:
        return ""
    if new not in lab.planes:
        nodes.up(site.settings, [new])
        prepare(lab, [new])
        inventory.write(site.settings, site.inventory)
    run = lab.run("replace_node", f"nodes={old}", f"replacement={new}")
    lab.remove(old)
    found = sorted(members(site))
    require(found == lab.planes, f"etcd's members are {found}")
    return run.text


def replace_with_all_up(lab: ProxyLab, old: str, new: str) -> str:
    replace_control_plane(lab, old, new)
    lab.check_proxies()
    return ""


def repair_absent_worker(lab: ProxyLab) -> str:
    """Run the command that verify prints for the worker, and return it."""
    if not containers(lab.site.settings)[ABSENT].running:
        faults.start(lab.site.settings, [ABSENT])
    eventually(lambda: "" if lab.backends_problem([ABSENT]) else f"{ABSENT} has missed nothing", 30)
    eventually(lab.unready)
    run, _cause = lab.play("verify", "verify_probe_pods=false", "verify_timeout=5")
    rows = [row for row in run.verify.get("rows", ()) if row["status"] == "fail" and row["subject"] == ABSENT]
    commands = [action for row in rows for action in read_step(row).actions if isinstance(action, Playbook)]
    require(commands, f"verify prints no playbook for {ABSENT}: {rows or run.problem()}")
    lab.verified(commands[0].name, arguments=commands[0].arguments())
    return " ".join([commands[0].name, *commands[0].arguments()])


def replace_without_worker(lab: ProxyLab, old: str, new: str) -> str:
    if old in lab.planes and containers(lab.site.settings)[ABSENT].running:
        faults.kill(lab.site.settings, [ABSENT])
    output = replace_control_plane(lab, old, new)
    eventually(partial(lab.backends_problem, [name for name in lab.site.cluster.names if name != ABSENT]), 20)
    command = repair_absent_worker(lab)
    lab.check_proxies()
    if output and not REPORTED.search(" ".join(output.split())):
        return f"replace_node has not printed the command that repairs {ABSENT}"
    return Passed(f"`{command}` repaired {ABSENT}" + ("" if output else "; an earlier attempt ran the replacement"))


def groups(lab: ProxyLab, *, with_ingress: bool = True) -> dict[int, Steps]:
    title = f"`site` installs the cluster{' and Traefik' if with_ingress else ''}"
    return {
        1: [
            (title, partial(install, lab, with_ingress=with_ingress)),
            ("an application responds, and `site` changes nothing", partial(serve_application, lab)),
            ("control planes lose power and freeze", partial(local_proxies_gaps.faults, lab)),
            ("`upgrade`", partial(local_proxies_gaps.upgrade, lab)),
            (f"cp4 replaces cp1 while {ABSENT} is off", partial(replace_without_worker, lab, "cp1", "cp4")),
            ("cp5 replaces cp2", partial(replace_with_all_up, lab, "cp2", "cp5")),
            ("cp6 replaces cp3", partial(replace_with_all_up, lab, "cp3", "cp6")),
        ],
        8: local_proxies_operations.steps(lab),
    }


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    # A lab for monitors has the package repository.
    lab = ProxyLab(Site(replace(site.settings, routed=True, monitored=True), MACHINES, site.work), NAME)
    # The faults are healed even if a gap was too long.
    return lab.rows(groups(lab, with_ingress=set(only) != ONLY_FAULTS), only, continues_after=(3,))
