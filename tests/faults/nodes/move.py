# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Move workers and control planes to new addresses: planned, killed halfway, and after the old address is gone.

With --keep, it can resume at any step:

    python3 -m tests.faults addresses --keep --points 101-104
"""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Iterator
from functools import partial
from ipaddress import IPv4Interface

import yaml

from lab.podman import inside
from tests.e2e.support import Site
from tests.faults.operations import operations_drift
from tests.faults.operations.operations import MINUTES, blank
from tests.faults.operations.operations_reboot import RATE, cordoned, on_each
from tests.faults.support import numbered_steps
from tests.faults.support.killing import Point, interrupt
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.prober import admin_conf, probed
from tests.faults.support.steps import problem_of, refused
from tests.lanes import KUBE_VERSION

MACHINES = ("lb1", "lb2", "cp1", "cp2", "cp3", "w1", "w2")
SINGLE = ("cp1", "w1")
MOVE = "playbooks/move_node.yml"
DOWNTIME = ("-e", "allow_downtime=true")
DURING_THE_SWITCH = Point("while the static pods are stopped", r"TASK \[Move \| Switch to the new address", 8)
# The container runtime writes /etc/hosts. On a real machine, it belongs to the operator.
SEARCH = "grep -rlwF --exclude=hosts {address} /etc /var/lib/kubelet/kubeadm-flags.env || true"
JOIN_FLAG = re.compile(r'"--initial-cluster=[^"]*"')
MEMBERS = (
    "curl -sS -m 10 --cacert {pki}/ca.crt --cert {pki}/healthcheck-client.crt --key {pki}/healthcheck-client.key "
    "-d '{{}}' https://127.0.0.1:2379/v3/cluster/member/list"
).format(pki="/etc/kubernetes/pki/etcd")
SETUP = "Steps 101 to 105 have seven machines. The others have one control plane, so the API is down while it moves."


def install(site: Site) -> str:
    blank(site, KUBE_VERSION)
    for path in site.inventory.glob("host_vars/*"):
        path.unlink()
    return problem_of(site.play("site"))


def install_single(site: Site) -> str:
    """The control plane is also its own load balancer."""
    blank(site, KUBE_VERSION)
    for path in site.inventory.glob("host_vars/*"):
        path.unlink()
    path = site.inventory / "hosts.yml"
    content = yaml.safe_load(path.read_text(encoding="utf-8"))
    content["all"]["children"]["kube_lb"] = {"hosts": {site.admin: {}}}
    content["all"]["vars"]["kube_api_port"] = 8443
    path.write_text(yaml.safe_dump(content), encoding="utf-8")
    return problem_of(site.play("site"))


def set_inventory(site: Site, node: str, address: IPv4Interface) -> None:
    (site.inventory / "host_vars").mkdir(exist_ok=True)
    (site.inventory / "host_vars" / f"{node}.yml").write_text(f"ansible_host: {address.ip}\n", encoding="utf-8")


def addresses(site: Site, node: str) -> tuple[IPv4Interface, IPv4Interface]:
    """The current address and the next one. A second move returns the node to its first address."""
    old = operations_drift.address_of(site, node)
    first = IPv4Interface((site.settings.node(node).address, old.network.prefixlen))
    return old, operations_drift.next_address(old) if old == first else first


def identity(site: Site, node: str) -> tuple[str, dict[str, str]]:
    """The Node's UID and the ID of each etcd member."""
    members = json.loads(inside(site.settings, site.admin, MEMBERS))["members"]
    uid = site.kubectl("get", "node", node, "-o", "jsonpath={.metadata.uid}")
    return uid, {one["name"]: one["ID"] for one in members}


def traces(site: Site, old: IPv4Interface) -> list[str]:
    """Every file, object and etcd member that still has the old address."""
    pattern = re.compile(rf"\b{re.escape(str(old.ip))}\b")
    files = on_each(site, SEARCH.format(address=old.ip))
    found = [f"{name}:{path}" for name, paths in files.items() for path in paths.split()]
    objects = site.get("configmaps,nodes,pods,endpointslices", "-A")["items"]
    # Until a member restarts, its mirror pod shows the --initial-cluster flag that the guard has replaced.
    texts = {f"{one['kind']} {one['metadata']['name']}": JOIN_FLAG.sub("", json.dumps(one)) for one in objects}
    found += [name for name, text in texts.items() if pattern.search(text)]
    return found + ["etcd's member list"] * bool(pattern.search(inside(site.settings, site.admin, MEMBERS)))


