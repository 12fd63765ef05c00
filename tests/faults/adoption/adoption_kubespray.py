# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Adopt a cluster with kubespray's default layout, and operate it. Every original setting must stay in effect.

Step 301 builds an imitation. The other steps also accept a lab on which kubespray itself has built cp1 to cp3 and w1.
With --keep, each step can run alone:

    python3 -m tests.faults adoption --keep --points 301-305
    FAULTS_LAB_NAME=NAME python3 -m tests.faults adoption --keep --points 302-319

Steps 301 to 306 also run with one control plane, which is faster and needs only the default release's bundle: set
ADOPTION_CONTROL_PLANES=1.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import time
from collections.abc import Callable, Collection, Iterator
from functools import partial
from pathlib import Path
from typing import Any

import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer import local_proxy
from lab import faults, inventory, nodes
from lab.podman import inside
from lab.releases import release
from tests.e2e.support import Site
from tests.faults.adoption import adoption, adoption_ha, adoption_kubespray_cluster, adoption_workload
from tests.faults.adoption.adoption import VIP_PORT, unchanged
from tests.faults.adoption.adoption_cluster import PLANE, WAIT_SECONDS, WORKER, shell
from tests.faults.adoption.adoption_ha import UPGRADED
from tests.faults.adoption.adoption_ha_cluster import OLD_SECRET, PLANES, PORT
from tests.faults.adoption.adoption_kubespray_cluster import (
    API_FLAGS,
    ETC,
    ETCD_SSL,
    ETCD_TUNING,
    KUBECTL,
    PROXY_POD,
    SSL,
    members,
    planes,
)
from tests.faults.support import numbered_steps
from tests.faults.support.cases import UNSEEN_SECONDS
from tests.faults.support.killing import Point, interrupt
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.steps import Passed, StepAction, problem_of, refused

MACHINES = (*PLANES[: int(os.environ.get("ADOPTION_CONTROL_PLANES", len(PLANES)))], WORKER)
NEW_WORKER = "w2"
# With one control plane, the campaign ends before the upgrade.
INSTALLED = adoption_ha.INSTALLED if PLANES[1] in MACHINES else UPGRADED
# One member is converted, and the next one is being restarted.
KILL = Point("on the second etcd member", r"TASK \[.*etcd_member \| Restart the member", seconds=3, nth=2)
PRINTED = (
    "set up with kubespray",
    "HAProxy replaces the static pod",
    "member etcd1 becomes kubeadm's static pod, named cp1",
)
# The lab's values would hide those that adopt derives.
DERIVED = ("kube_control_plane_kubelet_config", "kube_control_plane_kube_proxy_config")
KUBELET_FIELDS = (
    "clusterDNS", "evictionHard", "kubeReserved", "maxPods", "nodeStatusReportFrequency", "podPidsLimit",
    "serializeImagePulls", "shutdownGracePeriod", "systemReserved",
)  # fmt: skip
ETCD_SETTINGS = "cat /proc/$(pgrep -xo etcd)/cmdline /proc/$(pgrep -xo etcd)/environ | tr '\\0' '\\n'"
ETCD_CA = f"cat {ETC}/pki/etcd/ca.crt 2>/dev/null || cat {ETCD_SSL}/ca.pem"
SETUP = (
    "Control planes with etcd as a host service, and 1 worker. There are 3, unless step 302 says otherwise. "
    "It also says whether kubespray built them or they imitate its layout."
)


def build(site: Site) -> str:
    site.version = INSTALLED
    shutil.rmtree(site.inventory, ignore_errors=True)
    site.cluster.recreate()
    return adoption_kubespray_cluster.build(site)


def _originals(site: Site) -> Path:
    return site.cluster.work / "kubespray-settings.json"


def _settings(site: Site) -> dict[str, Any]:
    """The values that depend on the tool that built the cluster."""
    settings: dict[str, Any] = {"the old Secret": site.kubectl("get", "secret", OLD_SECRET, "-ojsonpath={.data}")}
    for node in (*planes(site), WORKER):
        kubelet = json.loads(site.kubectl("get", "--raw", f"/api/v1/nodes/{node}/proxy/configz"))["kubeletconfig"]
        settings |= {f"{node}: the kubelet's {field}": kubelet.get(field) for field in KUBELET_FIELDS}
    return settings | {f"{node}: etcd's CA": site.on(node, "sh", "-c", ETCD_CA).strip() for node in members(site)}


