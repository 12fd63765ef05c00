# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Render, install, reconfigure and remove the add-ons that the lab has no images for, on an API server without nodes.

No pod starts, so this shows that an add-on's file fits upstream's files and the API, not that the add-on works.
Needs no lab, only helm and the upstream files in the directory ADDON_FILES.
"""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from urllib.parse import parse_qsl

import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons import images, proof_spec
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.conditions import Condition, evaluate
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.rendered import RenderedAddon
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.replicas import has_budget
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.version import parse_version
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import MERGE, KubeApi
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.https import Request, Response
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.manifest import title
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.proof_policy import policy_trials
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.proof_sandbox import Sandbox
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import catalog
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons.published import render_addons
from lab.addon_files import Wanted, local_copy
from lab.cache import file_sha256
from tests.e2e.support import Site
from tests.faults.support import numbered_steps
from tests.faults.support.numbered_steps import NumberedStep
from tests.faults.support.objects import Object
from tests.faults.support.steps import outcome
from tests.integration.addon_cluster import World
from tests.integration.servers import client_context, start_cluster, start_etcd
from tests.lanes import KUBE_VERSION, KUBE_VERSION_BEFORE

INPUTS: dict[str, Object] = yaml.safe_load(Path(__file__).with_suffix(".yml").read_text(encoding="utf-8"))
FLAGS = {
    "allow-privileged": "true",
    # No pod serves the add-ons' webhooks and APIs. With these flags, the API server never connects to a Service.
    "disable-admission-plugins": "MutatingAdmissionWebhook,ValidatingAdmissionWebhook",
    "enable-aggregator-routing": "true",
}
WORKLOADS = ("Deployment", "DaemonSet", "StatefulSet")
NAMESPACE, IMAGE = "proof", "registry.invalid/probe:1"
IMAGE_REFERENCE = re.compile(r"(?<![\w./-])[a-z0-9.-]+\.(?:io|com|aws)/[a-z0-9/._-]+:(?:v?\d[\w.-]*|latest)")
SERVICE_PROXY = re.compile(r"(/api/v1/namespaces/[^/]+/services/[^/:]+):(\d+)/proxy/.*")
# Controllers create these objects or APIs, so only their collection or APIService can be checked.
CREATED_AT_RUNTIME = {
    "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/kyverno-policy-validating-webhook-cfg": (
        "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations"
    ),
    "/apis/custom.metrics.k8s.io/v1beta1": "/apis/apiregistration.k8s.io/v1/apiservices/v1beta1.custom.metrics.k8s.io",
}
SETUP = (
    "One etcd and one API server with strict field validation, without nodes or webhooks, so no pod runs. Each add-on "
    "is installed with all options, changed to its required settings, and removed. A second run must change nothing. "
    "A repacked chart was packed from upstream's source code, so its pinned checksum was not checked."
)


@dataclass
class Validation:
    """One add-on on one Kubernetes version, and the number of its objects."""

    name: str
    kubernetes: str
    objects: int = 0


class StrictWorld(World):
    """Makes the API reject unknown and duplicate fields, and rolls out the workloads of every namespace."""

    def __post_init__(self) -> None:
        super().__post_init__()
        self.api = KubeApi(self, [self._server])

    def send(self, endpoint: str, request: Request) -> Response:
        if request.method in ("POST", "PUT", "PATCH"):
            separator = "&" if "?" in request.target else "?"
            request = replace(request, target=f"{request.target}{separator}fieldValidation=Strict")
        return super().send(endpoint, request)

    def roll_out(self) -> None:
        for namespace in self.admin.list("/api/v1/namespaces"):
            self.name = namespace["metadata"]["name"]
            super().roll_out()


@contextmanager
def api_server(work: Path, version: str) -> Iterator[StrictWorld]:
    with ExitStack() as stack:
        etcd = start_etcd(work / "etcd", version)
        stack.callback(etcd.server.stop)
        etcd.server.wait(client_context(etcd.ca, etcd.client), "/health")
        cluster = start_cluster(work / "cluster", etcd, FLAGS, version)
        stack.callback(cluster.server.stop)
        cluster.server.wait(client_context(cluster.authority.pair, cluster.admin), "/readyz")
        yield StrictWorld(cluster.kubeconfig())


def with_requirements(name: str) -> list[str]:
    return [*(one.name for one in catalog.load(name).requirements_for({})), name]


def entry(name: str, *, most: bool) -> Object:
    """A tested add-on that an untested one requires has no inputs, and gets its defaults."""
    inputs = INPUTS.get(name, {"most": {}})
    return {"name": name, "settings": {**inputs.get("least", {}), **(inputs["most"] if most else {})}}


def render(name: str, version: str, files: dict[Wanted, Path], *, most: bool) -> list[RenderedAddon]:
    """With `most`, all options on three workers. Otherwise, the required settings on one worker."""
    entries = [
        {**entry(one, most=most), "files": {file.url: str(path) for file, path in files.items() if file.addon == one}}
        for one in with_requirements(name)
    ]
    nodes = ["w1", "w2", "w3"] if most else ["w1"]
    variables = {
        "kube_addons": entries,
        "kube_version": version,
        "kube_source_checksums": {file.url: file_sha256(path) for file, path in files.items()},
        "groups": {"kube_node": nodes},
        "hostvars": {node: {} for node in nodes},
    }
    return render_addons(variables, nodes=nodes)


def without_conditions(addon: RenderedAddon) -> RenderedAddon:
    """No controller runs that could meet them. condition_problems checks them instead."""
    steps = tuple(replace(step, wait=()) for step in addon.steps)
    return replace(addon, steps=steps, rules=replace(addon.rules, health=()))


def image_problems(addon: RenderedAddon) -> Iterator[str]:
    """Rendering checks the containers. This also finds the images that operators start."""
    text = json.dumps([obj for obj in addon.objects if obj["kind"] != "CustomResourceDefinition"])
    used = {*IMAGE_REFERENCE.findall(text), *(image.by_tag for image in images.used_images(addon.objects))}
    used -= {*INPUTS[addon.name].get("unused", ())}
    listed = {image.by_tag for image in catalog.load(addon.name).images}
    yield from (f"the image {one} is not listed" for one in sorted(used - listed))
    yield from (f"the image {one} is not used" for one in sorted(listed - used))


def availability_problems(addon: RenderedAddon) -> Iterator[str]:
    for obj in (one for one in addon.objects if one["kind"] == "Deployment"):
        replicas = obj["spec"].get("replicas") or 1
        if obj["metadata"]["name"] in INPUTS[addon.name].get("single", ()):
            yield from [f"{title(obj)} has {replicas} replicas"] * (replicas != 1)
        elif replicas < 2 or not has_budget(obj, addon.objects):
            yield f"{title(obj)} lacks a second replica or a disruption budget"


def dry_run(api: KubeApi, method: str, path: str, body: Object, content_type: str = "application/json") -> Object:
    return api.parsed(api.raw(method, path, body, query={"dryRun": "All"}, content_type=content_type), method, path)


def mounted(pod: Object) -> Iterator[tuple[str, str]]:
    """The Secrets and ConfigMaps without which a pod does not start, as (plural, name)."""
    for source in (*pod.get("volumes", ()), *(one for each in pod["containers"] for one in each.get("envFrom", ()))):
        for key in {"secret", "secretRef", "configMap", "configMapRef"} & {*source}:
            if not source[key].get("optional"):
                plural = "secrets" if key.startswith("secret") else "configmaps"
                yield plural, source[key].get("secretName") or source[key]["name"]


def pod_problems(api: KubeApi, addon: RenderedAddon) -> Iterator[str]:
    """Admission checks a pod's account, priority class, runtime class and security level, but not its workload's."""
    issued = {("secrets", obj["spec"]["secretName"]) for obj in addon.objects if obj["kind"] == "Certificate"}
    for obj in (one for one in addon.objects if one["kind"] in WORKLOADS):
        base, spec = f"/api/v1/namespaces/{obj['metadata']['namespace']}", obj["spec"]["template"]["spec"]
        api.create(f"{base}/serviceaccounts", {"metadata": {"name": "default"}})
        pod = dry_run(api, "POST", f"{base}/pods", {"metadata": {"name": "pod"}, "spec": spec})
        for plural, name in set(mounted(pod["spec"])) - issued:
            if not api.find(f"{base}/{plural}/{name}"):
                yield f"{title(obj)} needs {plural}/{name}, which does not exist"


def condition_problems(api: KubeApi, conditions: Sequence[Condition], written: Object) -> Iterator[str]:
    """Each path must exist. If `written` has it, the condition must hold with that change, and only with it."""
    for condition in conditions:
        path, _, query = condition.path.replace(proof_spec.NAMESPACE, NAMESPACE).partition("?")
        if proxy := SERVICE_PROXY.fullmatch(path):
            if int(proxy[2]) not in [port["port"] for port in api.get(proxy[1])["spec"]["ports"]]:
                yield f"{proxy[1]} has no port {proxy[2]}"
            continue
        live = api.get(CREATED_AT_RUNTIME.get(path, path), dict(parse_qsl(query)))
        # StrictWorld has written the status of workloads.
        unmet = evaluate(condition, {**live, "status": {}} if live["kind"] in WORKLOADS else live)
        if change := written.get(condition.path):
            target = f"{path}/status" if "status" in change else path
            kind = MERGE if "status" in change else "application/strategic-merge-patch+json"
            if not unmet:
                yield f"holds without a controller: {condition.name}"
            if evaluate(condition, dry_run(api, "PATCH", target, change, kind)):
                yield f"does not hold for a working add-on: {condition.name}"


def filled(objects: Sequence[Object]) -> list[Object]:
    text = json.dumps(objects).replace(proof_spec.NAMESPACE, NAMESPACE).replace(proof_spec.IMAGE, IMAGE)
    return list(json.loads(text))


def proof_problems(api: KubeApi, addon: RenderedAddon) -> Iterator[str]:
    box = Sandbox(api, NAMESPACE, IMAGE)
    for proof in (proof_spec.parse_proof(raw, addon.name) for raw in addon.proofs):
        if isinstance(proof, proof_spec.VolumeProof):
            api.get(f"/apis/storage.k8s.io/v1/storageclasses/{proof.storage_class}")
        elif isinstance(proof, proof_spec.ObjectsProof):
            box.create(*filled(proof.create))
            yield from condition_problems(api, proof.expect, INPUTS[addon.name].get("written", {}))
            # Only the add-on's webhook may deny an object.
            for path, obj in map(box.locate, filled([*proof.allowed, *proof.denied])):
                dry_run(api, "POST", path.rpartition("/")[0], obj)
        elif isinstance(proof, proof_spec.NetworkPolicyProof):
            policy_trials(addon.name, "proof", box)[0].steps[0]()
        else:
            yield f"this campaign cannot check a {type(proof).__name__}"
    box.close()


def install_problems(world: StrictWorld, addons: Sequence[RenderedAddon]) -> Iterator[str]:
    addon, installable = addons[-1], list(map(without_conditions, addons))
    world.site(*installable)
    if (again := world.site(*installable))["changed"]:
        yield f"the second run changes: {' '.join(again['plan'])}"
    yield from pod_problems(world.api, addon)
    rules, waits = addon.rules, [one for step in addon.steps for one in step.wait]
    conditions = [*waits, *rules.health, *rules.gates, *rules.removable]
    yield from condition_problems(world.api, conditions, INPUTS[addon.name].get("written", {}))


def removal_problems(world: StrictWorld, addon: RenderedAddon) -> Iterator[str]:
    """addon: as first installed, with all its objects."""
    if data := [obj for obj in addon.objects if obj["kind"] in addon.rules.keep]:
        try:
            world.remove(addon.name)
            yield "it was removed although objects with data exist"
        except RefusedError:
            yield from (f"{title(obj)} was deleted" for obj in data if not world.find(obj))
        for obj in data:
            world.admin.delete(world.path(obj))
    world.remove(addon.name)
    left = [obj for obj in addon.objects if obj["kind"] not in ("CustomResourceDefinition", "Namespace")]
    yield from (f"{title(obj)} was not removed" for obj in left if world.find(obj))


def problems(row: Validation, files: dict[Wanted, Path], work: Path) -> Iterator[str]:
    """Rendering refuses a chart whose output differs between two runs of helm."""
    addons = render(row.name, row.kubernetes, files, most=True)
    addon = addons[-1]
    row.objects = len(addon.objects)
    yield from image_problems(addon)
    yield from availability_problems(addon)
    with api_server(work, row.kubernetes) as world:
        yield from install_problems(world, addons)
        yield from proof_problems(world.api, addon)
        yield from install_problems(world, render(row.name, row.kubernetes, files, most=False))
        yield from removal_problems(world, addon)


def upstream_files(cache: Path, name: str) -> dict[Wanted, Path]:
    releases = map(catalog.load, with_requirements(name))
    wanted = [Wanted(one.name, one.version, file.url, file.sha256) for one in releases for file in one.files]
    return {file: local_copy(cache, file) for file in wanted}


def cases() -> list[tuple[str, str]]:
    """Each add-on with each of the lab's Kubernetes versions that it supports."""
    return [
        (name, version)
        for version in (KUBE_VERSION_BEFORE, KUBE_VERSION)
        for name in INPUTS
        if not ((supported := catalog.load(name).kubernetes) and supported.too_new(parse_version(version)))
    ]


def validate(site: Site, name: str, version: str) -> str:
    site.version, row, found = version, Validation(name, version), list[str]()
    files = upstream_files(site.settings.cache, name)
    is_repacked = any(file.sha256 != file_sha256(path) for file, path in files.items() if file.addon == name)
    try:
        found.extend(problems(row, files, site.work / f"{name}-{version}"))
    except KubeadmError as exc:
        found.append(str(exc))
    note = f"{row.objects} objects, {'repacked chart' if is_repacked else 'as pinned'}"
    return outcome(dict.fromkeys(found), note, is_recoverable=True)


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    steps = [(f"{name} {catalog.load(name).version}", partial(validate, site, name, kube)) for name, kube in cases()]
    return numbered_steps.run(site, {1: steps}, only)
