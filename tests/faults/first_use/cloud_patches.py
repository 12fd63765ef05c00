# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of the campaign `cloud` that patch runc, etcd and flannel, with the settings that `status` prints."""

from __future__ import annotations

import json
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from bench.probing import ASKED, RATE, probing, report
from lab import bundle, nodes, quick_start
from lab.releases import release
from tests.faults.support.numbered_steps import Steps
from tests.faults.support.steps import Passed, problem_of

if TYPE_CHECKING:
    from tests.faults.first_use.cloud import CloudCampaign

# Each has a module in lab/go.
PATCHES = {"runc": "1.5.4", "etcd": "3.7.5", "flannel": "0.28.11"}
SUFFIX = "-patched"
PLANES = quick_start.MACHINES
# The limit of a planned API gap, in seconds.
GAP_LIMIT = 1.0


class PatchSteps:
    def __init__(self, campaign: CloudCampaign) -> None:
        self.campaign, self.site = campaign, campaign.site

    def behind(self) -> dict[str, dict[str, Any]]:
        path = self.site.work / "status.json"
        self.campaign.play("status", "-e", f"output_file={path}")
        entries = json.loads(path.read_text("utf-8"))["status"]["updates"]["behind"]
        return {entry["component"]: entry for entry in entries}

    def status_before(self) -> str:
        behind = self.behind()
        targets = {name: behind.get(name, {}).get("target") for name in PATCHES}
        return Passed("; ".join(entry["found"] for entry in behind.values())) if targets == PATCHES else f"{behind}"

    def choose(self, *components: str) -> None:
        bundle.make_bundle(self.site.settings.cache, replace(release(self.site.version), **PATCHES), SUFFIX)
        variables = {f"kube_{name}_version": PATCHES[name] for name in components}
        variables["kube_bundle_dir"] = f"{nodes.BUNDLES}/{self.site.version}{SUFFIX}"
        quick_start.write_overrides(self.site.inventory, {**quick_start.lab_variables(), **variables})

    def containers(self, *owners: str) -> dict[str, str]:
        """The container IDs of the pods that a drain leaves running. Static pods are owned by their Node."""
        pods = json.loads(self.site.kubectl("get", "pods", "--all-namespaces", "-o", "json"))["items"]
        return {
            pod["metadata"]["name"]: status["containerID"]
            for pod in pods
            if pod["metadata"]["ownerReferences"][0]["kind"] in owners
            for status in pod["status"]["containerStatuses"]
        }

    def roll(self, playbook: str, *kept: str) -> str:
        out, before = self.site.work / "probe", self.containers(*kept)
        with probing(self.site.cluster, out, RATE, ASKED):
            run = self.campaign.play(playbook)
        if problem := problem_of(run):
            return problem
        after = self.containers(*kept)
        if restarted := [name for name in before if after.get(name) != before[name]]:
            return f"{', '.join(restarted)} restarted"
        seen = report(out)
        gap = max(stream["longest_gap"] for stream in seen["probes"].values())
        found = f"longest API gap {gap:.2f} s; {len(before)} containers kept running"
        return Passed(found) if gap < GAP_LIMIT and not seen["ledger"]["problems"] else f"{found}; {seen['ledger']}"

    def patch_runc(self) -> str:
        self.choose("runc")
        result = self.roll("upgrade_containerd", "DaemonSet", "Node")
        versions = {self.site.on(name, "runc", "--version").split()[2] for name in PLANES}
        return result if result or versions == {PATCHES["runc"]} else f"the nodes have runc {sorted(versions)}"

    def patch_etcd(self) -> str:
        self.choose("runc", "etcd")
        result = self.roll("upgrade", "DaemonSet")
        still_behind = [] if result else sorted(self.behind().keys() & {"runc", "etcd"})
        return f"status still names {still_behind}" if still_behind else result

    def never_goes_back(self) -> str:
        self.choose(*PATCHES)
        if problem := problem_of(self.campaign.play("upgrade_cni")):
            return problem
        quick_start.write_overrides(self.site.inventory, quick_start.lab_variables())
        before = self.site.cluster.processes()
        for playbook, name in (("upgrade", "etcd"), ("upgrade_cni", "flannel")):
            run = self.campaign.play(playbook)
            if not run.status or f"kube_{name}_version to {PATCHES[name]}" not in " ".join(run.text.split()):
                return f"{playbook} has not refused the older {name}: {run.end()}"
        problem = self.campaign.play("upgrade_containerd").problem() or self.campaign.play("site").problem()
        if problem or self.site.cluster.processes() != before:
            return problem or "a process has restarted"
        still_behind = sorted(self.behind().keys() & PATCHES)
        return f"status names {still_behind} again" if still_behind else ""


def steps(campaign: CloudCampaign) -> Steps:
    patches = PatchSteps(campaign)
    return [
        ("`status` names the newer patches of runc, etcd and flannel", patches.status_before),
        ("`upgrade_containerd` patches runc alone, and restarts no static or DaemonSet pod", patches.patch_runc),
        ("`upgrade` patches etcd alone, and `status` no longer names either", patches.patch_etcd),
        ("`upgrade_cni` patches flannel, and without the variables no playbook goes back", patches.never_goes_back),
    ]
