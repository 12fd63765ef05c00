# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Adopt the cluster of adoption_ha_cluster, and operate it. After each step, every original setting must be in effect.

With --keep, each step can run alone, and a failed step can run again:

    python3 -m tests.faults adoption --keep --points 101-104
"""

from __future__ import annotations

import time
from collections.abc import Callable, Collection, Iterator
from functools import partial
from ipaddress import IPv4Interface

import yaml

from lab import faults, nodes
from lab.podman import exec_argv
from lab.shell import run
from tests.e2e.support import Site
from tests.faults.adoption import adoption, adoption_ha_cluster
from tests.faults.adoption.adoption import unchanged
from tests.faults.adoption.adoption_cluster import EXTRAS, PLANE, WORKER
from tests.faults.adoption.adoption_ha_cluster import BALANCER, NODES, PLANES, PORT, lost_settings
from tests.faults.operations import operations_drift
from tests.faults.support import numbered_steps
from tests.faults.support.cases import UNSEEN_SECONDS
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.prober import admin_conf, probed
from tests.faults.support.steps import StepAction, problem_of

INSTALLED, UPGRADED = "1.36.3", "1.37.3"
FALSE_CLAIMS = ("there is no audit log", "Secrets are not encrypted at rest")
SETUP = (
    "3 control planes and 1 worker, built with kubeadm by hand behind a dedicated HAProxy and a name that only the "
    "nodes resolve. After each step, every API server must read an old Secret, encrypt a new one with the original "
    "key and apply the original audit policy, and etcd must serve its metrics to other machines."
)


def build(site: Site) -> str:
    """The inventory lists only the nodes."""
    site.version = INSTALLED
    site.cluster.recreate()
    for path in (site.inventory / "adopted.yml", *site.inventory.glob("host_vars/*")):
        path.unlink(missing_ok=True)
    hosts = yaml.safe_load((site.inventory / "hosts.yml").read_text(encoding="utf-8"))
    del hosts["all"]["vars"]["kube_vip"], hosts["all"]["children"]
    hosts["all"]["vars"] |= {"kube_kubeconfig": str(site.cluster.kubeconfig), "kube_timeout_factor": 3}
    hosts["all"]["hosts"] = {name: {"ansible_host": site.settings.node(name).address} for name in NODES}
    (site.inventory / "hosts.yml").write_text(yaml.safe_dump(hosts), encoding="utf-8")
    adoption_ha_cluster.build(site)
    return lost_settings(site)


def check(site: Site) -> str:
    adoption.record_baseline(site)
    checked = site.play("adopt", "--check")
    problems = [checked.problem(), *(f"it claims: {claim}" for claim in FALSE_CLAIMS if claim in checked.text)]
    problems += ["check mode wrote the inventory"] * (site.inventory / "adopted.yml").exists()
    problems += ["the encryption key is printed"] * (adoption_ha_cluster.encryption_key(site) in checked.text)
    return "; ".join(filter(None, problems)) or unchanged(site, "containers", "files")


def adopt(site: Site) -> str:
    """A second attempt is compared with the containers from before the first one."""
    written, key = site.inventory / "adopted.yml", adoption_ha_cluster.encryption_key(site)
    if not written.exists():
        adoption.record_baseline(site)
    adopted = site.play("adopt")
    if problem := problem_of(adopted):
        return problem
    if key in adopted.text + written.read_text(encoding="utf-8"):
        return "the encryption key is in the output or the inventory"
    return unchanged(site, "containers")


def changes_nothing(site: Site) -> str:
    return problem_of(site.play("site"), unchanged=True) or unchanged(site, "containers")


def replace(site: Site) -> str:
    """Destroy the first control plane. The fresh machine must be refused until it resolves the endpoint's name."""
    replace_node, problem = partial(site.play, "replace_node", "-e", f"nodes={PLANE}"), ""
    is_original = run(exec_argv(site.settings, PLANE, ["test", "-d", EXTRAS]), check=False).returncode == 0
    if is_original:
        faults.kill(site.settings, [PLANE])
        recreate_at = time.monotonic() + UNSEEN_SECONDS
        nodes.recreate(site.settings, [PLANE])
        time.sleep(max(0.0, recreate_at - time.monotonic()))
        early = replace_node()
        if not early.status or "cannot resolve" not in " ".join(early.text.split()):
            problem = f"a machine that cannot resolve the endpoint is not refused for that: {early.problem()}"
    adoption_ha_cluster.add_name(site, PLANE)
    return "; ".join(filter(None, [problem, problem_of(replace_node())]))


