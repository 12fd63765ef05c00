# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derive inventory variables from the running static pod manifests. Pure.

Whatever a manifest has beyond kubeadm's defaults was configured or edited by hand. Both count the same. Flags and plain
volumes have variables, and everything else becomes a patch.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..cluster.foreign import OWN_FLAG
from ..cluster.running_settings import ETCD, extra_args
from ..cluster.setting_documents import API
from ..common.flag_values import REPEATED, render_flags
from ..common.next_steps import NextStep, SetVariable, Shell
from ..common.unchecked import mapping, rows
from ..common.yaml_source import load_yaml
from ..drift.manifests import FLAG_VARIABLES, VOLUME, flag_values, settings_of
from ..encryption.kubeadm_edits import FLAG as ENCRYPTION_FLAG
from ..errors import InputError
from ..etcd.stacked_flags import TUNING, stacked_flags, tuning_inputs
from ..host.kubeadm_files import COMPONENTS, MANIFESTS
from ..host.second_manifests import SecondManifest
from ..kubeadm import components, patches
from ..kubeadm.config import WATCH_GRACE
from ..kubeadm.mounted_files import flag_file
from .pod_patches import WILDCARDS, Placeholders, main_container, pod_patch
from .survey import MIGRATE, Survey, non_empty

# The settings, by component and name, whose change at the next restart the plan prints.
Printed = set[tuple[str, str]]
# kubeadm omits the first flag if the second one is set.
REPLACED_BY = {"--authorization-mode": "--authorization-config"}
# kubeadm mounts the directory that this flag names.
FLEX_FLAG, FLEX_DIRECTORY = "--flex-volume-plugin-dir", "/usr/libexec/kubernetes/kubelet-plugins/volume/exec"
# The playbooks find a member, its data and its certificates by these.
ETCD_IDENTITY = ("--name", "--data-dir", "--cert-file", "--key-file", "--peer-cert-file", "--peer-key-file")
ARCHIVED, ALWAYS_ARCHIVED = "etcd_backup_pki_paths", ("/etc/kubernetes/pki", "/etc/kubernetes/encryption")


def _path(component: str) -> str:
    return f"{MANIFESTS}/{component}.yaml"


@dataclass
class Manifest:
    """A component's pod and its settings by name."""

    component: str
    pod: Mapping[str, Any]
    settings: dict[str, str]

    @classmethod
    def parse(cls, component: str, text: str) -> Manifest:
        return cls(component, mapping(load_yaml(text)), settings_of(component, text))

    @property
    def container(self) -> Mapping[str, Any]:
        return main_container(self.component, self.pod)

    @property
    def flex_directory(self) -> str:
        return self.settings.get(FLEX_FLAG, FLEX_DIRECTORY)


@dataclass
class CarriedFlags:
    # For the component's variable, by name without dashes.
    shared: dict[str, Any] = field(default_factory=dict)
    # For patches, as whole words.
    appended: list[str] = field(default_factory=list)
    # etcd's dedicated variables.
    tuning: dict[str, Any] = field(default_factory=dict)


def _fits_variable(component: str, name: str, value: str) -> bool:
    try:
        render_flags("", {name: value})
        return component != ETCD or stacked_flags({}, {name: value}) == {name: value}
    except InputError:
        return False


def _etcd_tuning(flags: Mapping[str, str]) -> dict[str, Any]:
    """The values of the dedicated variables, by flag, if they give exactly that flag or it has etcd's default."""
    values: dict[str, Any] = {}
    for name, (_variable, unit) in TUNING.items():
        if name in flags and (not unit or (flags[name].isdigit() and int(flags[name]) % unit == 0)):
            values[name] = int(flags[name]) // unit if unit else flags[name]
    try:
        given = stacked_flags(tuning_inputs({TUNING[name][0]: value for name, value in values.items()}), {})
    except InputError:
        return {}
    return {name: value for name, value in values.items() if given.get(name, flags[name]) == flags[name]}