def aftermath(site: Site, node: str, old: IPv4Interface, before: tuple[str, dict[str, str]]) -> str:
    """Check the cluster once the old address is gone. site ends with verify, which tests the pod network."""
    selectors = ("-l", "k8s-app=kube-proxy", "--field-selector", f"spec.nodeName={node}")
    pod = site.kubectl("-n", "kube-system", "get", "pods", *selectors, "-o", "name").strip()
    problems = [
        "" if site.kubectl("-n", "kube-system", "logs", pod).strip() else f"{pod} has no log",
        f"the Node or an etcd member was replaced: {after}" if (after := identity(site, node)) != before else "",
        f"still with {old.ip}: {', '.join(left)}" if (left := traces(site, old)) else "",
        f"cordoned: {names}" if (names := cordoned(site)) else "",
        problem_of(site.play("site"), unchanged=True),
    ]
    return "; ".join(filter(None, problems))


def previews(site: Site) -> str:
    old, new = addresses(site, "cp1")
    nothing = site.play(MOVE, "-e", "nodes=w1")
    if nothing.status or nothing.changed() or "Nothing to do" not in nothing.text:
        return nothing.problem() or f"a node with its address is not left alone: {nothing.changed()}"
    site.on("cp1", "ip", "address", "add", str(new), "dev", "eth0")
    set_inventory(site, "cp1", new)
    try:
        problem = refused(site.play("site"), "move_node", "nodes=cp1")
        check = site.play(MOVE, "-e", "nodes=cp1", "--check")
    finally:
        site.on("cp1", "ip", "address", "del", str(new), "dev", "eth0")
        set_inventory(site, "cp1", old)
    is_shown = f"Move cp1 from {old.ip} to {new.ip}" in check.text and not check.changed()
    return problem or check.problem() or ("" if is_shown else "--check does not print the plan, or reports changes")


def remove_address(site: Site, node: str, old: IPv4Interface, new: IPv4Interface) -> str:
    """etcd's gateway must keep responding without a restart.

    It dials a listener at random, so the test looks at all of the node's connections to itself. The member must not
    lose its peers either.
    """
    wanted = f"src {old.ip} and ( dst {new.ip} or dport = :2380 )"
    doomed = site.on(node, "ss", "-Htnp", "state", "established", *wanted.split())
    promote = "echo 1 >/proc/sys/net/ipv4/conf/eth0/promote_secondaries"
    inside(site.settings, node, f"{promote}; ip address del {old} dev eth0")
    if not node.startswith("cp"):
        return ""
    if doomed.strip():
        return f"{node} connects to itself or to an etcd peer from {old.ip}: {' '.join(doomed.split())[:300]}"
    for address in ("127.0.0.1", str(new.ip)):
        inside(site.settings, node, MEMBERS.replace("127.0.0.1", address))
    return ""


def moved(site: Site, node: str, *options: str, planned: bool = True, killed: Point | None = None) -> str:
    """Move the node under the prober. planned: whether the machine has both addresses during the run."""
    (old, new), before = addresses(site, node), identity(site, node)
    options = ("-e", f"nodes={node}", *options)

    def work() -> str:
        set_inventory(site, node, new)
        if planned:
            site.on(node, "ip", "address", "add", str(new), "dev", "eth0")
        else:
            operations_drift.move(site, node, new)
        if killed:
            interrupt(site, MOVE, killed, *options)
        if problem := problem_of(site.play(MOVE, *options)):
            return problem
        return (remove_address(site, node, old, new) if planned else "") or aftermath(site, node, old, before)

    return probed(site, work, RATE, kubeconfig=admin_conf(site))


def no_drift(site: Site) -> str:
    """The edited manifests must be the ones that kubeadm generates for the new addresses."""
    return site.play("diff", "-e", "diff_fail=true").problem()


def groups(site: Site) -> dict[int, Steps]:
    single = Site(site.settings, SINGLE, site.work)
    single.admin, single.minutes = SINGLE[0], MINUTES
    return {
        1: [
            ("`site` installs the cluster", partial(install, site)),
            ("`site` names `move_node`, and `--check` prints the plan", partial(previews, site)),
            ("a control plane moves, killed and resumed", partial(moved, site, "cp1", killed=DURING_THE_SWITCH)),
            ("a control plane that has lost its address moves", partial(moved, site, "cp3", planned=False)),
            ("`diff` finds no difference after the moves", partial(no_drift, site)),
        ],
        10: [
            ("`site` installs one control plane that is its own load balancer", partial(install_single, single)),
            ("a worker moves", partial(moved, single, "w1")),
            ("the only control plane moves", partial(moved, single, "cp1", *DOWNTIME)),
            ("the only control plane moves after losing its address", partial(moved, single, "cp1", planned=False)),
            ("a worker that has lost its address moves", partial(moved, single, "w1", planned=False)),
            ("`diff` finds no difference after these moves", partial(no_drift, single)),
        ],
    }


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    """`only` selects steps by number (empty means all)."""
    site.minutes = MINUTES
    return numbered_steps.run(site, groups(site), only)
