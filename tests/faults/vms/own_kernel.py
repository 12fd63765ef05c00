# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reboots, graceful node shutdown, verify's kernel rules and SELinux, which all need machines with their own kernel.

Steps 1 and 10 use a matching cluster that `power-cuts --keep` has left, or build one. Step 20 always builds its own:

    python3 -m tests.faults own-kernel --keep --points 1-7
    python3 -m tests.faults own-kernel --keep --points 10-12
    python3 -m tests.faults own-kernel --keep --points 20-21

.build/logs/own-kernel.log has the progress, and own-kernel-NN.log the output of each step's playbooks.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from functools import partial
from typing import Any

from lab import faults, sshkey, vmimage
from lab.podman import containers
from lab.releases import release
from lab.settings import CHECKOUT
from lab.shell import run
from tests.e2e.support import Site
from tests.faults.install.reset import LEFT_SCRIPT
from tests.faults.operations.operations_reboot import RATE
from tests.faults.support.cut_points import (
    CONTAINERD,
    DOWNTIME,
    KUBERNETES,
    NO_PROBES,
    PLANE,
    RACK,
    THIRD_PLANE,
    WORKER,
    Awaited,
)
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.prober import probed
from tests.faults.support.steps import Passed, problem_of
from tests.faults.vms import vm
from tests.faults.vms.vm_cluster import BOOT_ID, KUBELET_DATA, PATIENT, VmCluster
from tests.lanes import KUBE_VERSION

NAME = "own-kernel"
# The limit of the end-to-end tests.
GAP_SECONDS = 10.0
CONFIRM = "confirm=kubernetes"
POD = "graceful-shutdown"
# agnhost's pause exits with this status on SIGTERM.
TERMINATED = 2
MORE_FACTS = r"""
echo "inhibitor=$(systemd-inhibit --list --no-legend | awk '$1 == "kubelet" {print $NF}' | sort -u)"
echo "pod profile=$(for pid in $(pgrep -x coredns); do cat /proc/$pid/attr/current; done | sort -u | xargs)"
"""
EXPECTED = {**vm.JOINED, "swap in fstab": "", "inhibitor": "delay"}
ENFORCED = "cri-containerd.apparmor.d (enforce)"
SELINUX_FACTS = r"""
echo "mode=$(getenforce)"
for program in haproxy keepalived containerd kubelet etcd; do
    echo "$program=$(ps -C $program -o label= | cut -d: -f3 | sort -u | xargs)"
done
"""
ENFORCING, CONFINED = {"mode": "Enforcing"}, {"haproxy": "haproxy_t"}
SKEW_SECONDS = 25
# A program in an unpacked image, and one from a package.
DAMAGED = {PLANE: f"{CONTAINERD}/*.overlayfs/snapshots/*/fs/usr/local/bin/etcdutl", WORKER: "/usr/bin/kubeadm"}
# Each datagram to the script's own socket adds an entry. The kernel drops such entries first, so SSH keeps working.
FILL_CONNTRACK = """
import socket
with socket.socket(type=socket.SOCK_DGRAM) as receiver:
    receiver.bind(("127.0.0.1", 0))
    for number in range(10000):
        with socket.socket(type=socket.SOCK_DGRAM) as sender:
            sender.bind((f"127.1.{number // 250}.{number % 250 + 1}", 0))
            sender.sendto(b"", receiver.getsockname())
"""
BREAK = f"""
set -e
cd /proc/sys/net/netfilter
swapon {vm.SWAP_FILE}
echo 600 >nf_conntrack_udp_timeout
python3 -c '{FILL_CONNTRACK}'
echo $(($(cat nf_conntrack_count) * 100 / 96)) >nf_conntrack_max
"""
READ_LIMITS = "cd /proc/sys/net/netfilter; cat nf_conntrack_max nf_conntrack_udp_timeout"
UNDO = """
swapoff -a
cd /proc/sys/net/netfilter; echo {0} >nf_conntrack_max; echo {1} >nf_conntrack_udp_timeout
conntrack -D -p udp -d 127.0.0.1 >/dev/null 2>&1 || true
"""
# The check of each rule, and words of its finding.
RULES = {"clock": ("clocks", ""), "swap": ("memory", "swap is on"), "conntrack": ("kernel", "conntrack table")}
SETUP = (
    "Steps 1 to 7 have one control plane and one worker in VMs. In steps 10 to 12, one control plane is a VM, and "
    "the other two, the worker and the load balancer are containers. From step 20 on, two VMs enforce Debian's "
    "SELinux policy with the manual's module, which makes containerd and the kubelet permissive. The control "
    "plane is also the load balancer."
)


def fired(rows: Sequence[Mapping[str, Any]]) -> dict[str, str]:
    """Each rule's finding on the worker."""
    return {
        rule: row["found"]
        for rule, (check, words) in RULES.items()
        for row in rows
        if (row["check"], row["subject"]) == (check, WORKER) and row["status"] != "ok" and words in row["found"]
    }


