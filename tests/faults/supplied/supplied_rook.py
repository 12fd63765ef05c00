# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rook with three OSDs on loop devices: the loss of a node, removals that would lose data, and reboots.

Containers cannot load kernel modules, so these steps mount CephFS with FUSE and have no block storage.
"""

from __future__ import annotations

import json
import time
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import catalog
from lab import disks, faults, inventory, nodes
from tests.e2e.observer import ADMIN_CONF
from tests.faults.addons.addons import SECONDS
from tests.faults.supplied.supplied_cluster import SuppliedCluster
from tests.faults.support.numbered_steps import Steps
from tests.faults.support.objects import api_object
from tests.faults.support.steps import Passed, problem_of, refused

ADDON, NAMESPACE, CLAIM = "rook-ceph", "replicated", "data"
STORAGE_NODES = FIRST, SECOND, THIRD = "w1", "w2", "w3"
CEPH_STATUS = (
    *("kubectl", "--kubeconfig", ADMIN_CONF, "-n", ADDON, "exec", "deployment/rook-ceph-operator", "--"),
    *("ceph", "--conf=/var/lib/rook/rook-ceph/rook-ceph.config", "--connect-timeout=20", "status", "--format=json"),
)
# The checksum is logged only after the file has been synced, so the pod's log lists the acknowledged writes.
WRITER = """
set -e
while sleep 1; do
    file=/data/$(date +%s%N)
    head -c 256K /dev/urandom >/tmp/next
    dd if=/tmp/next of=$file conv=fsync status=none
    echo "$(sha256sum </tmp/next | cut -c -64)  $file"
