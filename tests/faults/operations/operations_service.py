# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The procedure that takes a machine out of service: it stops in time, and a killed run can be resumed."""

from __future__ import annotations

import json
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import agnhost
from lab.podman import inside
from lab.releases import release
from lab.shell import wait_for
from tests.e2e.support import ADMIN_CONF, Run, Site
from tests.faults.operations.operations_reboot import QUICKLY, REBOOT, cordoned, leftovers, prepare
from tests.faults.support.killing import Point, interrupt
from tests.faults.support.objects import pod_controller
from tests.faults.support.steps import StepAction, problem_of

WORKERS, LAST, OTHERS = ["w1", "w2"], "cp1", ("cp2", "cp3")
MANIFEST, MOVED = "/etc/kubernetes/manifests/kube-apiserver.yaml", "/var/tmp/kube-apiserver.yaml"
SECONDS = 600
# The second control plane is out of HAProxy, and its components are restarting.
RENEWING = Point("during a renewal", r"TASK .*renew \| Renew, restart, and compare", 8, nth=2)
ROTATING = Point("during a rotation", r"TASK \[Control plane nodes \| Replace the files, and restart", 8, nth=2)


def stopped_with(run: Run, words: str) -> str:
    return "" if run.status and words in " ".join(run.text.split()) else f"not stopped with {words!r}: {run.end()}"


def broken_kube_proxy(site: Site) -> str:
    """Running kube-proxy pods ignore a broken configuration, and those that start after a reboot crash."""
    prepare(site)
    system = partial(site.kubectl, "-n", "kube-system")
    working = json.loads(system("get", "configmap", "kube-proxy", "-o", "json"))["data"]
    options = (*QUICKLY, "-e", f"nodes={','.join(WORKERS)}")
    system("patch", "configmap", "kube-proxy", "--type=merge", "-p", json.dumps({"data": {"config.conf": "broken"}}))
    try:
        # The second run must not take the broken pod for one that never worked.
        for _run in range(2):
            run = site.play(REBOOT, *options, "-e", "daemon_set_seconds=30")
            if problem := stopped_with(run, "kube-system/kube-proxy"):
                return problem
            if cordoned(site) != WORKERS[:1]:
                return f"cordoned: {cordoned(site)}"
    finally:
        system("patch", "configmap", "kube-proxy", "--type=merge", "-p", json.dumps({"data": working}))
        system("delete", "pod", "-l", "k8s-app=kube-proxy", "--field-selector", f"spec.nodeName={WORKERS[0]}")
    return problem_of(site.play(REBOOT, *options)) or leftovers(site, WORKERS)


def block_the_drain(site: Site) -> None:
    pod = agnhost.pod_spec(agnhost.container("hold", release(site.version).test_image)) | {"nodeName": LAST}
    site.apply(pod_controller("Deployment", "hold", pod))
    site.kubectl("rollout", "status", "deployment", "hold")
    site.kubectl("create", "pdb", "hold", "--selector=app=hold", "--min-available=1")


def is_ready(site: Site, node: str, server: str = "") -> bool:
    """Whether the API server at this address, or else the VIP, is ready."""
    direct = f"--server {server} --tls-server-name kubernetes" if server else ""
    probe = f"kubectl --kubeconfig {ADMIN_CONF} {direct} --request-timeout 5s get --raw /readyz"
    return inside(site.settings, node, probe, check=False) == "ok"


def others_are(site: Site, *, ready: bool) -> bool:
    return all(is_ready(site, name, "https://127.0.0.1:6443") == ready for name in OTHERS)


def last_api_server(site: Site) -> str:
    """The other API servers fail while a PodDisruptionBudget holds up the drain."""
    restart = ("playbooks/rolling_restart.yml", "-e", f"nodes={LAST} restart_pods=kube-apiserver drain_policy=wait")
    block_the_drain(site)
    process = site.on(LAST, "pidof", "kube-apiserver")
    with ThreadPoolExecutor(1) as pool:
        running = pool.submit(site.play, *restart)
        try:
            wait_for("the cordon", lambda: running.done() or LAST in cordoned(site), SECONDS, pause=2)
            for name in OTHERS:
                site.on(name, "mv", MANIFEST, MOVED)
            wait_for("the other API servers to stop", partial(others_are, site, ready=False), SECONDS, pause=2)
            wait_for("the VIP", partial(is_ready, site, LAST), SECONDS, pause=2)
            site.kubectl("delete", "pdb,deployment", "hold")
            problems = [
                stopped_with(running.result(), "no other control plane is fully working"),
                "" if site.on(LAST, "pidof", "kube-apiserver") == process else "the last API server has restarted",
                "" if is_ready(site, LAST) else "the VIP does not respond",
            ]
        finally:
            for name in OTHERS:
                inside(site.settings, name, f"mv {MOVED} {MANIFEST}", check=False)
    wait_for("the other API servers", partial(others_are, site, ready=True), SECONDS, pause=2)
    # Their kubelets use the local API server, so they may have missed their heartbeats.
    site.kubectl("wait", "--for=condition=Ready", "node", "--all", f"--timeout={SECONDS}s")
    return "; ".join(filter(None, problems)) or problem_of(site.play(*restart))


def killed_and_resumed(site: Site, playbook: str, point: Point, first: str, *later: str) -> str:
    """`first` and `later` are the options of the killed run, and of those that follow it."""
    interrupt(site, playbook, point, "-e", first)
    for options in later:
        if problem := problem_of(site.play(playbook, "-e", options)):
            return problem
    return ""


def steps(site: Site) -> list[tuple[str, StepAction]]:
    renew = partial(killed_and_resumed, site, "renew_certificates", RENEWING, "renew_all=true", "renew_all=false")
    rotate = partial(killed_and_resumed, site, "rotate_ca", ROTATING, "rotate=etcd", "rotate=etcd", "rotate_drop=true")
    return [
        ("`reboot` stops at the first worker whose kube-proxy does not return", partial(broken_kube_proxy, site)),
        ("`rolling_restart` leaves the last API server running", partial(last_api_server, site)),
        ("`renew_certificates`, killed and resumed", renew),
        ("`rotate_ca`, killed and resumed", rotate),
    ]
