# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A worker on a real kernel: a VM joins the lab's cluster, reboots, is restarted and is removed.

The campaign can use a running lab, and can resume at any step:

    make lab
    FAULTS_LAB_NAME=lab python3 -m tests.faults own-kernel --keep --points 101-107
    FAULTS_LAB_NAME=lab python3 -m tests.faults own-kernel --keep --points 105-107
"""

from __future__ import annotations

import shutil
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.node import is_ready
from lab import inventory, nodes, vm
from lab.errors import LabError
from lab.podman import containers
from lab.settings import CHECKOUT
from lab.shell import wait_for
from tests.e2e.support import Site
from tests.faults.install.reset import LEFT_SCRIPT
from tests.faults.support import numbered_steps
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.steps import outcome, problem_of

MACHINES = ("lb1", "lb2", "cp1", "cp2", "cp3", "w1", "w2")
NODE = "w3"
MINUTES = 60
# A VM has this file from its first boot on.
SWAP_FILE = "/swap.img"
SWAP_ENTRY = f"{SWAP_FILE} none swap sw 0 0"
ADD_SWAP_ENTRY = f"grep -qx '{SWAP_ENTRY}' /etc/fstab || echo '{SWAP_ENTRY}' >>/etc/fstab"
# Read independently of the collection's facts. Prints one name=value per line.
FACTS_SCRIPT = r"""
echo "kernel=$(uname -r)"
echo "boot=$(cat /proc/sys/kernel/random/boot_id)"
echo "cgroups=$(stat -fc %T /sys/fs/cgroup)"
echo "swap=$(awk 'NR > 1 {print $1}' /proc/swaps)"
echo "swap in fstab=$(awk '$1 !~ /^#/ && $3 == "swap" {print $1}' /etc/fstab)"
echo "modules=$(grep -oE '^(br_netfilter|overlay)\b' /proc/modules | sort | xargs)"
echo "forwarding=$(cat /proc/sys/net/ipv4/ip_forward)"
echo "apparmor=$(sed -n 's/^cri-containerd.apparmor.d //p' /sys/kernel/security/apparmor/profiles)"
for unit in containerd kubelet; do
    pid=$(systemctl show --value -p MainPID $unit)
    echo "$unit=$pid"
    echo "$unit oom score=$(cat /proc/$pid/oom_score_adj 2>/dev/null)"
    echo "$unit open files=$(awk '/^Max open files/ {print $5}' /proc/$pid/limits 2>/dev/null)"