def _flags(survey: Survey, running: Manifest, plain: Manifest, values: Placeholders) -> CarriedFlags:
    component, carried = running.component, CarriedFlags()
    changed = {word: value for word, value in running.settings.items() if value != plain.settings.get(word)}
    if "--bind-address" in plain.settings and "--bind-address" not in running.settings:
        carried.shared["bind-address"] = WILDCARDS[0]
    tuning = _etcd_tuning({word[2:]: value for word, value in changed.items()}) if component == ETCD else {}
    for word, given in flag_values(component, running.container).items():
        name, default = word[2:], plain.settings.get(word)
        if word not in changed:
            continue
        public = [values.of(component, word, value) for value in given]
        is_shared = public == given and word.startswith("--") and (len(given) == 1 or name in REPEATED)
        if component == ETCD and word in ETCD_IDENTITY:
            survey.refuse(f"{_path(ETCD)} has {word}={given[0]}, but the playbooks need {default}", MIGRATE)
        elif name in tuning:
            carried.tuning[TUNING[name][0]] = tuning[name]
        elif is_shared and all(_fits_variable(component, name, value) for value in given):
            carried.shared[name] = given if len(given) > 1 else given[0]
        elif len(given) > 1 and default not in (None, given[0]):
            step = "Write it once: with all entries if it takes a list, and otherwise with its last value"
            survey.refuse(f"{_path(component)} has {word}: it is given more than once", step)
        else:
            carried.appended += [f"{word}={value}" for value, own in zip(public, given) if own != default]
    return carried


def _volumes(running: Manifest, plain: Manifest) -> Iterator[dict[str, Any]]:
    """The additional mounts that kubeadm's extraVolumes can express."""
    volumes = rows(mapping(running.pod.get("spec")).get("volumes"))
    sources = {volume.get("name"): mapping(volume.get("hostPath")) for volume in volumes}
    mounts = rows(running.container.get("volumeMounts"))
    names = [mount["name"] for mount in mounts]
    for mount in mounts if running.component != ETCD else ():
        name, path, source = mount["name"], mount["mountPath"], sources.get(mount["name"], {})
        is_custom = VOLUME + path in running.settings and VOLUME + path not in plain.settings
        is_plain = source and names.count(name) == 1 and set(mount) <= {"name", "mountPath", "readOnly"}
        if not (is_custom and is_plain) or path == running.flex_directory:
            continue
        volume = {
            "name": f"adopted-{name}" if name in components.OWNED_VOLUMES else name,
            "hostPath": source.get("path"),
            "mountPath": path,
            "readOnly": bool(mount.get("readOnly")),
            **non_empty({"pathType": source.get("type")}),
        }
        try:
            components.build({"volumes": {running.component: [volume]}})
        except InputError:
            continue
        yield volume


def _check_missing(survey: Survey, running: Manifest, plain: Manifest) -> None:
    component = running.component
    if running.settings["command"] != plain.settings["command"]:
        step = f"Let the command be {component} with its flags, and move anything else to an init container"
        survey.refuse(f"{_path(component)} does not run {component} as kubeadm does", step)
        return
    for name in sorted(name for name in plain.settings if name.startswith("-") and name not in running.settings):
        if name != "--bind-address" and REPLACED_BY.get(name) not in running.settings:
            step = NextStep(
                "Add the flag with the component's default value, which is in effect now. To look it up: ",
                Shell(f"kubectl -n kube-system exec {component}-{survey.node} -- {component} --help"),
            )
            survey.refuse(f"{_path(component)} lacks kubeadm's {name}, which every upgrade would add", step)


def _note_changes(survey: Survey, running: Manifest, plain: Manifest, *, is_ipv6: bool) -> list[str]:
    """Print what the next restart changes, and return the names of those settings."""
    component, settings = running.component, running.settings
    added = {"--profiling": "false", **({f"--{OWN_FLAG}": WATCH_GRACE} if component == API else {})}
    added = {name: value for name, value in added.items() if name not in settings and component != ETCD}
    if added:
        words = " and ".join(f"{name}={value}" for name, value in added.items())
        survey.differs(f"{component} runs without {words}", "rolling_restart")
    mounts = [name for name in plain.settings if name.startswith(VOLUME) and name not in settings]
    mounts = [VOLUME + running.flex_directory if name == VOLUME + FLEX_DIRECTORY else name for name in mounts]
    changes = {name: f"does not mount {name.removeprefix(VOLUME)}" for name in mounts if name not in settings}
    if settings.get("image") != plain.settings.get("image"):
        changes["image"] = f"runs {settings.get('image')} instead of {plain.settings.get('image')}"
    for text in changes.values():
        survey.differs(f"{component} {text}", "rolling_restart")
    metrics = "--listen-metrics-urls"
    if is_ipv6 and metrics in settings and settings[metrics] == plain.settings.get(metrics):
        survey.differs("etcd serves its metrics on ::1 instead of 127.0.0.1", "rolling_restart")
        return [*changes, metrics, *(name for name in settings if name.endswith("Probe.httpGet.host"))]
    return [*added, *changes]