def lost_settings(site: Site) -> str:
    """The original settings that are no longer in effect, or ""."""
    before, now = json.loads(_originals(site).read_text(encoding="utf-8")), _settings(site)
    lost = [name for name in before if before[name] != now[name]]
    for node in planes(site):
        api = site.on(node, "ps", "-ww", "-o", "args=", "-C", "kube-apiserver").split()
        lost += [f"{node}: --{name}" for name, value in API_FLAGS.items() if f"--{name}={value}" not in api]
    for node in members(site):
        text = site.on(node, "sh", "-c", ETCD_SETTINGS).lower().replace("_", "-")
        etcd = re.sub(r"(?m)^(?:etcd-|--)", "", text).split()
        lost += [f"{node}: etcd's {name}" for name, value in ETCD_TUNING.items() if f"{name}={value}" not in etcd]
    return f"no longer in effect: {', '.join(lost)}" if lost else ""


def prepare(site: Site) -> str:
    """Write an inventory that lists only the nodes, start the workloads, and record the settings."""
    site.version = INSTALLED
    shutil.rmtree(site.inventory, ignore_errors=True)
    path, variables = inventory.write(site.settings, site.inventory), site.inventory / "group_vars" / "all.yml"
    hosts, lab = (yaml.safe_load(file.read_text(encoding="utf-8")) for file in (path, variables))
    variables.parent.unlink()
    variables.parent.mkdir()
    variables.write_text(yaml.safe_dump({name: lab[name] for name in lab if name not in DERIVED}), encoding="utf-8")
    del hosts["all"]["vars"]["kube_vip"], hosts["all"]["children"]
    hosts["all"]["vars"] |= {"kube_kubeconfig": str(site.cluster.kubeconfig), "kube_timeout_factor": 3}
    hosts["all"]["hosts"] = {name: {"ansible_host": site.settings.node(name).address} for name in site.cluster.names}
    path.write_text(yaml.safe_dump(hosts), encoding="utf-8")
    site.cluster.kubeconfig.parent.mkdir(mode=0o700)
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": OLD_SECRET}, "stringData": {"value": "old"}}
    documents = [secret, *adoption_workload.documents(release(site.version).test_image, WORKER)]
    shell(site, site.admin, f"{KUBECTL} apply -f -", yaml.safe_dump_all(documents))
    wait = partial(site.kubectl, "wait", "--all", "--all-namespaces", f"--timeout={WAIT_SECONDS}s")
    wait("--for=condition=Available", "deployments")
    wait("--for=condition=Ready", "pods")
    _originals(site).write_text(json.dumps(_settings(site)), encoding="utf-8")
    adoption.record_baseline(site)
    is_real = inside(site.settings, PLANE, f"ls {ETC}/kubeadm-config.yaml", check=False).strip()
    origin = "built by kubespray" if is_real else "an imitation"
    return lost_settings(site) or Passed(f"{origin}; control planes: {len(planes(site))}")


def check(site: Site) -> str:
    run = site.play("adopt", "--check")
    missing = [text for text in PRINTED if text not in " ".join(run.text.split())]
    return run.problem() or (f"not printed: {missing}" if missing else unchanged(site, "containers", "files"))


def killed(site: Site) -> str:
    interrupt(site, "adopt", KILL)
    return unchanged(site, "containers")


def uses_proxies(site: Site, port: int, workers: Collection[str] = (WORKER,)) -> str:
    """The places that do not have the local proxy on this port, or ""."""
    stored = partial(site.kubectl, "get", "configmap", "-ojsonpath={.data}")
    texts = {
        **{name: stored(name, "-nkube-system") for name in ("kubeadm-config", "kube-proxy")},
        "cluster-info": stored("cluster-info", "-nkube-public"),
        **{f"{node}: admin.conf": site.on(node, "grep", "server:", f"{ETC}/admin.conf") for node in planes(site)},
        **{f"{node}: kubelet.conf": site.on(node, "grep", "server:", f"{ETC}/kubelet.conf") for node in workers},
    }
    wrong = [name for name, text in texts.items() if not re.search(rf"(127\.0\.0\.1|localhost):{port}\b", text)]
    listeners = (
        f"ss -Hltnp 'sport = :{port}' | grep -o 'pid=[0-9]*' | sed 's|pid=\\(.*\\)|/proc/\\1/cgroup|' | xargs -r cat"
    )
    for node in workers:
        if "haproxy.service" not in site.on(node, "sh", "-c", f"test -e {PROXY_POD} || {listeners}"):
            wrong.append(f"{node}: haproxy.service")
    return f"not at the local proxy: {', '.join(wrong)}" if wrong else ""