def shutdown_problem(status: Mapping[str, Any]) -> str:
    """Check in a pod's status that the kubelet has stopped it with SIGTERM, because of the shutdown."""
    states = [
        container.get(key, {}) for container in status.get("containerStatuses", []) for key in ("state", "lastState")
    ]
    codes = [state["terminated"]["exitCode"] for state in states if "terminated" in state]
    if "node shutdown" not in status.get("message", ""):
        return f"the kubelet did not stop the pod: {status.get('message')!r}, exit codes {codes}"
    return "" if TERMINATED in codes else f"the pod did not exit on SIGTERM: exit codes {codes}"


def documented_policy() -> str:
    """The commands with which the manual amends Debian's SELinux policy."""
    page = (CHECKOUT / "docs" / "requirements.md").read_text(encoding="utf-8")
    (commands,) = (block for block in re.findall(r"```sh\n(.*?)```", page, re.DOTALL) if "semodule" in block)
    return str(commands)


class OwnKernel:
    def __init__(self, cluster: VmCluster) -> None:
        self.cluster, self.site = cluster, cluster.site

    def play(self, playbook: str, *options: str) -> str:
        """Run a playbook that ends with verify."""
        return problem_of(self.cluster.play(playbook, *options, PATIENT)[0])

    def install(self, vms: Sequence[str], create: Callable[[], str]) -> str:
        if self.cluster.vms() == vms:
            self.cluster.power_on()
            if all(self.cluster.on_each(f"ls {KUBERNETES}/kubelet.conf 2>/dev/null || true").values()):
                return self.cluster.verify() or Passed("the running cluster was reused")
        else:
            create()
        return self.play("site")

    def read_facts(self, script: str) -> dict[str, dict[str, str]]:
        """The name=value lines that the script prints in each VM."""
        printed = self.cluster.on_each(script)
        return {name: dict(line.split("=", 1) for line in text.splitlines()) for name, text in printed.items()}

    def facts(self) -> str:
        facts = self.read_facts(vm.FACTS_SCRIPT + MORE_FACTS)
        problems = [f"{name}: {wrong}" for name in RACK if (wrong := vm.differences(facts[name], EXPECTED))]
        if (profiles := {found["pod profile"] for found in facts.values()} - {""}) != {ENFORCED}:
            problems.append(f"CoreDNS has the AppArmor profiles {sorted(profiles)}")
        for name in RACK:
            login = ["ssh", "-n", *sshkey.options(self.site.settings), f"root@{self.site.settings.node(name).address}"]
            problems += [] if run([*login, "true"], check=False).returncode else [f"root can log in to {name}"]
        note = f"Linux {facts[PLANE]['kernel']}, {containers(self.site.settings)[PLANE].vm}"
        return "; ".join(filter(None, [*problems, self.cluster.holds()])) or Passed(note)

    def findings(self) -> tuple[dict[str, str], str]:
        verified, _cause = self.cluster.play("verify", NO_PROBES, "verify_timeout=30")
        return fired(verified.verify.get("rows", [])), problem_of(verified)

    def rules(self) -> str:
        limits = self.cluster.on(WORKER, READ_LIMITS).split()
        self.cluster.on(WORKER, f"date -s '+{SKEW_SECONDS} seconds'")
        try:
            self.cluster.on(WORKER, BREAK)
            found, _problem = self.findings()
        finally:
            self.cluster.on(WORKER, f"date -s '-{SKEW_SECONDS} seconds'; {UNDO.format(*limits)}")
        if silent := sorted(set(RULES) - set(found)):
            return f"verify has not reported: {', '.join(silent)}"
        left, problem = self.findings()
        return problem or (f"verify still reports: {', '.join(left)}" if left else Passed("; ".join(found.values())))

    def reboot(self) -> str:
        before = self.cluster.on_each(BOOT_ID)
        if problem := self.play("reboot", DOWNTIME):
            return problem
        after = self.cluster.on_each(BOOT_ID)
        return "; ".join(f"{name} has not rebooted" for name in RACK if after[name] == before[name])

    def power_cycle(self) -> str:
        """shutdown drains nothing, so only the kubelet can stop the pod."""
        if not self.cluster.stopped():
            # Without the toleration, the pod might be deleted with its status while the node is down.
            overrides = {"apiVersion": "v1", "spec": {"nodeName": WORKER, "tolerations": [{"operator": "Exists"}]}}
            image = f"--image={release(self.site.version).test_image}"
            self.site.kubectl("delete", "pod", POD, "--ignore-not-found")
            self.site.kubectl("run", POD, image, f"--overrides={json.dumps(overrides)}", "--", "pause")
            self.site.kubectl("wait", "--for=condition=Ready", f"pod/{POD}", "--timeout=180s")
            if problem := self.cluster.play("shutdown", CONFIRM)[0].problem():
                return problem
            self.cluster.wait_until_off(RACK)
        self.cluster.power_on()
        if problem := self.play("startup"):
            return problem
        status = self.site.get("pod", POD)["status"]
        if problem := shutdown_problem(status):
            return problem
        self.site.kubectl("delete", "pod", POD, "--wait=false")
        return Passed(status["message"])

    def damage(self) -> str:
        def checksums() -> list[str]:
            return [self.cluster.on(name, f"sha256sum {paths}") for name, paths in DAMAGED.items()]

        before = checksums()
        for name, paths in DAMAGED.items():
            self.cluster.on(name, f"truncate --size 0 {paths}")
        rows = self.cluster.play("verify", NO_PROBES, "verify_timeout=30")[0].verify.get("rows", [])
        found = {row["subject"]: row["found"] for row in rows if (row["check"], row["status"]) == ("files", "fail")}
        if problem := self.play("site", NO_PROBES):
            return problem
        if found.keys() != DAMAGED.keys():
            return f"verify has reported only {found}"
        return Passed("; ".join(found.values())) if checksums() == before else "site has not restored the files"

    def reset(self) -> str:
        script = LEFT_SCRIPT.replace("VIP", self.site.settings.vip)
        if not all(self.cluster.on_each(script).values()):
            return "the search for leftovers finds nothing on a running node"
        if problem := self.cluster.play("reset", "nodes=all", CONFIRM)[0].problem():
            return problem
        self.cluster.forget(self.site.version)
        left = self.cluster.on_each(script)
        return "; ".join(f"{name} still has {' '.join(text.split())}" for name, text in left.items() if text)

    def under_prober(self, playbook: str, *options: str) -> str:
        return probed(self.site, partial(self.play, playbook, *options), RATE, GAP_SECONDS)

    def upgrade_ha(self) -> str:
        self.cluster.state.version = KUBE_VERSION
        self.cluster.save()
        return self.under_prober("upgrade")

    def reset_linked(self) -> str:
        if not self.cluster.on(THIRD_PLANE, f"grep {KUBELET_DATA}/ /proc/mounts || true"):
            return f"nothing is mounted below {KUBELET_DATA}"
        if problem := self.reset():
            return problem
        left = self.cluster.on(THIRD_PLANE, f"readlink /var/lib/kubelet; ls -A {KUBELET_DATA}").split()
        return "" if left == [KUBELET_DATA] else f"the link's target and its entries are {left}"

    def install_enforcing(self) -> str:
        self.cluster.create(vmimage.SELINUX, balanced=True)
        self.cluster.on_each(f"set -e\n{documented_policy()}\nsync")
        return self.play("site") or self.confinement()

    def boot_enforcing(self) -> str:
        faults.kill(self.site.settings, RACK)
        self.cluster.boot(RACK, Awaited.NODES)
        return self.cluster.verify() or self.confinement()

    def confinement(self) -> str:
        facts = self.read_facts(SELINUX_FACTS)
        problems = [vm.differences(facts[WORKER], ENFORCING), vm.differences(facts[PLANE], ENFORCING | CONFINED)]
        note = ", ".join(f"{name}: {value}" for name, value in facts[PLANE].items() if value)
        return "; ".join(filter(None, problems)) or Passed(note)

    def groups(self) -> dict[int, Steps]:
        install = partial(self.install, RACK, self.cluster.create)
        install_ha = partial(self.install, (THIRD_PLANE,), self.cluster.create_ha)
        return {
            1: [
                ("a control plane and a worker, from packages and with sudo, pass `verify`", install),
                ("cgroup v2, AppArmor, default limits, no swap, no root login, holds, logind's inhibitor", self.facts),
                ("`verify` reports a skewed clock, swap and a nearly full conntrack table", self.rules),
                ("`reboot` of both machines", self.reboot),
                ("`shutdown` stops a pod with SIGTERM, and `startup` passes", self.power_cycle),
                ("`verify` names an emptied binary and a damaged image, and `site` repairs them", self.damage),
                ("`reset` leaves no process, mount, interface, rule or credential", self.reset),
            ],
            10: [
                ("`site` installs three control planes, one of them in a VM", install_ha),
                ("`upgrade` under the prober", self.upgrade_ha),
                ("`reset` empties the target of a linked `/var/lib/kubelet`, and keeps the link", self.reset_linked),
            ],
            20: [
                ("`site` from packages with SELinux enforcing, behind HAProxy and keepalived", self.install_enforcing),
                ("after a power cut, `verify` passes, and SELinux still confines HAProxy", self.boot_enforcing),
            ],
        }


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    cluster = VmCluster(site.settings, site.work, NAME)
    return cluster.rows(OwnKernel(cluster).groups(), only)
