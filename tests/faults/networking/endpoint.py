# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`change_endpoint`: a new VIP and port, a rollback, a DNS name, and the first VIP of a single control plane.

With --keep, it can resume at any step:

    python3 -m tests.faults addresses --keep --points 1-3
"""

from __future__ import annotations

import socket
from collections.abc import Callable, Collection, Iterator
from functools import partial
from typing import Any

import yaml

from lab import inventory, nodes
from tests.e2e.support import Site
from tests.e2e.upgrading import GENTLY
from tests.faults.operations import operations
from tests.faults.operations.operations_inputs import set_variables
from tests.faults.operations.operations_reboot import GAP_SECONDS, RATE, on_each
from tests.faults.support import numbered_steps
from tests.faults.support.killing import Point, interrupt
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.prober import admin_conf, probed
from tests.faults.support.steps import problem_of, refused

MACHINES, SINGLE = operations.MACHINES, ("lb1", "cp2", "w1")
CHANGE, RETIRE = "playbooks/change_endpoint.yml", ("-e", "endpoint_retire=true")
OLD, NEW, NAME, NEW_WORKER = (100, 6443), (101, 8443), "api.lab.invalid", "w3"
HALFWAY = Point("the second kubelet restarts", r"TASK \[Kubelets \| Restart the kubelet\]", 1, nth=2)
PROCESSES = "pgrep -x 'kube-apiserver|etcd|coredns' || true"
SETUP = f"Steps 1 to 10 have seven machines, and clients send {RATE:g} requests a second."


def address(site: Site, endpoint: tuple[int, int]) -> tuple[str, int]:
    return f"{site.settings.node('cp2').address.rpartition('.')[0]}.{endpoint[0]}", endpoint[1]


def use(site: Site, endpoint: tuple[int, int], **more: Any) -> None:
    vip, port = address(site, endpoint)
    set_variables(site, "endpoint", {"kube_vip": vip, "kube_api_port": port, **more})


def under_prober(site: Site, endpoint: tuple[int, int], work: Callable[[], str]) -> str:
    """No write may be lost at this endpoint, and neither the control plane nor an ordinary pod may restart."""
    before = on_each(site, PROCESSES)

    def without_restarts() -> str:
        return work() or ("etcd, an API server or CoreDNS has restarted" if on_each(site, PROCESSES) != before else "")

    return probed(site, without_restarts, RATE, GAP_SECONDS, admin_conf(site), "{}:{}".format(*address(site, endpoint)))


def kubelet_uses(site: Site, node: str, server: str) -> str:
    found = site.on(node, "grep", "server:", "/etc/kubernetes/kubelet.conf").split()[-1]
    return "" if found == f"https://{server}" else f"the kubelet of {node} uses {found}"


def responds(site: Site, endpoint: tuple[int, int]) -> bool:
    try:
        socket.create_connection(address(site, endpoint), 5).close()
    except OSError:
        return False
    return True


def preview(site: Site) -> str:
    use(site, NEW)
    problem = refused(site.play("site"), "quorum.kubeadm.change_endpoint")
    problem = problem or refused(site.play("change_endpoint", *RETIRE), "Switch to it first")
    run = site.play("change_endpoint", "--check")
    problem = problem or run.problem() or ("" if "Restart the kubelets" in run.text else "the plan was not printed")
    return problem or ("the new VIP responds" if responds(site, NEW) else "")


def switch(site: Site) -> str:
    def work() -> str:
        interrupt(site, CHANGE, HALFWAY, *GENTLY)
        return problem_of(site.play("change_endpoint", *GENTLY))

    use(site, NEW)
    return under_prober(site, OLD, work)


def keep_both(site: Site) -> str:
    problem = problem_of(site.play("site"), unchanged=True)
    return problem or ("" if responds(site, OLD) and responds(site, NEW) else "an endpoint does not respond")


def roll_back(site: Site) -> str:
    for endpoint in (OLD, NEW):
        use(site, endpoint)
        server = "{}:{}".format(*address(site, endpoint))
        if problem := problem_of(site.play("change_endpoint")) or kubelet_uses(site, "w1", server):
            return problem
    return ""


def refuse_retirement(site: Site) -> str:
    vip = address(site, OLD)[0]
    site.kubectl("create", "configmap", "pipeline", f"--from-literal=server=https://{vip}:6443")
    try:
        with socket.create_connection(address(site, OLD), 5) as client:
            run = site.play("change_endpoint", *RETIRE)
            return refused(run, "ConfigMap default/pipeline", f"connected to {vip}:6443: {client.getsockname()[0]}")
    finally:
        site.kubectl("delete", "configmap", "pipeline")


def retire(site: Site) -> str:
    return under_prober(site, NEW, lambda: problem_of(site.play("change_endpoint", *RETIRE, *GENTLY)))


def leftovers(site: Site) -> str:
    vip = address(site, OLD)[0]
    files = on_each(site, f"grep -rlwF {vip} /etc /var/lib/kubelet/*.* /var/lib/quorum-kubeadm 2>/dev/null || true")
    names = on_each(site, "openssl x509 -noout -text -in /etc/kubernetes/pki/apiserver.crt 2>/dev/null || true")
    objects = site.kubectl("get", "configmaps,pods,daemonsets", "--all-namespaces", "-o", "yaml")
    problems = [f"{node} has it in {' '.join(found.split())}" for node, found in files.items() if found]
    problems += [f"the certificate of {node} has it" for node, text in names.items() if vip in text]
    problems += ["an object has it"] if vip in objects else []
    problems += ["the old VIP responds"] if responds(site, OLD) else []
    problems += ["the controller's kubeconfig has it"] if vip in site.cluster.kubeconfig.read_text("utf-8") else []
    drift = site.play("diff", "-e", "diff_fail=true").problem()
    return "; ".join(filter(None, [*problems, drift])) or problem_of(site.play("site"), unchanged=True)


def add(site: Site, *names: str) -> str:
    nodes.up(site.settings, list(names))
    inventory.write(site.settings, site.inventory)
    return problem_of(site.play("add_nodes", "-e", f"nodes={','.join(names)}"))


def join_worker(site: Site) -> str:
    return add(site, NEW_WORKER) or kubelet_uses(site, NEW_WORKER, "{}:{}".format(*address(site, NEW)))


def to_name(site: Site) -> str:
    vip, port = address(site, NEW)
    use(site, NEW, kube_control_plane_endpoint=NAME)
    if problem := refused(site.play("change_endpoint"), f"cannot resolve {NAME}"):
        return problem
    on_each(site, f"echo '{vip} {NAME}' >>/etc/hosts")
    problem = problem_of(site.play("change_endpoint")) or kubelet_uses(site, "w1", f"{NAME}:{port}")
    return problem or problem_of(site.play("site"), unchanged=True)


def install_single(site: Site) -> str:
    """lb1 is left out of the inventory, so the endpoint is the control plane's own address."""
    operations.blank(site, site.version)
    set_variables(site, "endpoint", {"kube_vip": site.settings.node("cp2").address})
    hosts = yaml.safe_load((site.inventory / "hosts.yml").read_text("utf-8"))
    hosts["all"]["children"]["kube_lb"]["hosts"] = {}
    (site.inventory / "hosts.yml").write_text(yaml.safe_dump(hosts, sort_keys=False), "utf-8")
    return problem_of(site.play("site"))