def _note_defaults(survey: Survey, tuning: Mapping[str, Any]) -> list[str]:
    """Print etcd's flags that only spell out a default, which the dedicated variables omit. Returns their names."""
    written = stacked_flags(tuning_inputs(tuning), {})
    names = [f"--{name}" for name, (variable, _unit) in TUNING.items() if variable in tuning and name not in written]
    if names:
        survey.differs(f"etcd spells out the default of {', '.join(names)}", "rolling_restart")
    return names


def _note_stored(survey: Survey, running: Manifest, stored: Mapping[str, Any]) -> None:
    for name in (name for name in extra_args(stored, running.component) if f"--{name}" not in running.settings):
        found = f"{running.component} runs without --{name}, so the flag is removed from kubeadm-config too"
        survey.differs(found, "adopt")


def _survey_files(survey: Survey, manifests: Mapping[str, Any]) -> None:
    """Backups need the files without which a restored control plane cannot start."""
    api = manifests["running"].get(API, "")
    named = {flag_file(api, ENCRYPTION_FLAG), flag_file(api, "audit-policy-file"), *manifests.get("named_files", ())}
    if files := sorted(named - {""}):
        survey.cluster_variables[ARCHIVED] = [*ALWAYS_ARCHIVED, *files]
    for path in manifests.get("sockets", ()):
        found = (
            f"the API server uses the socket {path}, which only a static pod would bring to a new control plane node"
        )
        survey.differs(found, "install its plugin there before the join")


def survey_other_pods(survey: Survey, paths: Sequence[str], copies: Sequence[SecondManifest]) -> None:
    """paths: the files in the kubelet's directory, apart from kubeadm's manifests."""
    refused = {copy.path: copy for copy in copies if copy.is_component}
    for path in paths:
        if path in refused:
            survey.refuse(refused[path].found, refused[path].next_step())
        elif survey.is_control_plane:
            found = (
                f"{path} stays. A new control plane node gets it and its files with its own name and address, "
                "but with the same interface names, priority and backends. Backups lack them"
            )
            survey.differs(found, f"to define them, set {components.HOST_FILES}")
        else:
            survey.differs(f"{path} stays, and new workers do not get it", "copy it by hand")


def survey_static_pods(survey: Survey, manifests: Mapping[str, Any], stored: Mapping[str, Any]) -> Printed:
    """manifests: `running` and kubeadm's `plain` ones, by component. stored: the ClusterConfiguration."""
    variables, printed = survey.cluster_variables, set()
    values = Placeholders(survey.node, survey.cluster["advertise_address"])
    is_ipv6 = ":" in variables["kube_service_cidr"].partition(",")[0]
    volumes, entries = {}, {}
    for component in COMPONENTS:
        try:
            running = Manifest.parse(component, manifests["running"][component])
        except (KeyError, ValueError):
            survey.refuse(f"{_path(component)} is missing or is not a valid pod", "Repair the manifest")
            continue
        plain = Manifest.parse(component, manifests["plain"][component])
        flags = _flags(survey, running, plain, values)
        volumes[component] = list(_volumes(running, plain))
        mounted = [running.flex_directory, *(volume["mountPath"] for volume in volumes[component])]
        patch = pod_patch(component, (running.pod, plain.pod), flags.shared, mounted, values)
        entries[component] = [*([patch] if patch else []), *map(patches.added_flag, flags.appended)]
        variables |= flags.tuning | non_empty({FLAG_VARIABLES[component]: flags.shared})
        _check_missing(survey, running, plain)
        _note_stored(survey, running, stored)
        changes = [*_note_changes(survey, running, plain, is_ipv6=is_ipv6), *_note_defaults(survey, flags.tuning)]
        printed |= {(component, name) for name in changes}
    variables |= non_empty({components.VOLUMES: non_empty(volumes), patches.VARIABLE: non_empty(entries)})
    if values.kept:
        found = f"{', '.join(values.kept)} may be secret, so the inventory only refers to the running value"
        edit = SetVariable(patches.VARIABLE).saying(f"to change it, edit {patches.VARIABLE}")
        survey.differs(found, edit)
    _survey_files(survey, manifests)
    return printed