def upgrade(site: Site) -> str:
    site.version = UPGRADED
    if problem := site.play("upgrade").problem():
        return problem
    adoption.edit_inventory(site, lambda every: every["vars"].update(kube_version=UPGRADED))
    return adoption.runs_release(site, "kubelet", "etcd")


def change_address(site: Site, node: str) -> str:
    """The machine gets another address, as from a DHCP server. A second attempt keeps that address."""
    current = operations_drift.address_of(site, node)
    new = operations_drift.next_address(IPv4Interface((site.settings.node(node).address, current.network.prefixlen)))
    if current != new:
        operations_drift.move(site, node, new)
    (site.inventory / "host_vars").mkdir(exist_ok=True)
    variables = {"ansible_host": str(new.ip), "kube_node_ip": str(new.ip)}
    (site.inventory / "host_vars" / f"{node}.yml").write_text(yaml.safe_dump(variables), encoding="utf-8")
    if node in PLANES:
        adoption_ha_cluster.balance(site)
    return str(new.ip)


def move(site: Site, node: str) -> str:
    new = change_address(site, node)
    if problem := problem_of(site.play("move_node", "-e", f"nodes={node}")):
        return problem
    addresses = site.kubectl("get", "node", node, "-o", "jsonpath={.status.addresses[*].address}").split()
    return "" if new in addresses else f"the Node has the addresses {addresses}"


def rebuild(site: Site, node: str) -> str:
    uid = partial(site.kubectl, "get", "node", node, "--ignore-not-found", "-o", "jsonpath={.metadata.uid}")
    before = uid()
    rebuilt = site.play("replace_node", "-e", f"nodes={node}", "-e", "replace_anew=true")
    return problem_of(rebuilt) or ("the Node is the old one" if uid() == before else "")


def keeping_writes(site: Site, endpoint: str, work: Callable[[], str]) -> str:
    """Only the API is probed, because these steps take the workloads' client or its network away."""
    return probed(site, work, adoption.RATE, kubeconfig=admin_conf(site), endpoint=endpoint)


def steps(site: Site) -> Steps:
    endpoint = f"{site.settings.node(BALANCER).address}:{PORT}"

    def checked(work: Callable[..., str], *arguments: str) -> StepAction:
        def action() -> str:
            result = work(site, *arguments)
            return result or lost_settings(site) or result

        return action

    serving, writing = partial(adoption.under_prober, site, endpoint), partial(keeping_writes, site, endpoint)
    return [
        ("kubeadm builds a highly available cluster without the collection", partial(build, site)),
        ("`adopt --check` passes and changes nothing", partial(check, site)),
        ("`adopt` takes it over, and no container restarts", partial(serving, checked(adopt))),
        ("`site` changes nothing", partial(serving, checked(changes_nothing))),
        ("the first control plane is destroyed and replaced", partial(serving, checked(replace))),
        (f"`upgrade` to {UPGRADED}", partial(serving, checked(upgrade), drains=True)),
        ("`move_node` moves the adopted worker", partial(writing, checked(move, WORKER))),
        ("`replace_anew` rebuilds the adopted worker", partial(writing, checked(rebuild, WORKER))),
        ("`move_node` moves an adopted control plane", partial(writing, checked(move, PLANES[2]))),
        ("`replace_anew` rebuilds an adopted control plane", partial(writing, checked(rebuild, PLANES[2]))),
    ]


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    """`only` selects steps by number (empty means all)."""
    site.minutes, site.admin = adoption.MINUTES, PLANES[1]
    site.version = adoption.resumed_version(site, only) or INSTALLED
    return numbered_steps.run(site, {1: steps(site)}, only)
