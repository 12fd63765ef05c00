# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse add-on definitions: the files in playbooks/addons, custom files, and inline entries of kube_addons. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from ..common import validators as read
from ..errors import InputError
from ..kube.pod_templates import containers
from . import fields
from .compatibility import KubernetesRange, parse_range
from .conditions import parse_condition, parse_health_condition
from .early_entries import check_early, named_entry, resolve_early
from .entries import Entries, check_entries, entries
from .images import Image, image_list
from .kernel_modules import MODULE_NAME, parse_module
from .ports import parse_port
from .privileged_pods import parse_exemption
from .proof_spec import parse_proof
from .requirements import Requirement, parse_requirement
from .settings import Setting, SettingsCheck, parse_check, parse_setting
from .steps import FIELDS as STEP_FIELDS
from .steps import AddonFile, Step, parse_step
from .substitution import check_markers

API_PATH = re.compile(r"/apis?(?:/[a-z0-9.-]{1,253}){1,8}", re.ASCII)
ARGUMENT = re.compile(r"--?[A-Za-z0-9][A-Za-z0-9.-]{0,100}(?:=.{0,2000})?", re.ASCII)
PLAIN_VERSION = re.compile(r"v?\d{1,5}(?:\.\d{1,5}){1,3}(?:[-+][0-9A-Za-z.+-]{1,40})?", re.ASCII)
# The keys of requests_per_node, in millicores and MiB.
RESOURCES = ("cpu", "memory")
UNVERSIONED = "unversioned"
# The original file format has all of the first fields, and may have the others.
ORIGINAL = frozenset({"name", "version", "kubernetes", "manifest", "sha256", "images"})
ORIGINAL_OPTIONS = frozenset({"replicated", "requests_per_node", "apis", "without_kubelet_certificates"})


@dataclass(frozen=True)
class AddonRelease:
    """One upstream release of an add-on."""

    name: str
    steps: tuple[Step, ...]
    version: str = UNVERSIONED
    description: str = ""
    # The add-on has never run on a cluster.
    untested: bool = False
    namespace: str = ""
    namespace_labels: Mapping[str, Any] = field(default_factory=dict)
    kubernetes: KubernetesRange | None = None
    sequential_upgrades: bool = False
    requires: Entries = ()
    after: tuple[str, ...] = ()
    provides: tuple[str, ...] = ()
    settings: Mapping[str, Setting] = field(default_factory=dict)
    checks: tuple[SettingsCheck, ...] = ()
    images: tuple[Image, ...] = ()
    # Only an inline add-on may leave out its images.
    lists_images: bool = True
    ports: Entries = ()
    kernel_modules: Entries = ()
    # The x86-64 microarchitecture level that its images are built for.
    cpu_level: int = 1
    # Deployments that get at least two replicas on different nodes, if there are enough nodes.
    replicated: tuple[str, ...] = ()
    # Resource requests per node, used in large clusters.
    requests_per_node: Mapping[str, int] | None = None
    # Kubernetes API paths that respond when the add-on is healthy.
    apis: tuple[str, ...] = ()
    # The argument that disables verification of kubelet certificates. "" if the add-on does not contact kubelets.
    without_kubelet_certificates: str = ""
    keep: tuple[str, ...] = ()
    health: Entries = ()
    gates: Entries = ()
    removable: Entries = ()
    proofs: Entries = ()
    privileged_only_in: Entries = ()
    # The file is in the original format. Clusters already run such add-ons, so their objects must not change.
    original_format: bool = False

    @property
    def title(self) -> str:
        return self.name if self.version == UNVERSIONED else f"{self.name} {self.version}"

    @property
    def has_unknown_images(self) -> bool:
        """Whether only rendering can tell which images the add-on uses."""
        own_pods = any(next(containers(obj), None) for step in self.steps for obj in step.objects)
        return not self.lists_images and bool(self.files or own_pods)

    @property
    def files(self) -> tuple[AddonFile, ...]:
        """The manifests and charts of all steps, whatever the settings are."""
        return tuple(dict.fromkeys(one for step in self.steps for one in step.files))

    def modules_for(self, settings: Mapping[str, Any]) -> tuple[str, ...]:
        """The kernel modules that every node needs with the user's settings."""
        return resolve_early(self.kernel_modules, parse_module, self.settings, settings, self.name)

    def requirements_for(self, settings: Mapping[str, Any] | None) -> tuple[Requirement, ...]:
        """What it needs with the user's settings. With None, only what it needs whatever they are."""
        raw = tuple(one for one in self.requires if settings is not None or "when" not in one)
        return resolve_early(raw, parse_requirement, self.settings, settings or {}, self.name)


def _labels(value: Any) -> dict[str, Any]:
    """A substitution's result is validated when it is filled in."""
    found = fields.mapping(value)
    read.labels({key: "" if isinstance(one, Mapping) else one for key, one in found.items()})
    return dict(fields.data(found))


