# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The clusters with VMs that the campaigns `power-cuts` and `own-kernel` share."""

from __future__ import annotations

import json
import shutil
import time
from collections.abc import Callable, Collection
from dataclasses import asdict, dataclass, field
from pathlib import Path

import yaml

from lab import faults, inventory, nodes, vmimage
from lab.errors import LabError
from lab.podman import containers, inside
from lab.releases import RELINKED
from lab.settings import Settings
from lab.shell import parallel, wait_for
from tests.e2e.holds import hold_problems
from tests.e2e.support import Site
from tests.faults.support.cut_points import HA, PLANE, PLANES, RACK, THIRD_PLANE, Awaited
from tests.faults.support.logged_campaign import LoggedCampaign
from tests.faults.support.steps import problem_of

MINUTES = 30
API_SECONDS, NODE_SECONDS = 300, 120
# Pods need minutes to start after a boot. verify stops waiting as soon as they run.
PATIENT = "verify_timeout=300"
VERIFY_ATTEMPTS = 2
# The HA cluster's VM links /var/lib/kubelet to this directory, as operators do to move it to a larger disk.
KUBELET_DATA = "/var/kubelet-data"
BOOT_ID = "cat /proc/sys/kernel/random/boot_id"
# The settings of `init` that write files on the nodes.
QUICK_START = {
    "kube_vip": "",
    "kube_local_proxy": True,
    "kube_host_packet_filter": True,
    "kube_kubelet_serving_certificates": True,
}


@dataclass
class ClusterState:
    """The running lab's state, kept between steps.

    keys: the checksums of the CAs and the service account key, from the cluster's first start or its last rotation.
    backups: the Kubernetes version of each finished backup, oldest first.
    restore: the options of the restore in progress.
    """

    version: str = RELINKED
    keys: str = ""
    backups: dict[str, str] = field(default_factory=dict)
    restore: dict[str, str] = field(default_factory=dict)


