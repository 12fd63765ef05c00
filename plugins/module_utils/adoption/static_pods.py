# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derive inventory variables from the running static pod manifests. Pure.

Whatever a manifest has beyond kubeadm's defaults was configured or edited by hand. Both count the same.
"""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Mapping
from typing import Any

from ..common.flag_values import REPEATED, render_flags
from ..common.next_steps import CONTROLLER, OR, Manual, NextStep, Shell
from ..common.secret_flags import shown_value
from ..common.unchecked import items, mapping, rows
from ..drift.manifests import ENV, FLAG_VARIABLES, VOLUME, settings_of
from ..errors import InputError
from ..etcd.stacked_flags import stacked_flags
from ..host.kubeadm_files import COMPONENTS, MANIFESTS, first_container
from ..kube.kubeconfig import load_yaml
from ..kubeadm import components
from ..kubeadm.config import AUDIT_POLICY, WATCH_GRACE
from ..site.foreign import OWN_FLAG
from ..site.running_settings import API, ETCD, extra_args
from .survey import MIGRATE, Survey, non_empty

# kubeadm omits the first flag if the second one is set.
REPLACED_BY = {"--authorization-mode": "--authorization-config"}
# KubeOne sets these for etcdctl. etcd itself ignores them.
ETCDCTL = f"{ENV}ETCDCTL_"
# KubeOne gives the controller manager this variable. The file is in a directory that Go reads anyway.
SYSTEM_CAS = {"name": "SSL_CERT_FILE", "value": "/etc/ssl/certs/ca-certificates.crt"}
SYSTEM_CAS_VOLUME = f"{VOLUME}/etc/ssl/certs"
# kubeadm derives this from --bind-address, except for the API server.
PROBE_HOST = "Probe.httpGet.host"
# kubeadm mounts the directory that this flag names.
FLEX_FLAG, FLEX_DIRECTORY = "--flex-volume-plugin-dir", "/usr/libexec/kubernetes/kubelet-plugins/volume/exec"
# etcd's flags that have a dedicated variable, with the variable's unit. 0 stands for text.
ETCD_TUNING = {
    "heartbeat-interval": ("etcd_heartbeat_ms", 1),
    "election-timeout": ("etcd_election_ms", 1),
    "quota-backend-bytes": ("etcd_quota_mib", 1 << 20),
    "max-request-bytes": ("etcd_max_request_kib", 1 << 10),
    "auto-compaction-mode": ("etcd_compaction_mode", 0),
    "auto-compaction-retention": ("etcd_compaction_retention", 0),
}


def _path(component: str) -> str:
    return f"{MANIFESTS}/{component}.yaml"


def _settings(component: str, manifest: str) -> dict[str, str]:
    settings = settings_of(component, manifest)
    settings.pop(VOLUME + settings.get(FLEX_FLAG, FLEX_DIRECTORY), None)
    return settings


def _flag_problem(name: str, value: str, count: int) -> tuple[str, str] | None:
    if name == "encryption-provider-config":
        return "adopt cannot take over encryption keys", f"Decrypt the Secrets and remove the flag. Or: {MIGRATE}"
    if name == "audit-policy-file" and value == AUDIT_POLICY:
        return (
            "this collection writes its own policy to that path",
            "Move the policy, and change the flag and its volume",
        )
    if shown_value(name, value) != value:
        return (
            "its value may be secret, so adopt does not copy it",
            "Remove the flag, and set it in the inventory later",
        )
    if count > 1 and name not in REPEATED:
        return "it is given more than once", "Merge the values into one flag"
    return None


def _flags(survey: Survey, component: str, pod: Mapping[str, Any], changed: Mapping[str, str]) -> dict[str, Any]:
    container = first_container(dict(pod))
    counts = Counter(str(word).partition("=")[0] for key in ("command", "args") for word in items(container.get(key)))
    flags: dict[str, Any] = {}
    for word, value in changed.items():
        name = word.lstrip("-")
        problem = _flag_problem(name, value, counts[word])
        if problem:
            survey.refuse(f"{_path(component)} has {word}: {problem[0]}", problem[1])
        else:
            flags[name] = value.split(" ") if counts[word] > 1 else value
    return flags


def _volumes(survey: Survey, component: str, pod: Mapping[str, Any], paths: list[str]) -> list[dict[str, Any]]:
    sources = {one.get("name"): mapping(one.get("hostPath")) for one in rows(mapping(pod.get("spec")).get("volumes"))}
    volumes = []
    for mount in (one for one in rows(first_container(dict(pod)).get("volumeMounts")) if one["mountPath"] in paths):
        name, source = mount["name"], sources.get(mount["name"], {})
        if component == ETCD or not source or set(mount) - {"name", "mountPath", "readOnly"}:
            found = f"{_path(component)} mounts {mount['mountPath']} in a way that no variable expresses"
            survey.refuse(found, "Use a plain hostPath volume, or for etcd remove it")
            continue
        volumes.append(
            {
                "name": f"adopted-{name}" if name in components.OWNED_VOLUMES else name,
                "hostPath": source.get("path"),
                "mountPath": mount["mountPath"],
                "readOnly": bool(mount.get("readOnly")),
                **({"pathType": source["type"]} if source.get("type") else {}),
            }
        )
    return volumes


def _refuse_others(survey: Survey, component: str, running: Mapping[str, str], plain: Mapping[str, str]) -> None:
    is_rebound = component != API and running.get("--bind-address") != plain.get("--bind-address")
    has_system_cas = running.get(SYSTEM_CAS_VOLUME) == plain.get(SYSTEM_CAS_VOLUME)
    for name in sorted(name for name in {*running, *plain} if not (is_rebound and name.endswith(PROBE_HOST))):
        if has_system_cas and running.get(name) == json.dumps(SYSTEM_CAS, sort_keys=True):
            survey.differs(f"{component} has {name}, which names the system's CAs", "rolling_restart removes it")
        elif component == ETCD and name.startswith(ETCDCTL):
            survey.differs(f"etcd's manifest has {name}, which only kubectl exec uses", "rolling_restart removes it")
        elif name not in running and REPLACED_BY.get(name) not in running:
            found = f"{_path(component)} lacks kubeadm's {name}, and no variable removes it"
            dry_run = Shell(f"kubeadm init phase {_phase(component)} --dry-run")
            survey.refuse(found, NextStep(Manual("Add it again"), ". To see its value: ", dry_run))
        elif running.get(name) != plain.get(name) and not name.startswith(("-", VOLUME)):
            found = f"{_path(component)} has a custom {name}, which no variable sets"
            survey.refuse(found, "Revert it to kubeadm's default, because the next upgrade would discard it")


def _phase(component: str) -> str:
    return "etcd local" if component == ETCD else "control-plane all"


def _etcd_variables(survey: Survey, flags: dict[str, Any]) -> dict[str, Any]:
    """Move the tuning flags out of `flags`, and check the others as the role would."""
    variables: dict[str, Any] = {}
    for name in sorted(set(flags) & set(ETCD_TUNING)):
        (variable, unit), value = ETCD_TUNING[name], flags.pop(name)
        if unit and not (value.isdigit() and int(value) % unit == 0):
            survey.refuse(f"etcd's --{name}={value} does not fit {variable}", f"Set it to a multiple of {unit}")
        else:
            variables[variable] = int(value) // unit if unit else value
    for name in sorted(flags):
        try:
            stacked_flags({}, {name: flags[name]})
        except InputError as exc:
            survey.refuse(f"{_path(ETCD)} has a custom --{name}: {exc.found}", "Revert it to kubeadm's default")
    return variables


def _check_stored(survey: Survey, component: str, running: Mapping[str, str], stored: Mapping[str, Any]) -> None:
    for name in (name for name in extra_args(stored, component) if f"--{name}" not in running):
        found = f"kubeadm-config gives {component} the flag --{name}, but its manifest does not have it"
        survey.refuse(
            found,
            NextStep(
                "Add it to the manifest",
                OR,
                ", or remove it: ",
                Shell("kubectl -n kube-system edit cm kubeadm-config", CONTROLLER),
            ),
        )


def _note_defaults(survey: Survey, component: str, running: Mapping[str, str]) -> None:
    defaults = {"profiling": "false", **({OWN_FLAG: WATCH_GRACE} if component == API else {})}
    missing = [f"--{name}={value}" for name, value in defaults.items() if f"--{name}" not in running]
    if missing and component != ETCD:
        survey.differs(f"{component} runs without {' and '.join(missing)}", "rolling_restart")


def _validate(survey: Survey, variables: Mapping[str, Any]) -> None:
    try:
        components.build({"volumes": variables.get(components.VOLUMES)})
        for name in FLAG_VARIABLES.values():
            render_flags(name, variables.get(name, {}))
    except InputError as exc:
        survey.refuse(f"{exc.where} cannot express the manifests: {exc.found}", "Change this in the manifest")


def survey_static_pods(survey: Survey, manifests: Mapping[str, Any], stored: Mapping[str, Any]) -> None:
    """manifests: `running` and kubeadm's `plain` ones, by component. stored: the ClusterConfiguration."""
    variables: dict[str, Any] = {}
    volumes = {}
    for component in COMPONENTS:
        try:
            text = manifests["running"][component]
            running, pod = _settings(component, text), load_yaml(text)
        except (KeyError, ValueError):
            survey.refuse(f"{_path(component)} is missing or is not a valid pod", "Repair the manifest")
            continue
        plain = _settings(component, manifests["plain"][component])
        changed = {name: value for name, value in running.items() if value != plain.get(name)}
        flags = _flags(survey, component, pod, {name: value for name, value in changed.items() if name[0] == "-"})
        paths = [name.removeprefix(VOLUME) for name in changed if name.startswith(VOLUME)]
        volumes[component] = _volumes(survey, component, pod, paths)
        variables |= _etcd_variables(survey, flags) if component == ETCD else {}
        variables |= non_empty({FLAG_VARIABLES[component]: flags})
        _refuse_others(survey, component, running, plain)
        _check_stored(survey, component, running, stored)
        _note_defaults(survey, component, running)
    variables |= non_empty({components.VOLUMES: non_empty(volumes)})
    _validate(survey, variables)
    survey.cluster_variables |= variables
