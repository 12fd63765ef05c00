# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Adopt three control planes that run their own keepalived and HAProxy, take the VIP over, and replace one.

With --keep, each step can run alone. Steps 206 and 207 can be left out together:

    python3 -m tests.faults adoption --keep --points 201-205
    python3 -m tests.faults adoption --keep --points 208
"""

from __future__ import annotations

import json
import secrets
import shutil
import time
from collections.abc import Callable, Collection, Iterator
from functools import partial

import yaml

from lab import faults, nodes
from lab.podman import inside
from lab.shell import parallel
from tests.e2e.observer import ADMIN_CONF
from tests.e2e.support import Site
from tests.faults.adoption import adoption, adoption_cluster
from tests.faults.adoption.adoption_cluster import EXTRAS, PLANE, PREFLIGHT, WAIT_SECONDS, shell
from tests.faults.adoption.adoption_ha_cluster import PLANES
from tests.faults.support import numbered_steps
from tests.faults.support.cases import UNSEEN_SECONDS
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.prober import admin_conf, probed
from tests.faults.support.steps import problem_of, refused
from tests.hand_built_balancer import HAPROXY, KEEPALIVED, PASSWORD, PORT, balancer_files

GAP_SECONDS, RATE = 2.0, 5.0
NINE_YEARS = 9 * 365 * 86400
SETUP = (
    "3 control planes, built with kubeadm by hand, with certificates for ten years. Each runs HAProxy, and "
    f"keepalived with VRRP 2, multicast, a password and preemption. A client sends {RATE:g} requests a second to "
    "the VIP, and a gap is the longest time without an answer."
)


def balancer_of(site: Site, node: str) -> dict[str, str]:
    backends = {name: site.settings.node(name).address for name in PLANES}
    interface = site.on(node, "ip", "-o", "address", "show", "to", backends[node]).split()[1]
    return balancer_files(site.settings.vip, interface, backends, is_first=node == PLANE)


def _prepare(site: Site, node: str) -> None:
    adoption_cluster.install(site, node)
    for path, text in balancer_of(site, node).items():
        shell(site, node, f"mkdir -p $(dirname {path}); cat >{path}", text)
    shell(site, node, "systemctl enable -q haproxy keepalived; systemctl restart haproxy keepalived")


def _kubeadm(site: Site, node: str, command: str, text: str) -> None:
    script = f"(umask 077; cat >/run/k.yaml); kubeadm {command} --config /run/k.yaml {PREFLIGHT}; rm /run/k.yaml"
    shell(site, node, script, text)


def build(site: Site) -> str:
    """The inventory lists only the machines. They run the workloads, because there is no worker."""
    shutil.rmtree(site.inventory, ignore_errors=True)
    site.cluster.recreate()
    site.admin = PLANE
    hosts = yaml.safe_load((site.inventory / "hosts.yml").read_text(encoding="utf-8"))
    del hosts["all"]["children"]
    hosts["all"]["vars"] = {
        name: value for name, value in hosts["all"]["vars"].items() if name not in ("kube_vip", "kube_api_port")
    } | {"kube_kubeconfig": str(site.cluster.kubeconfig), "kube_timeout_factor": 3}
    hosts["all"]["hosts"] = {name: {"ansible_host": site.settings.node(name).address} for name in PLANES}
    (site.inventory / "hosts.yml").write_text(yaml.safe_dump(hosts), encoding="utf-8")
    parallel(partial(_prepare, site), PLANES)

    def own(node: str) -> dict[str, object]:
        return {"certificateKey": key, "localAPIEndpoint": {"advertiseAddress": site.settings.node(node).address}}

    key, (cluster, *others) = secrets.token_hex(32), adoption_cluster.init_documents(site.version)
    cluster |= {"controlPlaneEndpoint": f"{site.settings.vip}:{PORT}", "certificateValidityPeriod": "87600h"}
    init = {"apiVersion": cluster["apiVersion"], "kind": "InitConfiguration", **own(PLANE)}
    command = "init --upload-certs --skip-certificate-key-print --skip-token-print"
    _kubeadm(site, PLANE, command, yaml.safe_dump_all([init, cluster, *others]))
    shell(site, PLANE, f"kubectl --kubeconfig {ADMIN_CONF} apply -f -", adoption_cluster.flannel(site.version))
    for node in PLANES[1:]:
        join = json.loads(adoption_cluster.join_document(site)) | {"controlPlane": own(node)}
        _kubeadm(site, node, "join", json.dumps(join))
    site.kubectl("wait", f"--timeout={WAIT_SECONDS}s", "--for=condition=Ready", "nodes", "--all")
    site.kubectl("taint", "nodes", "--all", "node-role.kubernetes.io/control-plane-")
    site.kubectl("wait", f"--timeout={WAIT_SECONDS}s", "--for=condition=Ready", "pods", "--all", "--all-namespaces")
    site.admin = PLANES[1]
    return ""


def _missing(text: str, *words: str) -> str:
    missing = [word for word in words if word not in " ".join(text.split())]
    return f"not said: {'; '.join(missing)}" if missing else ""


def adopt(site: Site) -> str:
    if problem := adoption.verified(site, "adopt"):
        return problem
    written = (site.inventory / "adopted.yml").read_text(encoding="utf-8")
    return _missing(written, "kube_certificate_valid_days: 3650", "served by keepalived on cp", "adopt_vip=true")


def warns(site: Site) -> str:
    list_balancers(site, listed=False)
    run = site.play("reboot", "--check", "-e", f"nodes={PLANE}")
    return run.problem() or _missing(run.text, "keepalived", "adopt_vip=true")


def list_balancers(site: Site, *, listed: bool) -> None:
    group: dict[str, object] = {"children": {"kube_control_plane": {}}} if listed else {}
    adoption.edit_inventory(site, lambda every: every["children"].update(kube_lb=group))


def _has_one_holder(site: Site) -> str:
    holders = site.cluster.vip_holders(PLANES)
    return "" if len(holders) == 1 else f"the VIP is on {holders}"


def site_is_refused(site: Site) -> str:
    list_balancers(site, listed=True)
    return refused(site.play("site", "--check"), "adopt_vip=true")


def take_over(site: Site) -> str:
    list_balancers(site, listed=True)
    run = site.play("adopt", "-e", "adopt_vip=true")
    left = [node for node in PLANES if "auth_pass" in site.on(node, "cat", KEEPALIVED)]
    problem = (
        problem_of(run) if run.status or run.verify else "it was already taken over: continue with step 206 or 208"
    )
    problems = [problem, f"the original instance remains on {left}" if left else "", _has_one_holder(site)]
    return "; ".join(filter(None, [*problems, "the password is printed" * (PASSWORD[:8] in run.text)]))


def roll_back(site: Site) -> str:
    list_balancers(site, listed=True)
    if problem := site.play("adopt", "-e", "adopt_vip_rollback=true").problem():
        return problem
    list_balancers(site, listed=False)
    differing = [
        f"{node}: {path}"
        for node in PLANES
        for path in (KEEPALIVED, HAPROXY)
        if site.on(node, "cat", path).strip() != balancer_of(site, node)[path].strip()
    ]
    return f"not restored: {differing}" if differing else _has_one_holder(site)


def replace(site: Site) -> str:
    """The fresh machine must become a load balancer, and get certificates for ten years."""
    if inside(site.settings, PLANE, f"ls -d {EXTRAS}", check=False):
        faults.kill(site.settings, [PLANE])
        recreate_at = time.monotonic() + UNSEEN_SECONDS
        nodes.recreate(site.settings, [PLANE])
        time.sleep(max(0.0, recreate_at - time.monotonic()))
    if problem := problem_of(site.play("replace_node", "-e", f"nodes={PLANE}")):
        return problem
    checks = {
        "it is not a load balancer": "systemctl -q is-active keepalived && systemctl -q is-active haproxy",
        "its certificate is not valid for nine years": (
            f"openssl x509 -checkend {NINE_YEARS} -in /etc/kubernetes/pki/apiserver.crt >/dev/null"
        ),
    }
    failed = [
        text for text, script in checks.items() if not inside(site.settings, PLANE, f"{script} && echo ok", check=False)
    ]
    return "; ".join(failed) or _has_one_holder(site)


def under_prober(site: Site, work: Callable[[Site], str]) -> str:
    return probed(site, partial(work, site), RATE, GAP_SECONDS, admin_conf(site), f"{site.settings.vip}:{PORT}")


def steps(site: Site) -> Steps:
    return [
        ("kubeadm builds a cluster behind its own keepalived and HAProxy", partial(build, site)),
        ("`adopt` takes it over, and reports the VIP", partial(adopt, site)),
        ("`site` changes nothing", lambda: problem_of(site.play("site"), unchanged=True)),
        ("`reboot --check` warns, and `site` names the takeover", lambda: warns(site) or site_is_refused(site)),
        ("`adopt_vip` puts the VIP under `kube_lb`", partial(under_prober, site, take_over)),
        ("`adopt_vip_rollback` restores the original files", partial(under_prober, site, roll_back)),
        ("`adopt_vip` takes the VIP over again", partial(under_prober, site, take_over)),
        ("the first control plane is destroyed and replaced", partial(replace, site)),
    ]


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    """`only` selects steps by number (empty means all)."""
    site.minutes, site.admin = adoption.MINUTES, PLANES[1]
    return numbered_steps.run(site, {1: steps(site)}, only)