done
"""


def unclean_groups(status: dict[str, Any]) -> int:
    """The number of placement groups that lack a copy, in the output of `ceph status`."""
    states = status["pgmap"]["pgs_by_state"]
    return sum(state["count"] for state in states if not state["state_name"].startswith("active+clean"))


class RookSteps:
    def __init__(self, cluster: SuppliedCluster) -> None:
        self.cluster, self.site, self.lab = cluster, cluster.site, cluster.site.settings

    def start_pod(self, name: str, node: str, script: str) -> None:
        """Run a script with the volume at /data. The pod uses Ceph's image because that has a shell."""
        image = next(image.by_tag for image in catalog.load(ADDON).images if "/ceph/ceph:" in image.by_tag)
        mount = {"name": CLAIM, "mountPath": "/data"}
        container = {"image": image, "command": ["sh", "-c", script], "volumeMounts": [mount]}
        volume = {"name": CLAIM, "persistentVolumeClaim": {"claimName": CLAIM}}
        self.delete_pod(name)
        self.create_claim()
        self.cluster.run_pod(NAMESPACE, name, container, nodeName=node, volumes=[volume])

    def create_claim(self) -> None:
        spec = {"accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": "2Gi"}}}
        claim = api_object("v1", "PersistentVolumeClaim", CLAIM, NAMESPACE, spec=spec)
        self.site.apply(api_object("v1", "Namespace", NAMESPACE), claim)
        self.cluster.wait("The volume", lambda: self.cluster.field(NAMESPACE, f"pvc/{CLAIM}", ".spec.volumeName"))

    def delete_pod(self, name: str) -> None:
        self.site.kubectl("-n", NAMESPACE, "delete", "pod", name, "--ignore-not-found", "--force")

    def phase(self, pod: str) -> str:
        return self.cluster.field(NAMESPACE, f"pod/{pod}", ".status.phase")

    def log(self, pod: str) -> set[str]:
        return set(self.site.kubectl("-n", NAMESPACE, "logs", pod).splitlines())

    def start_writer(self, node: str) -> None:
        self.start_pod("writer", node, WRITER)
        self.cluster.wait("The first writes", lambda: len(self.log("writer")) >= 10)

    def lost_files(self, written: set[str], node: str) -> str:
        """Read the volume on this node. Returns the problem, or ""."""
        self.start_pod("reader", node, "sha256sum /data/*")
        self.cluster.wait("The checksums", lambda: self.phase("reader") != "Running")
        lost = written - self.log("reader")
        self.delete_pod("reader")
        return f"{len(lost)} of {len(written)} files are missing or differ on {node}" if lost else ""

    def ready_osds(self) -> int:
        query = ("-l", "app=rook-ceph-osd", "-o", "jsonpath={.items[*].status.readyReplicas}")
        return len(self.site.kubectl("-n", ADDON, "get", "deployments", *query).split())

    def install(self) -> str:
        nodes.up(self.lab, STORAGE_NODES)
        inventory.write(self.lab, self.site.inventory)
        storage = [{"name": node, "devices": [disks.attach(self.lab, node)]} for node in STORAGE_NODES]
        settings = {"nodes": storage, "fuse": True, "default_class": True, "osd_memory": "2Gi"}
        return self.cluster.install([ADDON], {ADDON: settings})

    def node_lost(self) -> str:
        self.start_writer(FIRST)
        written = self.log("writer")
        faults.kill(self.lab, [FIRST])
        killed = time.monotonic()
        self.delete_pod("writer")
        problem = self.lost_files(written, SECOND)
        return problem or Passed(f"{len(written)} files, read {time.monotonic() - killed:.0f} s after the power loss")

    def last_copies(self) -> str:
        """The previous step leaves the first node powered off, and this one starts it again."""
        self.cluster.wait(f"The loss of the OSD on {FIRST}", lambda: self.ready_osds() == len(STORAGE_NODES) - 1)
        for names in (f"{SECOND},{THIRD}", SECOND):
            options = f"nodes={names} drain_policy=force addon_gates_skip={ADDON} drain_wait_seconds=10"
            run = self.site.play("remove_node", "-e", options)
            if problem := refused(run, "the last copy", f"down on {FIRST}"):
                return f"{names}: {problem}"
        faults.start(self.lab, [FIRST])
        self.cluster.wait("The OSDs", lambda: self.ready_osds() == len(STORAGE_NODES))
        return ""

    def status_hook(self, moment: str) -> str:
        """An option whose task file saves Ceph's own status, which does not depend on what Rook reports."""
        read = {"ansible.builtin.command": {"argv": CEPH_STATUS}, "delegate_to": self.site.admin, "register": "ceph"}
        target = {"content": "{{ ceph.stdout }}", "dest": f"{self.site.work}/{moment}-{{{{ inventory_hostname }}}}"}
        path = self.site.work / f"{moment}.yml"
        tasks = [{**read, "retries": 20}, {"ansible.builtin.copy": target, "delegate_to": "localhost"}]
        path.write_text(json.dumps(tasks), encoding="utf-8")
        return f"roll_{moment}_tasks={path}"

    def reboot(self) -> str:
        self.start_writer(THIRD)
        options = f"nodes={FIRST},{SECOND} {self.status_hook('before')} {self.status_hook('after')}"
        run = self.site.play("reboot", "-e", options)
        written, phase = self.log("writer"), self.phase("writer")
        self.delete_pod("writer")
        if problem := problem_of(run) or ("" if phase == "Running" else "a write failed"):
            return problem
        returned, next_drain = (
            json.loads((self.site.work / name).read_bytes()) for name in (f"after-{FIRST}", f"before-{SECOND}")
        )
        if not (degraded := returned["pgmap"].get("degraded_objects")):
            return f"the point was not reached: Ceph had nothing to recover when {FIRST} returned"
        if unclean := unclean_groups(next_drain):
            return f"{SECOND} was drained while {unclean} placement groups lacked a copy"
        note = f"{degraded} degraded objects recovered before the second drain; all {len(written)} writes were kept"
        return self.lost_files(written, FIRST) or Passed(note)

    def remove(self) -> str:
        # An earlier attempt may have deleted the Ceph cluster.
        if self.cluster.field(ADDON, f"cephcluster/{ADDON}", ".metadata.name"):
            self.create_claim()
            if problem := refused(self.cluster.remove(ADDON), "No volume is stored in Ceph"):
                return problem
        self.cluster.delete_namespace(NAMESPACE)
        self.cluster.wait("The deletion of the volume", lambda: not self.site.kubectl("get", "pv", "-o", "name"))
        _advice, _kubectl, printed = catalog.load(ADDON).removable[-1]["hint"].partition("kubectl ")
        self.site.kubectl(*printed.split(), f"--timeout={SECONDS:.0f}s")
        return self.cluster.uninstall(ADDON)


def steps(cluster: SuppliedCluster) -> Steps:
    rook = RookSteps(cluster)
    return [
        ("`site` adds a third worker and Rook with three OSDs, and `verify` shares a volume", rook.install),
        ("`site` again with Rook: nothing changes", cluster.unchanged),
        ("a node loses power while it writes, and another node reads its files", rook.node_lost),
        ("while that node is down, `remove_node` refuses the other storage nodes, even with force", rook.last_copies),
        ("`reboot` of two storage nodes waits for Ceph's recovery, and no write fails", rook.reboot),
        ("`remove_addon` refuses Rook while it has data, and removes it after the printed steps", rook.remove),
    ]
