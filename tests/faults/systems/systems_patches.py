# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of the campaign `systems` that patch etcd, flannel and runc, with the settings that `status` prints."""

from __future__ import annotations

import json
from dataclasses import replace
from pathlib import Path
from typing import Any

from bench.operations import PLANNED_SECONDS
from lab import bundle
from lab.podman import containers, inside
from lab.releases import release
from tests import scheduled_job
from tests.faults.first_use.first_use_lab import ANSIBLE_WARNING
from tests.faults.first_use.quick_start_lab import QuickStartLab, playbook
from tests.faults.support.steps import require
from tests.lanes import KUBE_VERSION

# Each has a module in lab/go. The cluster starts with the older flannel, and with the pinned runc and etcd.
NEWER, OLDER = {"runc": "1.5.4", "etcd": "3.7.5"}, {"flannel": "0.28.4"}
PATCHES = {**NEWER, "flannel": release(KUBE_VERSION).flannel}
SUFFIX = "-other-patches"


def publish(cache: Path) -> str:
    """Build the versions that the collection does not pin, and return the name of their bundle."""
    bundle.make_bundle(cache, replace(release(KUBE_VERSION), **NEWER, **OLDER), SUFFIX)
    return KUBE_VERSION + SUFFIX


def behind(lab: QuickStartLab) -> dict[str, dict[str, Any]]:
    lab.shell(playbook("status", "output_file=$PWD/status.json"))
    status = json.loads(lab.controller.path("status.json").read_text("utf-8"))["status"]
    return {entry["component"]: entry for entry in status["updates"]["behind"]}


def container_ids(lab: QuickStartLab, *owners: str) -> dict[str, str]:
    """The containers of pods that a drain leaves running. Static pods are owned by their Node."""
    pods = json.loads(lab.kubectl("get", "pods", "--all-namespaces", "-o", "json"))["items"]
    return {
        pod["metadata"]["name"]: status["containerID"]
        for pod in pods
        if pod["metadata"]["ownerReferences"][0]["kind"] in owners
        for status in pod["status"]["containerStatuses"]
    }


def roll(lab: QuickStartLab, component: str, name: str, *kept: str) -> None:
    """Patch one component under the prober. kept: the kinds of owners whose pods must keep running."""
    lab.set_variables(**{f"kube_{component}_version": PATCHES[component]})
    before = container_ids(lab, *kept)
    with lab.probed(PLANNED_SECONDS):
        lab.run(playbook(name))
    after = container_ids(lab, *kept)
    restarted = [pod for pod in before if after.get(pod) != before[pod]]
    require(not restarted, f"{', '.join(restarted)} restarted")
    lab.note(f"{len(before)} containers kept running")


def status_before(lab: QuickStartLab) -> None:
    found = behind(lab)
    require({name: found.get(name, {}).get("target") for name in PATCHES} == PATCHES, f"status has {found}")
    lab.note("; ".join(entry["found"] for entry in found.values()))


def patch_etcd(lab: QuickStartLab) -> None:
    roll(lab, "etcd", "upgrade", "DaemonSet")
    require("etcd" not in behind(lab), "status still names etcd")


def run_job(lab: QuickStartLab) -> None:
    def boots() -> dict[str, float]:
        return {name: container.started for name, container in containers(lab.site.settings).items()}

    machine, before = lab.machine(list(lab.hosts())[-1]), boots()
    inside(lab.site.settings, machine, "touch /run/reboot-required")
    lab.set_variables(kube_flannel_version=None)
    for command in scheduled_job.commands():
        lab.run(command)
    lab.prepare([machine])
    rebooted = [name for name, started in boots().items() if started != before[name]]
    require(rebooted == [machine], f"the job has rebooted {rebooted} instead of {machine}")
    lab.check_cluster()


def never_goes_back(lab: QuickStartLab) -> None:
    before = container_ids(lab, "DaemonSet", "Node")
    lab.set_variables(kube_etcd_version=None, kube_flannel_version=OLDER["flannel"])
    try:
        for name, component in (("upgrade", "etcd"), ("upgrade_cni", "flannel")):
            ended = lab.shell(playbook(name), check=False)
            advice = f"kube_{component}_version to {PATCHES[component]}"
            require(ended.status and advice in " ".join(ended.text.split()), f"{name} has not refused: {ended.end()}")
        site = lab.shell(playbook("site"), check=False)
        others = [line for line in ANSIBLE_WARNING.findall(site.text) if "keeps its image" not in line]
        require(not site.status and not others, f"site has failed or warned: {others or site.end()}")
    finally:
        lab.set_variables(kube_etcd_version=PATCHES["etcd"], kube_flannel_version=None)
    require(container_ids(lab, "DaemonSet", "Node") == before, "a pod has restarted")
    require(not behind(lab).keys() & {"etcd", "flannel"}, "status names etcd or flannel again")


def patch_runc(lab: QuickStartLab) -> None:
    roll(lab, "runc", "upgrade_containerd", "DaemonSet", "Node")
    lab.set_variables(kube_runc_version=None)
    lab.run(playbook("upgrade_containerd"))
    require("runc" not in behind(lab), "status still names runc")
