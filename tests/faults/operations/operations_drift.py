# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Campaign steps for drift: manual changes, a node with a new address, and the latency figures of verify."""

from __future__ import annotations

import ipaddress
import json
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Any

from lab.shell import wait_for
from tests.e2e.support import Run, Site
from tests.faults.support.steps import Passed, StepAction, problem_of, refused

SCHEDULER = "/etc/kubernetes/manifests/kube-scheduler.yaml"
KUBELET_CONFIG, KUBELET_DEFAULTS = "/var/lib/kubelet/config.yaml", "/etc/default/kubelet"
DROP_IN = "/etc/systemd/system/kubelet.service.d/90-manual.conf"
WORKER = "w2"
ZONE = "topology.kubernetes.io/zone"
CANARY = "canary-in-a-manifest"


def diff(site: Site, inventory: Path | None = None) -> tuple[Run, set[str]]:
    """Run diff as a CI job would. Returns its differences, and what it could not compare."""
    path = site.work / "diff.json"
    path.unlink(missing_ok=True)
    run = site.play("diff", "-e", "diff_fail=true", "-e", f"output_file={path}", inventory=inventory)
    if not path.exists():
        return run, {f"no report: {run.problem()}"}
    report = json.loads(path.read_text(encoding="utf-8"))["diff"]
    found = {f"{one['host']} {one['id']}" for one in report["differences"]}
    return run, found | {f"{one['host']} {one['area']}: {one['reason']}" for one in report["unchecked"]}


def in_effect(site: Site) -> str:
    """No difference remains after an upgrade or a node replacement."""
    run, found = diff(site)
    return f"diff reports {sorted(found)}" if found else run.problem()


@contextmanager
def edited(site: Site, node: str, path: str, expression: str) -> Iterator[None]:
    """Edit a file with sed, and restore it afterwards with its old time, so that no service looks outdated."""
    saved, new = f"/run/drift-{Path(path).name}", f"{Path(path).parent}/.drift"
    site.on(
        node, "sh", "-ec", f"cp -p {path} {saved}; cp -p {path} {new}; sed -i '{expression}' {new}; mv {new} {path}"
    )
    try:
        yield
    finally:
        site.on(node, "sh", "-ec", f"cp -p {saved} {new}; mv {new} {path}; rm {saved}")


def manual_changes(site: Site) -> str:
    plane, node = site.admin, WORKER
    zone = site.get("node", node)["metadata"]["labels"][ZONE]
    scheduler = (
        rf"s/^    - kube-scheduler$/&\n    - --vmodule=a=3/; s/^    image:/    env: [{{name: A, value: {CANARY}}}]\n&/"
    )
    with (
        edited(site, plane, SCHEDULER, scheduler),
        edited(site, node, KUBELET_CONFIG, "$a podsPerCore: 77 # By hand."),
        edited(site, node, KUBELET_DEFAULTS, "s/^KUBELET_EXTRA_ARGS=/&--v=3 /"),
    ):
        site.on(node, "sh", "-c", f"printf '[Service]\\nNice=1\\n' >{DROP_IN}")
        site.kubectl("label", "--overwrite", "node", node, f"{ZONE}=elsewhere")
        try:
            report, found = diff(site)
            plan = site.play("rolling_restart", "--check")
        finally:
            site.kubectl("label", "--overwrite", "node", node, f"{ZONE}={zone}")
            site.on(node, "sh", "-c", f"rm {DROP_IN}; systemctl daemon-reload")
    discarded = {
        f"{plane} kube-scheduler:--vmodule",
        f"{plane} kube-scheduler:env=A",
        f"{node} kubelet-config:podsPerCore",
        f"{node} kubelet:{KUBELET_DEFAULTS}",
    }
    if found != {*discarded, f"{node} unmanaged:{DROP_IN}", f"{node} labels:{ZONE}"} or not report.status:
        return f"diff exits with {report.status} and reports {sorted(found)}"
    if CANARY in report.text + plan.text:
        return "the value of an environment variable was printed"
    unnamed = [one for one in discarded if "{1} ({0})".format(*one.split()) not in plan.text]
    return plan.problem() or (f"the plan does not name {unnamed}" if unnamed else "")