def _downtime(site: Site) -> tuple[str, ...]:
    return ("-e", "allow_downtime=true") if len(members(site)) < len(PLANES) else ()


def adopt(site: Site) -> str:
    problem = adoption.verified(site, "adopt", *_downtime(site))
    return problem or uses_proxies(site, PORT) or unchanged(site, "containers")


def join_worker(site: Site) -> str:
    nodes.up(site.settings, [NEW_WORKER])
    host = {NEW_WORKER: {"ansible_host": site.settings.node(NEW_WORKER).address}}
    adoption.edit_inventory(site, lambda every: every["children"]["kube_node"]["hosts"].update(host))
    return (
        problem_of(site.play("site"))
        or uses_proxies(site, PORT, (WORKER, NEW_WORKER))
        or problem_of(site.play("site"), unchanged=True)
    )


def roll_back(site: Site) -> str:
    """A node that adopt has not taken over rules out a rollback. Its join has moved a pod of CoreDNS."""
    if f" {NEW_WORKER}:" in (site.inventory / "adopted.yml").read_text(encoding="utf-8"):
        if problem := problem_of(site.play("remove_node", "-e", f"nodes={NEW_WORKER}")):
            return problem
        adoption.edit_inventory(site, lambda every: every["children"]["kube_node"]["hosts"].pop(NEW_WORKER))
        nodes.remove(site.settings, [NEW_WORKER])
        adoption.forget_stopped_containers(site)
    run = site.play("adopt", "-e", "adopt_rollback=true", *_downtime(site))
    return run.problem() or unchanged(site, "containers", "files")


def change_port(site: Site) -> str:
    adoption.edit_inventory(site, lambda every: every["vars"].update(kube_local_proxy_port=local_proxy.PORT))
    return problem_of(site.play("change_endpoint")) or uses_proxies(site, local_proxy.PORT)


def retire(site: Site) -> str:
    if problem := problem_of(site.play("change_endpoint", "-e", "endpoint_retire=true")):
        return problem
    return f"{WORKER} still listens on {PORT}" if site.on(WORKER, "ss", "-Hltn", f"sport = :{PORT}").strip() else ""


def add_vip(site: Site) -> str:
    kubelet = partial(site.on, WORKER, "pgrep", "-xo", "kubelet")
    before = kubelet()
    adoption.edit_inventory(
        site, lambda every: every["vars"].update(kube_vip=site.settings.vip, kube_api_port=VIP_PORT)
    )
    adoption.edit_inventory(
        site, lambda every: every["children"].update(kube_lb={"children": {"kube_control_plane": {}}})
    )
    problem = problem_of(site.play("change_endpoint")) or uses_proxies(site, local_proxy.PORT)
    return problem or ("the kubelet has restarted" if kubelet() != before else "")


def replace(site: Site) -> str:
    """Destroy the first control plane. A second attempt keeps the fresh machine."""
    if inside(site.settings, PLANE, "ls /etc/etcd.env", check=False).strip():
        faults.kill(site.settings, [PLANE])
        recreate_at = time.monotonic() + UNSEEN_SECONDS
        nodes.recreate(site.settings, [PLANE])
        time.sleep(max(0.0, recreate_at - time.monotonic()))
    return problem_of(site.play("replace_node", "-e", f"nodes={PLANE}"))


def upgrade(site: Site) -> str:
    if problem := adoption_ha.upgrade(site):
        return problem
    manifests = "".join(site.on(node, "sh", "-c", f"cat {ETC}/manifests/*") for node in PLANES)
    if SSL in manifests or ETCD_SSL in manifests:
        return "a manifest still has one of kubespray's certificate directories"
    return site.play("diff", "-e", "diff_fail=true").problem()


