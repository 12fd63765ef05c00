# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find node and cluster settings that the target version has removed. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, TypeVar

from ..common.findings import FATAL, WARNING, Finding, fatal, warning
from ..common.next_steps import CONTROLLER, OR, THEN_RERUN, Manual, NextStep, Playbook, SetVariable, Shell
from ..common.version import Version, parse_version
from ..releases.versions import RELEASES
from . import removed_features_table as table
from .facts import (
    APISERVER,
    ETCD,
    KUBEADM_FLAGS,
    KUBELET,
    KUBELET_CONFIG,
    MANAGER,
    MANIFEST,
    SCHEDULER,
    HostUpgradeFacts,
    KubeletFacts,
)

CHECK = "removed"
RUNNING = "the running kubelet's command line"
CLUSTER = "ClusterConfiguration in ConfigMap kube-system/kubeadm-config"
# Where a component's flags come from: the key in ClusterConfiguration, and the inventory variable.
SECTIONS = {
    APISERVER: ("apiServer", "kube_control_plane_api_server_args"),
    MANAGER: ("controllerManager", "kube_control_plane_controller_manager_args"),
    SCHEDULER: ("scheduler", "kube_control_plane_scheduler_args"),
}
ETCD_SECTION = "etcd.local"
# kubeadm of this version removes the flag from the file itself, before it restarts the kubelet.
REMOVED_BY_KUBEADM = {("pod-infra-container-image", KUBEADM_FLAGS): "1.35"}
# kubeadm set these flags for etcd 3.5, and replaces them when it writes the manifest for a newer version.
KUBEADM_OWN = {ETCD: ("experimental-initial-corrupt-check", "experimental-watch-progress-notify-interval")}
CGROUP_V1_ERROR = (1, 35)
# The name of kubeadm's preflight check for the host's system.
SYSTEM_CHECK = "SystemVerification"
_Value = TypeVar("_Value")


@dataclass(frozen=True)
class ComponentFlags:
    component: str
    # The file, or whatever else sets them.
    where: str
    flags: tuple[tuple[str, str], ...]
    # The advice for removing a flag.
    fix: str


def parse_flags(words: Sequence[str]) -> tuple[tuple[str, str], ...]:
    """Return the name and value of each flag. The value may follow as a separate argument."""
    flags: list[tuple[str, str]] = []
    for number, word in enumerate(words):
        if word.startswith("-") and len(word) > 1:
            name, equals, value = word.lstrip("-").partition("=")
            following = words[number + 1] if number + 1 < len(words) else "-"
            flags.append((name, value if equals or following.startswith("-") else following))
    return tuple(flags)


def parse_gates(flags: Iterable[tuple[str, str]]) -> dict[str, bool | None]:
    """The gates that --feature-gates sets. None for a value that is neither true nor false."""
    gates: dict[str, bool | None] = {}
    for name, value in flags:
        for entry in value.split(",") if name == "feature-gates" else ():
            # A prefix like in "kube:Name=true" is for processes with several components.
            gate, _equals, wanted = entry.strip().rpartition(":")[2].partition("=")
            gates[gate] = _parse_bool(wanted)
    return {gate: wanted for gate, wanted in gates.items() if gate}


def _parse_bool(text: Any) -> bool | None:
    return {"true": True, "1": True, "t": True, "false": False, "0": False, "f": False}.get(str(text).lower())


def _series(text: str) -> tuple[int, ...]:
    return tuple(int(part) for part in text.split("."))


def _until(rows: Mapping[str, _Value], target: Version) -> Iterator[tuple[str, _Value]]:
    """The rows of a table up to the target's version, in order."""
    for series in sorted(rows, key=_series):
        if _series(series) <= (target.major, target.minor):
            yield series, rows[series]


def _removed(rows: Mapping[str, Iterable[str]], target: Version) -> dict[str, str]:
    """Removed names, with the version that removed them."""
    return {name: series for series, names in _until(rows, target) for name in names}


def _locked(rows: Mapping[str, Mapping[str, bool]], target: Version) -> dict[str, tuple[str, bool]]:
    """Locked gates, with the version that locked them and their value."""
    return {gate: (series, value) for series, gates in _until(rows, target) for gate, value in gates.items()}


def etcd_of(target: Version) -> Version | None:
    """The version of etcd that is installed with this Kubernetes, or with the newest known one before it."""
    known = [release.etcd for _series, release in _until(RELEASES, target)]
    return parse_version(known[-1]) if known else None


def _version_for(component: str, target: Version) -> Version | None:
    return etcd_of(target) if component == ETCD else target