done
"""
FRESH = {"cgroups": "cgroup2fs", "swap": SWAP_FILE, "modules": "", "forwarding": "0"}
JOINED = {
    "cgroups": "cgroup2fs",
    "swap": "",
    "modules": "br_netfilter overlay",
    "forwarding": "1",
    "apparmor": "(enforce)",
    "containerd oom score": "-999",
    "containerd open files": "1048576",
    "kubelet oom score": "-999",
}
SETUP = "A Debian 13 VM joins a cluster of 2 load balancers, 3 control planes and 2 workers, which are containers."


class MadeLab(Site):
    """A lab whose inventory is where `make lab` writes it."""

    @property
    def inventory(self) -> Path:
        return CHECKOUT / ".build" / "lab" / self.settings.name


def differences(facts: Mapping[str, str], expected: Mapping[str, str]) -> str:
    """The facts that differ from the expected values, or ""."""
    wrong = [name for name in expected if facts.get(name) != expected[name]]
    return "; ".join(f"{name} is {facts.get(name)!r} instead of {expected[name]!r}" for name in wrong)


@dataclass
class VmCampaign:
    """reuse: the lab is already running."""

    site: Site
    reuse: bool

    def steps(self) -> Steps:
        return [
            ("the container nodes are Ready", self.cluster),
            ("a VM is running, with cgroup v2, active swap and no Kubernetes modules loaded", self.boot),
            ("`add_nodes`: swap off, modules loaded, AppArmor enforcing, default limits", self.join),
            ("`verify`", lambda: self.play("verify")),
            ("reboot with a swap entry in `/etc/fstab`: swap stays off, and `verify` passes", self.reboot),
            ("`rolling_restart` restarts its kubelet and containerd", self.restart),
            ("`remove_node` leaves no Node, process, mount, interface, rule or credential", self.remove),
        ]

    def play(self, playbook: str, *arguments: str) -> str:
        return problem_of(self.site.play(playbook, *arguments))

    def shell(self, script: str) -> str:
        return self.site.on(NODE, "sh", "-c", script)

    def facts(self) -> dict[str, str]:
        return dict(line.split("=", 1) for line in self.shell(FACTS_SCRIPT).splitlines())

    def nodes(self) -> dict[str, dict[str, Any]]:
        listed = self.site.get("nodes")["items"]
        return {node["metadata"]["name"]: node for node in listed}

    def leftovers(self) -> str:
        return " ".join(self.shell(LEFT_SCRIPT.replace("VIP", self.site.settings.vip)).split())

    def cluster(self) -> str:
        kubeconfig = self.site.inventory / ".kube" / "config"
        if not self.reuse:
            nodes.down(self.site.settings)
            shutil.rmtree(kubeconfig.parent, ignore_errors=True)
            nodes.up(self.site.settings, MACHINES)
        inventory.write(self.site.settings, self.site.inventory)
        # On a running cluster, site only fetches the kubeconfig.
        problem = "" if kubeconfig.exists() else self.play("site")
        return problem or ", ".join(f"{name} is not Ready" for name, node in self.nodes().items() if not is_ready(node))

    def boot(self) -> str:
        nodes.up(self.site.settings, [NODE], vms=[NODE])
        inventory.write(self.site.settings, self.site.inventory)
        facts = self.facts()
        return outcome(
            [differences(facts, FRESH)], f"Linux {facts['kernel']}, {containers(self.site.settings)[NODE].vm}"
        )

    def join(self) -> str:
        if problem := self.play("add_nodes", "-e", f"nodes={NODE}"):
            return problem
        return differences(self.facts(), {**JOINED, "swap in fstab": ""})

    def reboot(self) -> str:
        # The join has commented the entry out. An administrator or cloud-init may add it again.
        self.shell(ADD_SWAP_ENTRY)
        before = self.facts()["boot"]
        self.shell("systemd-run --quiet --on-active=2 --timer-property=AccuracySec=1 systemctl reboot")

        def is_back() -> bool:
            try:
                node = self.nodes()[NODE]
            except LabError:
                return False
            return bool(node["status"]["nodeInfo"]["bootID"] != before and is_ready(node))

        wait_for(f"{NODE} after its reboot", is_back, 2 * vm.BOOT_TIMEOUT, pause=10)
        return self.play("verify") or differences(self.facts(), {**JOINED, "swap in fstab": SWAP_FILE})

    def restart(self) -> str:
        before = self.facts()
        options = f"nodes={NODE} restart_kubelet=true restart_containerd=true"
        if problem := self.play("rolling_restart", "-e", options):
            return problem
        after = self.facts()
        problems = [f"{unit} was not restarted" for unit in ("containerd", "kubelet") if after[unit] == before[unit]]
        problems += ["it is still cordoned"] if self.nodes()[NODE]["spec"].get("unschedulable") else []
        return "; ".join(problems) or differences(after, JOINED)

    def remove(self) -> str:
        if NODE in self.nodes() and not self.leftovers():
            return "the search for leftovers finds nothing on a running node"
        if problem := self.play("remove_node", "-e", f"nodes={NODE}"):
            return problem
        return "its Node still exists" if NODE in self.nodes() else self.leftovers()


def rows(site: Site, only: Collection[int], *, reuse: bool) -> Iterator[NumberedStep]:
    lab = MadeLab(site.settings, MACHINES, site.work)
    lab.admin, lab.minutes = "cp1", MINUTES
    return numbered_steps.run(lab, {1: VmCampaign(lab, reuse).steps()}, only)
