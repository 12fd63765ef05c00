# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of the campaign `cloud` that need WireGuard and NFQUEUE, and therefore machines with their own kernel."""

from __future__ import annotations

import json
from collections.abc import Callable
from typing import TYPE_CHECKING

import yaml

from lab import addons, inventory, quick_start, vmvars
from lab.podman import VM_USER
from lab.releases import release
from tests.e2e.support import Run
from tests.faults.support.steps import Passed, problem_of
from tests.faults.vms.vm_cluster import MINUTES, PATIENT

if TYPE_CHECKING:
    from tests.faults.first_use.cloud import CloudCampaign

PLANE, WORKER = VMS = ("cp1", "w1")
ADDON, POD = "kube-network-policies", "resident"
# Each backend's device, and the MTU of its pods on the lab's network.
BACKENDS = {"vxlan": ("flannel.1", "1450"), "wireguard": ("flannel-wg", "1420")}
# Lists the interfaces on which a request of verify's probe pods can be read.
CAPTURE = """
import socket
capture = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(3))
while True:
    packet, (interface, *_rest) = capture.recvfrom(2000)
    if b"GET /hostname" in packet:
        print(interface, file=open("/run/readable", "a"), flush=True)
"""
START_CAPTURE = """
systemctl stop capture 2>/dev/null; : >/run/readable
systemd-run --collect --unit=capture python3 -c "$1"
"""
DEVICES = "ls /sys/class/net | grep flannel"
# Pods that end in the meantime are skipped.
POD_MTUS = """
cat /sys/class/net/cni0/mtu /sys/class/net/veth*/mtu 2>/dev/null
for name in $(ls /run/netns); do ip netns exec "$name" cat /sys/class/net/eth0/mtu 2>/dev/null; done; true
"""


class VmSteps:
    """Each playbook ends with verify, whose probe pods send the requests that the capture looks for."""

    def __init__(self, campaign: CloudCampaign) -> None:
        self.campaign, self.site = campaign, campaign.site
        self.installation: Run | None = None

    def play(self, playbook: str, backend: str = "") -> Run:
        """swapoff is safe here, unlike in the containers for which the lab has init keep the swap."""
        self.site.minutes = MINUTES
        chosen = ("-e", f"kube_cni_flannel_backend={backend}") if backend else ()
        return self.campaign.play(playbook, "-e", f"{PATIENT} kube_host_swap=off", *chosen)

    def shell(self, name: str, script: str, *arguments: str) -> list[str]:
        return self.site.on(name, "sh", "-c", script, "sh", *arguments).split()

    def install(self) -> str:
        site, settings = self.site, self.site.settings
        self.campaign.recreate(VMS, VMS)
        # root cannot log in to a VM.
        options = (f"--user={VM_USER}", "-e", "kube_node_network=public")
        self.campaign.init(*options, addresses=[settings.node(name).address for name in VMS])
        chosen = yaml.safe_load((site.inventory / "group_vars" / "all.yml").read_text("utf-8"))
        if chosen.get("kube_cni_flannel_backend") != "wireguard":
            return "init has not chosen WireGuard"
        slow = {"kube_preflight_min_cpus_control_plane": 1, "kube_source": "bundle", **vmvars.ONE_CPU}
        quick_start.write_overrides(site.inventory, {**slow, "ansible_ssh_common_args": inventory.SSH_ARGS})
        addons.prepare(settings, [ADDON], [site.version], site.inventory)
        self.shell(WORKER, START_CAPTURE, CAPTURE)
        self.installation = self.play("site")
        return problem_of(self.installation)

    def policy_proof(self) -> str:
        rows = (self.installation or self.play("verify")).verify.get("rows", [])
        proofs = [row for row in rows if (row["check"], row["subject"]) == ("add-on proofs", ADDON)]
        return Passed(proofs[0]["found"]) if [row["status"] for row in proofs] == ["ok"] else f"verify has: {proofs}"

    def captured(self, backend: str = "wireguard") -> str:
        """Inside the tunnel, the requests are always readable. That proves that the capture has seen them."""
        seen = self.shell(WORKER, "sort -u /run/readable")
        device = BACKENDS[backend][0]
        network = [name for name in seen if not name.startswith(("veth", "cni0", device))]
        is_expected = device in seen and bool(network) == (backend == "vxlan")
        found = f"requests were readable on {', '.join(name for name in seen if not name.startswith('veth'))}"
        return Passed(found) if is_expected else found

    def resident_pod(self) -> str:
        """Start a pod unless it exists, and return what would change if it were restarted."""
        if not self.site.kubectl_from(PLANE, "get", "pod", POD, "--ignore-not-found", "-o", "name"):
            overrides = json.dumps({"apiVersion": "v1", "spec": {"nodeName": WORKER}})
            image = f"--image={release(self.site.version).test_image}"
            self.site.kubectl_from(PLANE, "run", POD, image, f"--overrides={overrides}", "--", "pause")
            self.site.kubectl_from(PLANE, "wait", "--for=condition=Ready", f"pod/{POD}", "--timeout=180s")
        fields = "jsonpath={.status.podIP} {.status.containerStatuses[0].containerID}"
        return self.site.kubectl_from(PLANE, "get", "pod", POD, "-o", fields)

    def switch(self, backend: str) -> str:
        before = self.resident_pod()
        self.shell(WORKER, START_CAPTURE, CAPTURE)
        run = self.play("upgrade_cni", backend)
        if problem := problem_of(run):
            return problem
        if "Interruption:" not in run.text:
            return "the plan has not stated the interruption"
        device, mtu = BACKENDS[backend]
        devices = {found for name in VMS for found in self.shell(name, DEVICES)}
        mtus = set(self.shell(WORKER, POD_MTUS))
        if (devices, mtus) != ({device}, {mtu}):
            return f"the nodes have the devices {sorted(devices)}, and the pods the MTUs {sorted(mtus)}"
        return self.captured(backend) if self.resident_pod() == before else "the switch has restarted a pod"


def steps(campaign: CloudCampaign) -> list[tuple[str, Callable[[], str]]]:
    vms = VmSteps(campaign)
    return [
        ("on public addresses, `init` chooses WireGuard, and `site` passes with kube-network-policies", vms.install),
        ("a connection that a NetworkPolicy denies fails, and an allowed one works", vms.policy_proof),
        ("a capture shows the pods' requests inside the tunnel, but not on the network", vms.captured),
        ("`upgrade_cni` switches to VXLAN, and the requests are readable on the network", lambda: vms.switch("vxlan")),
        ("`upgrade_cni` switches back, which hides them and restarts no pod", lambda: vms.switch("wireguard")),
    ]