def _is_fixed_by_kubeadm(use: ComponentFlags, name: str, target: Version) -> bool:
    own = KUBEADM_OWN.get(use.component, ()) if use.where == MANIFEST.format(use.component) else ()
    return name in own or REMOVED_BY_KUBEADM.get((name, use.where)) == target.series


def _flags(host: str, use: ComponentFlags, target: Version) -> Iterator[Finding]:
    version = _version_for(use.component, target)
    removed = _removed(table.FLAGS.get(use.component, {}), version) if version else {}
    for name in dict.fromkeys(name for name, _value in use.flags):
        if name in removed and not _is_fixed_by_kubeadm(use, name, target):
            found = f"{use.where} sets --{name}, which stops {use.component} {removed[name]} and newer from starting"
            yield fatal(host, CHECK, found, use.fix)


def _gates(
    host: str, where: str, gates: Mapping[str, bool | None], target: Version, fix: str, *, kubeadm: bool = False
) -> Iterator[Finding]:
    rows = (table.KUBEADM_GATES, table.KUBEADM_LOCKED) if kubeadm else (table.GATES, table.LOCKED)
    removed, locked = _removed(rows[0], target), _locked(rows[1], target)
    product = "kubeadm" if kubeadm else "Kubernetes"
    for gate, wanted in gates.items():
        if gate in removed:
            found = f"{where} sets the feature gate {gate}, which {product} {removed[gate]} has removed"
            yield fatal(host, CHECK, found, fix)
        elif gate in locked and wanted is not locked[gate][1]:
            series, value = locked[gate]
            found = f"{where} sets the feature gate {gate}, which {product} {series} has locked to {str(value).lower()}"
            yield fatal(host, CHECK, found, fix)


def _apis(host: str, use: ComponentFlags, target: Version) -> Iterator[Finding]:
    removed = _removed(table.APIS, target)
    accepted = [apis for _series, apis in _until(table.REGISTERED, target)]
    values = [value for name, value in use.flags if name == "runtime-config"]
    for entry in ",".join(values).split(","):
        api = "/".join(entry.partition("=")[0].strip().split("/")[:2])
        if use.component == APISERVER and api in removed:
            level = WARNING if accepted and api in accepted[-1] else FATAL
            found = f"{use.where} sets --runtime-config={entry}, but Kubernetes {removed[api]} has removed {api}"
            yield Finding(host, CHECK, level, found, use.fix)


def _use(host: str, use: ComponentFlags, target: Version) -> Iterator[Finding]:
    yield from _flags(host, use, target)
    yield from _apis(host, use, target)
    if use.component != ETCD:
        yield from _gates(host, use.where, parse_gates(use.flags), target, use.fix)


def _fix(component: str) -> str:
    if component in SECTIONS:
        section, variable = SECTIONS[component]
        return f"Remove it from {variable}, and from {section}.extraArgs in {CLUSTER}, where kubeadm reads it"
    return NextStep(
        SetVariable("kube_control_plane_etcd_args").saying("Remove it from kube_control_plane_etcd_args"),
        ", and ",
        Manual(f"from {ETCD_SECTION}.extraArgs in {CLUSTER}, where kubeadm reads it"),
    )


def pod_uses(node: HostUpgradeFacts) -> list[ComponentFlags]:
    """The flags of the static pods."""
    return [
        ComponentFlags(name, MANIFEST.format(name), parse_flags(pod.args), _fix(name))
        for name, pod in sorted(node.static_pods.items())
        if pod.args is not None
    ]


def kubelet_uses(kubelet: KubeletFacts) -> list[ComponentFlags]:
    """The flags of the kubelet. Those that are in no environment file come from its unit or from a drop-in."""
    uses = []
    for path, words in sorted(kubelet.environment.items()):
        variable = "" if path == KUBEADM_FLAGS else "kubelet_extra_args and "
        fix = f"Remove it from {variable}{path}, then restart the kubelet"
        uses.append(ComponentFlags(KUBELET, path, parse_flags(words), fix))
    known = {flag for use in uses for flag in use.flags}
    others = tuple(flag for flag in parse_flags(kubelet.args) if flag not in known)
    fix = NextStep(
        Manual("Remove it from kubelet.service or its drop-in"),
        " (",
        Shell("systemctl cat kubelet"),
        "), then ",
        Shell("systemctl restart kubelet").saying("restart the kubelet"),
    )
    return [*uses, ComponentFlags(KUBELET, RUNNING, others, fix)]