def first_vip(site: Site) -> str:
    inventory.write(site.settings, site.inventory)
    use(site, OLD)
    own = (int(site.settings.node("cp2").address.rpartition(".")[2]), 6443)
    result = under_prober(site, own, lambda: problem_of(site.play("change_endpoint", *GENTLY)))
    return result or kubelet_uses(site, "w1", "{}:{}".format(*address(site, OLD))) or result


def groups(site: Site) -> dict[int, Steps]:
    single = Site(site.settings, SINGLE, site.work)
    single.minutes = site.minutes
    return {
        1: [
            ("`site` installs the cluster", partial(operations.install, site, site.version)),
            ("`site` refuses a new VIP and port, and `--check` prints the plan", partial(preview, site)),
            ("`change_endpoint`, killed and resumed, with clients on the old VIP", partial(switch, site)),
            ("`site` changes nothing and keeps both endpoints", partial(keep_both, site)),
            ("the change is rolled back and made again", partial(roll_back, site)),
            ("a client and a ConfigMap block the retirement", partial(refuse_retirement, site)),
            ("the old endpoint is retired, with clients on the new VIP", partial(retire, site)),
            ("no file, certificate or object has the old VIP, and there is no drift", partial(leftovers, site)),
            ("a new worker joins at the new VIP", partial(join_worker, site)),
            ("the endpoint becomes a DNS name", partial(to_name, site)),
        ],
        20: [
            ("`site` installs one control plane without a VIP", partial(install_single, single)),
            ("`change_endpoint` gives it a load balancer and a VIP", partial(first_vip, single)),
            ("two more control planes join", partial(add, single, "cp1", "cp3")),
        ],
    }


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    site.minutes = operations.MINUTES
    return numbered_steps.run(site, groups(site), only)