def renew(site: Site) -> str:
    return problem_of(site.play("renew_certificates", "-e", "renew_all=true"))


def restore(site: Site) -> str:
    """An object that is newer than the backup must be gone afterwards."""
    if problem := site.play("backup_etcd").problem():
        return problem
    listing = "ls /var/backups/kubernetes/*.db 2>/dev/null"
    found = [(path, node) for node in PLANES for path in inside(site.settings, node, listing, check=False).split()]
    snapshot, host = max(found, key=lambda entry: entry[0].rpartition("-")[2])
    marker = f"newer-{time.time_ns()}"
    site.kubectl("create", "configmap", marker)
    run = partial(site.play, "restore_etcd", "-e", f"snapshot={snapshot} snapshot_host={host}")
    asked = run()
    words = re.search(r"confirm=\S+", asked.text)
    if not words:
        return f"no confirmation is printed: {asked.text[-1500:]}"
    if problem := run("-e", words[0]).problem():
        return problem
    return "the newer object still exists" if site.kubectl("get", "cm", marker, "--ignore-not-found").strip() else ""


def move(site: Site) -> str:
    """The kubelet listens only on its node's address, so the run is refused until its setting has the new one too."""
    adopted, old = site.inventory / "adopted.yml", f" address: {site.settings.node(WORKER).address}\n"
    if old in (text := adopted.read_text(encoding="utf-8")):
        new = adoption_ha.change_address(site, WORKER)
        if problem := refused(site.play("move_node", "-e", f"nodes={WORKER}"), "its kubelet would listen only on"):
            return problem
        adopted.write_text(text.replace(old, f" address: {new}\n"), encoding="utf-8")
    return adoption_ha.move(site, WORKER)


def keeping_settings(site: Site, work: Callable[[Site], str]) -> StepAction:
    def action() -> str:
        result = work(site)
        return result or lost_settings(site) or result

    return action


def steps(site: Site) -> Steps:
    checked = partial(keeping_settings, site)
    first = partial(adoption.under_prober, site, f"{site.settings.node(PLANE).address}:{PORT}")
    second = partial(adoption.under_prober, site, f"{site.settings.node(PLANES[1]).address}:{PORT}")
    vip = partial(adoption.under_prober, site, f"{site.settings.vip}:{VIP_PORT}")
    return [
        ("kubeadm builds a cluster with kubespray's layout", partial(build, site)),
        ("the workloads start", partial(prepare, site)),
        ("`adopt` takes over the nodes and the worker's proxy, and no other container restarts", checked(adopt)),
        ("`adopt` and `site` change nothing", checked(adoption.changes_nothing)),
        ("`site` joins a new worker without a VIP, and then changes nothing", checked(join_worker)),
        ("the rollback restores every file and the proxy, and no container restarts", checked(roll_back)),
        ("`adopt --check` prints the conversion of etcd and changes nothing", partial(check, site)),
        ("`adopt` is killed while it converts etcd", partial(first, checked(killed))),
        ("`adopt` resumes, and no container restarts", partial(first, checked(adopt))),
        ("the rollback keeps the API available", partial(first, checked(roll_back))),
        ("`adopt` takes the cluster over again", partial(first, checked(adopt))),
        ("`change_endpoint` gives the control planes a proxy, on another port", checked(change_port)),
        ("the first control plane is destroyed and replaced", partial(second, checked(replace))),
        ("`change_endpoint` retires the old port", checked(retire)),
        ("`change_endpoint` adds a VIP, and no kubelet restarts", checked(add_vip)),
        (f"`upgrade` to {UPGRADED} leaves no difference", partial(vip, checked(upgrade), drains=True)),
        ("`renew_certificates` renews everything", partial(vip, checked(renew))),
        ("`restore_etcd` restores a new backup", checked(restore)),
        ("`move_node` moves the worker", checked(move)),
    ]


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    """`only` selects steps by number (empty means all)."""
    site.minutes, site.admin = adoption.MINUTES, planes(site)[:2][-1]
    site.version = adoption.resumed_version(site, only) or INSTALLED
    return numbered_steps.run(site, {1: steps(site)}, only)