class VmCluster(LoggedCampaign):
    """The machines, and a campaign's logs."""

    def __init__(self, settings: Settings, work: Path, campaign: str) -> None:
        super().__init__(Site(settings, RACK, work, RELINKED, public=True), campaign)
        self.site.admin, self.site.minutes = PLANE, MINUTES
        # Other campaigns in this lab must not find this inventory.
        self.site.cluster.work /= "vms"
        self.directory = self.site.cluster.work / "campaign"
        self._state_file = self.directory / "state.json"
        known = json.loads(self._state_file.read_text("utf-8")) if self._state_file.exists() else {}
        self.state = ClusterState(**known)
        self.site.version = self.state.version

    def save(self) -> None:
        self.site.version = self.state.version
        self.directory.mkdir(parents=True, exist_ok=True)
        self._state_file.write_text(json.dumps(asdict(self.state), indent=1), encoding="utf-8")

    def forget(self, version: str) -> None:
        """The cluster is gone. The next one gets this version."""
        shutil.rmtree(self.directory, ignore_errors=True)
        self.state = ClusterState(version)
        self.save()

    def remove(self) -> None:
        nodes.down(self.site.settings)
        shutil.rmtree(self.site.inventory, ignore_errors=True)
        self.forget(RELINKED)

    def create(self, suite: str = vmimage.SUITE, *, balanced: bool = False) -> str:
        """Replace the lab with two fresh VMs.

        balanced: the control plane is also a load balancer. Otherwise, the endpoint is its own address.
        """
        self.remove()
        nodes.up(self.site.settings, RACK, suite, vms=RACK)
        self.site.provision()
        endpoint = {"kube_api_port": 8443} if balanced else {"kube_vip": self.site.settings.node(PLANE).address}
        single = {"vars": endpoint, "children": {"kube_lb": {"hosts": {PLANE: None} if balanced else {}}}}
        (self.site.inventory / "single.yml").write_text(yaml.safe_dump({"all": single}), encoding="utf-8")
        # The lab's own files must survive the first cut.
        self.on_each("sync")
        return ""

    def create_ha(self) -> str:
        """Replace the lab with the HA cluster's machines. They all install from the bundle."""
        self.remove()
        nodes.up(self.site.settings, HA, vms=[THIRD_PLANE])
        inventory.write(self.site.settings, self.site.inventory)
        self.on(THIRD_PLANE, f"mkdir {KUBELET_DATA} && ln -sT {KUBELET_DATA} /var/lib/kubelet && sync")
        return ""

    def create_default(self) -> str:
        """Replace the lab with the quick start's three machines. They install from the bundle."""
        self.remove()
        nodes.up(self.site.settings, PLANES, vms=[THIRD_PLANE])
        inventory.write(self.site.settings, self.site.inventory, QUICK_START)
        self.on_each("sync")
        return ""

    def vms(self) -> tuple[str, ...]:
        return tuple(sorted(name for name, container in containers(self.site.settings).items() if container.vm))

    def on(self, name: str, script: str) -> str:
        return inside(self.site.settings, name, script, timeout=180)

    def on_each(self, script: str) -> dict[str, str]:
        """Run a script in every VM."""
        names = self.vms()
        return dict(zip(names, parallel(lambda name: self.on(name, script), names), strict=True))

    def stopped(self) -> list[str]:
        if not self.vms():
            raise LabError("The lab has no VM.", "Run the step that creates the machines, with --keep")
        existing = containers(self.site.settings)
        return sorted(name for name, container in existing.items() if container.node.group and not container.running)

    def wait_until_off(self, names: Collection[str]) -> None:
        wait_for("The power-off", lambda: set(names) <= set(self.stopped()), 180, pause=0.5)

    def power_on(self, awaited: Awaited = Awaited.SSH) -> None:
        """Start the machines that are off. If the cluster does not return, the next playbook has to deal with that."""
        began = time.monotonic()
        if stopped := self.stopped():
            faults.start(self.site.settings, stopped)
            self.progress(f"{' and '.join(stopped)} booted after {time.monotonic() - began:.0f} s")
        if awaited is not Awaited.SSH:
            is_back = _comes_true(self.is_serving, API_SECONDS)
            is_back = is_back and (awaited is Awaited.API or _comes_true(self.has_ready_nodes, NODE_SECONDS))
            self.progress(
                f"{awaited.value}: {'back' if is_back else 'NOT back'} after {time.monotonic() - began:.0f} s"
            )

    def boot(self, machines: Collection[str], awaited: Awaited) -> None:
        """Start machines that have just lost power."""
        self.wait_until_off(machines)
        self.power_on(awaited)

    def is_serving(self) -> bool:
        with self.site.api(retries=0) as api:
            return api.is_ready()

    def has_ready_nodes(self) -> bool:
        """A Node keeps its status through a power cut, so the status must be from this boot."""
        boots = self.on_each(BOOT_ID)
        with self.site.api(retries=0) as api:
            reported = {name: node.status.node_info.boot_id for name, node in api.nodes().items()}
            return boots.items() <= reported.items() and set(api.ready_nodes()) == set(reported)

    def verify(self) -> str:
        """verify reads the hosts before it waits for the pods, so it may have to be repeated after a boot."""
        problem = ""
        for _attempt in range(VERIFY_ATTEMPTS):
            if not (problem := problem_of(self.play("verify", "verify_timeout=180")[0])):
                break
        return problem

    def holds(self) -> str:
        """The problem with the package holds, or ""."""
        return "; ".join(hold_problems(self.site, version=self.site.version))


def _comes_true(condition: Callable[[], bool], seconds: float) -> bool:
    def is_true() -> bool:
        try:
            return condition()
        except LabError:
            return False

    try:
        wait_for("The cluster", is_true, seconds, pause=5)
    except LabError:
        return False
    return True
