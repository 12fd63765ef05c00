# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The proof `volume`: data outlives its pod, and the volume is deleted with its claim."""

from __future__ import annotations

from dataclasses import dataclass, replace

from ..addons.proof_spec import VolumeProof
from ..common.next_steps import CONTROLLER, NextStep, Shell
from ..kube.pod_templates import field_at
from .checks import SHORT_PATIENCE_SECONDS, SITE
from .placement import kubelet_rejection
from .probe_manifests import Object
from .proof_sandbox import Sandbox, manifest
from .proof_steps import Obstacle, Step, Trial

# `agnhost mounttest` writes this to a new file.
CONTENT = "mount-tester new file"


@dataclass
class _Claim:
    name: str
    proof: VolumeProof
    box: Sandbox
    step: str
    # The path of the bound PersistentVolume, and the node on which the first pod ran.
    _volume: str = ""
    _node: str = ""

    @property
    def file(self) -> str:
        return f"/data/{self.box.namespace}"

    def create(self) -> Obstacle | None:
        name = self.proof.storage_class
        if self.box.api.find(f"/apis/storage.k8s.io/v1/storageclasses/{name}") is None:
            return Obstacle(f"StorageClass {name} does not exist", NextStep("Run ", SITE), 0)
        volumes = self.box.api.list("/api/v1/persistentvolumes")
        free = [
            one for one in volumes if one["spec"].get("storageClassName") == name and not one["spec"].get("claimRef")
        ]
        if free:
            found = f"the claim could take the unbound volume {free[0]['metadata']['name']}, which may hold data"
            return Obstacle(found, "Bind or delete that volume", 0, "warn")
        # The pods run one at a time, so every kind of storage can serve them with this access mode.
        spec = {"storageClassName": name, "accessModes": ["ReadWriteOnce"]}
        resources = {"requests": {"storage": self.proof.size}}
        claim = manifest("v1", "PersistentVolumeClaim", self.name, spec={**spec, "resources": resources})
        self.box.create(claim, self._pod("write", f"--new_file_0644={self.file}"))
        return None

    def is_bound(self) -> Obstacle | None:
        claim = self.box.api.get(self.box.path("persistentvolumeclaims", self.name))
        volume = claim["spec"].get("volumeName")
        if not volume:
            waiting = self.box.pod_obstacle(self.box.api.get(self.box.path("pods", f"{self.name}-write")))
            if waiting.status == "warn":
                return waiting
            reason = self.box.warning("PersistentVolumeClaim", self.name) or waiting.found
            return Obstacle(f"the claim has no volume: {reason}", self.step)
        self._volume = f"/api/v1/persistentvolumes/{volume}"
        found = self.box.api.get(self._volume)
        # A class that retains its volumes would collect one with each run. An older volume is not ours to delete.
        if claim["metadata"]["uid"] not in volume and _created(found) < _created(claim):
            step = NextStep(
                "Make it available again: ",
                Shell(f"kubectl patch pv {volume} --type=json -p '[{{op: remove, path: /spec/claimRef}}]'", CONTROLLER),
            )
            return Obstacle(f"the claim was bound to the existing volume {volume}", step, 0, "warn")
        if found["spec"].get("persistentVolumeReclaimPolicy") != "Delete":
            self.box.api.patch(self._volume, {"spec": {"persistentVolumeReclaimPolicy": "Delete"}})
        return None

    def is_written(self) -> Obstacle | None:
        return self._has_succeeded("write")

    def is_read(self) -> Obstacle | None:
        pod = self._pod("read", f"--file_content={self.file}")
        if self.proof.shared:
            elsewhere = {"matchFields": [{"key": "metadata.name", "operator": "NotIn", "values": [self._node]}]}
            required = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [elsewhere]}}
            pod["spec"]["affinity"] = {"nodeAffinity": required}
        self.box.create(pod)
        return self._has_succeeded("read")

    def has_content(self) -> Obstacle | None:
        response = self.box.api.raw("GET", self.box.path("pods", f"{self.name}-read/log"), accept="*/*", retry=False)
        text = response.body.decode("utf-8", "replace").strip()
        if response.status != 200:
            step = "Check that the API servers can reach the kubelets"
            return Obstacle(f"the second pod's log is unavailable: {text[:200]}", step, SHORT_PATIENCE_SECONDS, "warn")
        return None if CONTENT in text else Obstacle(f"the second pod read other data: {text[:200]}", self.step, 0)

    def release(self) -> None:
        for role in ("write", "read"):
            self.box.api.delete(self.box.path("pods", f"{self.name}-{role}"))
        self.box.api.delete(self.box.path("persistentvolumeclaims", self.name))

    def is_deleted(self) -> Obstacle | None:
        name = self._volume.rpartition("/")[2]
        if self.box.api.find(self._volume) is None:
            return None
        return Obstacle(
            f"the volume {name} was not deleted with its claim",
            NextStep(Shell(f"kubectl describe pv {name}", CONTROLLER)),
        )

    def _pod(self, role: str, argument: str) -> Object:
        pod = self.box.pod(f"{self.name}-{role}", ["mounttest", argument], restartPolicy="Never")
        spec = pod["spec"]
        spec["securityContext"]["fsGroup"] = spec["securityContext"]["runAsGroup"]
        spec["volumes"].append({"name": "data", "persistentVolumeClaim": {"claimName": self.name}})
        spec["containers"][0]["volumeMounts"].append({"name": "data", "mountPath": "/data"})
        return pod

    def _has_succeeded(self, role: str) -> Obstacle | None:
        pod = self.box.api.get(self.box.path("pods", f"{self.name}-{role}"))
        self._node = self._node or pod["spec"].get("nodeName", "")
        status = pod.get("status") or {}
        if status.get("phase") == "Succeeded":
            return None
        if status.get("phase") != "Failed" or kubelet_rejection(pod):
            obstacle = self.box.pod_obstacle(pod)
            return replace(obstacle, next_step=self.step) if obstacle.status == "fail" else obstacle
        messages = [field_at(one, "state", "terminated", "message") for one in status.get("containerStatuses") or ()]
        reason = next(filter(None, (*messages, status.get("message"))), "no reason given").strip()
        return Obstacle(f"a pod on {pod['spec'].get('nodeName')} could not {role} the file: {reason}", self.step, 0)


def _created(obj: Object) -> str:
    return str(obj["metadata"]["creationTimestamp"])


def volume_trials(addon: str, name: str, proof: VolumeProof, box: Sandbox) -> list[Trial]:
    """name: unique among this run's proofs, for the objects."""
    claim = _Claim(name, proof, box, f"Check the logs of {addon}")
    steps: list[Step] = [claim.create, claim.is_bound, claim.is_written, claim.is_read, claim.has_content]
    where = " and is read on another node" if proof.shared else ""
    statement = f"data in a {proof.storage_class} volume outlives its pod{where}, and is deleted with the claim"
    return [Trial(addon, statement, [*steps, claim.release, claim.is_deleted])]