def _requests(value: Any) -> dict[str, int]:
    if not isinstance(value, Mapping) or set(value) != set(RESOURCES):
        raise read.NotAllowedError("cpu in millicores and memory in MiB")
    return {name: read.whole(1, 1000)(value[name]) for name in RESOURCES}


def _version(value: Any) -> str:
    return str(read.text(PLAIN_VERSION, 'a version in quotes, like "1.2.3"')(value)).removeprefix("v")


argument = read.text(ARGUMENT, "an argument like --name=value")
FIELDS: dict[str, read.Reader] = {
    "name": fields.name,
    "version": _version,
    "description": fields.sentence,
    "untested": read.truth,
    "namespace": read.text(re.compile(read.LABEL, re.ASCII), "a namespace of lower-case letters, digits and -"),
    "namespace_labels": _labels,
    "kubernetes": fields.data,
    "sequential_upgrades": read.truth,
    "requires": fields.each(named_entry(fields.name)),
    "after": fields.each(fields.name),
    "provides": fields.each(fields.name),
    "settings": fields.data_mapping,
    "checks": entries,
    "images": image_list,
    "ports": entries,
    "kernel_modules": fields.each(named_entry(MODULE_NAME)),
    "cpu_level": read.whole(1, 3),
    "steps": fields.each(fields.mapping),
    "replicated": fields.each(read.text(read.DNS, "a list of Deployment names")),
    "requests_per_node": _requests,
    "apis": fields.each(read.text(API_PATH, "a path of the Kubernetes API like /apis/GROUP/VERSION/KIND")),
    "without_kubelet_certificates": argument,
    "keep": fields.each(fields.kind),
    "health": entries,
    "gates": entries,
    "removable": entries,
    "proofs": entries,
    "privileged_only_in": entries,
    # An add-on with a single step can have the step's fields at the top level.
    **STEP_FIELDS,
}
PARSERS = {
    "ports": parse_port,
    "health": parse_health_condition,
    "gates": parse_condition,
    "removable": parse_condition,
    "proofs": parse_proof,
    "privileged_only_in": parse_exemption,
}


def _steps(raw: Mapping[str, Any], settings: Mapping[str, Setting], where: str) -> tuple[Step, ...]:
    single = {key: value for key, value in raw.items() if key in STEP_FIELDS and value is not None}
    if not raw.get("steps"):
        return (parse_step(single, raw["name"], settings, where),)
    if single:
        step = "Move them into a step"
        raise InputError("These fields belong to a step", where=where, found=", ".join(single), next_step=step)
    found = [
        parse_step(one, f"step {number}", settings, f"{where}, step {number}")
        for number, one in enumerate(raw["steps"], 1)
    ]
    names = [one.name for one in found]
    twice = sorted({name for name in names if names.count(name) > 1})
    if twice:
        raise InputError("Two steps have the same name", where=where, found=", ".join(twice), next_step="Rename one")
    return tuple(found)


def _is_original(raw: Mapping[str, Any]) -> bool:
    if not ORIGINAL <= set(raw) <= ORIGINAL | ORIGINAL_OPTIONS or not isinstance(raw["kubernetes"], str):
        return False
    pinned = isinstance(raw["images"], Mapping) and raw["images"] and all(raw["images"].values())
    return bool(pinned) and str(raw["manifest"]).startswith("http")


def parse_release(raw: Any, where: str, *, inline: bool = False) -> AddonRelease:
    """Parse an add-on. raw: the file's content, or the entry of kube_addons. where: the file's path."""
    given = fields.read_fields(raw, FIELDS, ("name",) if inline else ("name", "version"), where)
    settings = {name: parse_setting(name, one, where) for name, one in given.get("settings", {}).items()}
    for name, parse in PARSERS.items():
        check_entries(given.get(name, ()), parse, settings, f"{where}, {name}")
    check_early(given.get("kernel_modules", ()), parse_module, settings, f"{where}, kernel_modules", "kernel module")
    check_early(given.get("requires", ()), parse_requirement, settings, f"{where}, requires", "requirement")
    check_markers(given.get("namespace_labels"), settings, f"{where}, namespace_labels")
    if "namespace_labels" in given and "namespace" not in given:
        raise InputError("namespace_labels needs a namespace", where=where, next_step="Set namespace")
    # This reader needs the location for its own errors.
    supported = {"kubernetes": lambda value: parse_range(value, f"{where}, kubernetes")}
    given |= fields.read_fields({"kubernetes": given.get("kubernetes")}, supported, (), where)
    given |= {
        "settings": settings,
        "checks": tuple(parse_check(one, settings, f"{where}, checks") for one in given.get("checks", ())),
        "steps": _steps(raw, settings, where),
        "lists_images": "images" in given or not inline,
        "original_format": not inline and _is_original(raw),
    }
    return AddonRelease(**{key: value for key, value in given.items() if key not in STEP_FIELDS})