def address_of(site: Site, node: str) -> ipaddress.IPv4Interface:
    """The machine's own address, which a colocated VIP can precede."""
    lines = site.on(node, "ip", "-4", "-o", "address", "show", "eth0").splitlines()
    return next(one for line in lines if str((one := ipaddress.IPv4Interface(line.split()[3])).ip) != site.settings.vip)


def move(site: Site, node: str, new: ipaddress.IPv4Interface) -> None:
    """Change the machine's address, as a DHCP server would after a restart."""
    script = f"ip address del {address_of(site, node)} dev eth0; ip address add {new} dev eth0"
    site.on(node, "sh", "-ec", f"{script}; ip route replace default via {new.network[1]}; systemctl restart kubelet")


def inventory_with(site: Site, node: str, address: ipaddress.IPv4Interface) -> Path:
    def change(groups: dict[str, Any]) -> None:
        for group in groups.values():
            if node in (group.get("hosts") or {}):
                group["hosts"][node]["ansible_host"] = str(address.ip)

    directory = site.edit(change)
    # The other steps keep their settings here.
    (directory / "group_vars").unlink()
    for name in ("group_vars", "host_vars"):
        if (site.inventory / name).exists():
            (directory / name).symlink_to(site.inventory / name)
    return directory


def next_address(old: ipaddress.IPv4Interface) -> ipaddress.IPv4Interface:
    return ipaddress.IPv4Interface((int(old.ip) + 100, old.network.prefixlen))


def new_address_is_detected(site: Site) -> str:
    node = WORKER
    old = address_of(site, node)
    inventory, advice = (
        inventory_with(site, node, next_address(old)),
        (f"joined with the address {old.ip}", "move_node"),
    )
    move(site, node, next_address(old))
    try:
        problem = refused(site.play("site", inventory=inventory), *advice, f"nodes={node}")
        quick = ("-e", "verify_probe_pods=false", "-e", "verify_timeout=5")
        rows = site.play("verify", *quick, inventory=inventory).verify.get("rows", [])
        _run, found = diff(site, inventory)
    finally:
        move(site, node, old)
    wait_for(node, lambda: " Ready " in site.kubectl("get", "node", node), 120, pause=2)
    if [(row["subject"], row["status"]) for row in rows if row["check"] == "addresses"] != [(node, "fail")]:
        return "verify does not fail for the address"
    return problem or ("" if f"{node} address:kube_node_ip" in found else f"diff reports {sorted(found)}")


def replacement_adopts_address(site: Site) -> str:
    """The node is moved twice, so that it ends with its original address."""
    node = WORKER
    old = address_of(site, node)
    for address in (next_address(old), old):
        move(site, node, address)
        run = site.play("replace_node", "-e", f"nodes={node}", inventory=inventory_with(site, node, address))
        if problem := problem_of(run):
            return problem
        # Logs and exec take the same route to the kubelet.
        site.kubectl("get", "--raw", f"/api/v1/nodes/{node}/proxy/healthz")
    return ""


def latency_figures(site: Site) -> str:
    run = site.play("verify")
    figures = {row["check"]: row["found"] for row in run.verify.get("rows", [])}
    found = [f"{check}: {figures.get(check, 'missing')}" for check in ("api latency", "pod startup")]
    if problem := problem_of(run):
        return problem
    return Passed("; ".join(found)) if all("(target" in one for one in found) else "; ".join(found)


def steps(site: Site) -> list[tuple[str, StepAction]]:
    return [
        (name, partial(action, site))
        for name, action in (
            ("`diff` finds no difference on an untouched cluster", in_effect),
            ("`diff` and the plan of `rolling_restart` name manual changes", manual_changes),
            ("`site`, `verify` and `diff` detect a worker with a new address", new_address_is_detected),
            ("`replace_node` rejoins a worker at its new address", replacement_adopts_address),
            ("`verify` reports API latency and pod startup time", latency_figures),
        )
    ]