def _config(node: HostUpgradeFacts, target: Version) -> Iterator[Finding]:
    config = node.kubelet.config or {}
    fix = NextStep(
        "Remove it from kube_control_plane_kubelet_config, from ConfigMap kube-system/kubelet-config and "
        f"from {KUBELET_CONFIG}, then restart the kubelet",
        OR,
        ". If it is in kubelet_config, remove it, then run ",
        Playbook("rolling_restart"),
    )
    gates = config.get("featureGates")
    wanted = {str(gate): _parse_bool(value) for gate, value in gates.items()} if isinstance(gates, Mapping) else {}
    yield from _gates(node.host, f"{KUBELET_CONFIG} (featureGates)", wanted, target, fix)
    removed = _removed(table.KUBELET_FIELDS, target)
    for name in sorted(removed.keys() & config.keys()):
        found = f"{KUBELET_CONFIG} sets {name}, which kubelet {removed[name]} ignores"
        yield warning(node.host, CHECK, found, fix)


def _cgroup(node: HostUpgradeFacts, target: Version, ignored_checks: Collection[str]) -> Iterator[Finding]:
    """The kubelet rejects cgroup v1, and so does kubeadm if the host rejoins after the upgrade."""
    if node.cgroup != "v1" or node.kubelet.config is None or (target.major, target.minor) < CGROUP_V1_ERROR:
        return
    settings = []
    if node.kubelet.config.get("failCgroupV1") is not False:
        settings.append("failCgroupV1: false in kube_control_plane_kubelet_config and on the host")
    if not {SYSTEM_CHECK.lower(), "all"} & {name.lower() for name in ignored_checks}:
        settings.append(f"kube_ignore_preflight_errors: [{SYSTEM_CHECK}]")
    if settings:
        found = "the host uses cgroup v1, which stops kubelet 1.35 and newer from starting"
        yield fatal(node.host, CHECK, found, f"Boot it with cgroup v2, or set {', and '.join(settings)}")


def _unreadable(node: HostUpgradeFacts) -> Iterator[Finding]:
    paths = [MANIFEST.format(name) for name, pod in sorted(node.static_pods.items()) if pod.args is None]
    if node.kubelet.config_present and node.kubelet.config is None:
        paths.append(KUBELET_CONFIG)
    for path in paths:
        found = f"cannot read {path}: it uses YAML syntax that the check does not support"
        step = "Remove anchors, tags, tabs and values that span lines, and quote unusual values"
        yield fatal(node.host, "unreadable", found, step)


def find(node: HostUpgradeFacts, target: Version, ignored_checks: Collection[str] = ()) -> list[Finding]:
    """Report each removed setting once, where it is set. `ignored_checks` are kubeadm preflight checks."""
    found = [*_unreadable(node), *_config(node, target), *_cgroup(node, target, ignored_checks)]
    for use in (*pod_uses(node), *kubelet_uses(node.kubelet)):
        found += _use(node.host, use, target)
    return sorted(set(found))


def find_in_configuration(configuration: Mapping[str, Any] | None, target: Version) -> list[Finding]:
    """Report removed settings in the stored ClusterConfiguration, from which kubeadm writes the new manifests."""
    known: Mapping[str, Any] = configuration or {}
    local = _mapping(_mapping(known.get("etcd")).get("local"))
    sections = [(name, _mapping(known.get(section)), section) for name, (section, _variable) in SECTIONS.items()]
    found: list[Finding] = []
    for component, values, section in [*sections, (ETCD, local, ETCD_SECTION)]:
        where = f"{section}.extraArgs in {CLUSTER}"
        found += _use(
            "", ComponentFlags(component, where, _extra_args(values.get("extraArgs")), _fix(component)), target
        )
    gates = {str(gate): _parse_bool(value) for gate, value in _mapping(known.get("featureGates")).items()}
    step = NextStep(
        "Remove it with ", Shell("kubectl -n kube-system edit configmap kubeadm-config", CONTROLLER), ", ", THEN_RERUN
    )
    found += _gates("", f"featureGates in {CLUSTER}", gates, target, step, kubeadm=True)
    removed = _removed(table.KUBEADM_APIS, target)
    version = str(known.get("apiVersion"))
    if version in removed:
        text = f"{CLUSTER} has the format {version}, which kubeadm {removed[version]} cannot read"
        found.append(fatal("", CHECK, text, "Upgrade to the newest patch of the running minor version first"))
    return sorted(set(found))


def _mapping(value: Any) -> Mapping[str, Any]:
    return value if isinstance(value, Mapping) else {}


def _extra_args(value: Any) -> tuple[tuple[str, str], ...]:
    """A mapping in v1beta3, a list with name and value since v1beta4."""
    if isinstance(value, Mapping):
        return tuple((str(name), str(text)) for name, text in value.items())
    rows = value if isinstance(value, list) else []
    return tuple((str(row.get("name")), str(row.get("value"))) for row in rows if isinstance(row, Mapping))
