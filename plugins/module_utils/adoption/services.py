# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derive a node's inventory variables from its kubelet and containerd. Pure.

Messages name a setting without its value, which may be a proxy's or a registry's password.
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator, Mapping
from typing import Any

from ..common.kubelet_checks import CLUSTER_OWNED
from ..common.next_steps import CONTROLLER, NextStep, Rerun, SetVariable, Shell
from ..common.secret_flags import shown_flag
from ..common.version import known_version, parse_version
from ..drift.kubelet import JOIN_FLAGS
from ..host.containerd_runtimes import CONFIG, FOLDER, HIGHEST_VERSION
from ..host.delivered import RESOLVED_CONF
from ..host.kubeadm_files import KUBELET_CONFIG, SECRET_FIELDS
from ..host.kubelet_files import EXTRA_FLAGS, KUBEADM_FLAGS, joined_flags, parse_environment
from ..releases.versions import ComponentVersions
from ..site.setting_values import flatten
from ..upgrade.containerd import OOM_SETTING, REGISTRY_SETTINGS, needs_upgrade
from .stored import beyond, document_of
from .survey import FOREIGN, MIGRATE, STARTED, Survey, non_empty

ASSIGNMENT = re.compile(r"^[ \t]*(?:export[ \t]+)?(\w+)[ \t]*=(.*)$", re.MULTILINE)
# The settings that this collection's units also have, or that make no difference to a running service.
USUAL_SETTING = re.compile(
    r"(?:Description|Documentation|Wants|After|WantedBy|Type|Delegate|KillMode|Restart|RestartSec|StartLimit\w+"
    r"|Limit(?:NPROC|CORE|NOFILE)|TasksMax|OOMScoreAdjust|(?:CPU|Memory)Accounting|ExecStart)=.*"
    r"|ExecStartPre=-?(?:/usr)?/sbin/modprobe overlay"
    r'|Environment="KUBELET_\w+_ARGS=[^"]*"'
    rf"|EnvironmentFile=-?(?:{'|'.join(map(re.escape, (KUBEADM_FLAGS, *EXTRA_FLAGS)))})"
)
# In a drop-in that stays, these would override the new unit.
OVERRIDING = re.compile(r"ExecStart=.*|KillMode=(?!process).*|Environment=.*KUBELET_(?:KUBE)?CONFIG_ARGS=.*")
UNIT_FLAGS = (
    "--bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf",
    "--kubeconfig=/etc/kubernetes/kubelet.conf",
    f"--config={KUBELET_CONFIG}",
)
PATH_FLAGS = ("--bootstrap-kubeconfig", "--kubeconfig", "--config", "--config-dir", "--root-dir", "--cert-dir")
SOCKET = re.compile(r"(?:unix://)?(?:/var)?/run/containerd/containerd\.sock")
# upgrade_containerd has no path from older versions.
OLDEST_CONTAINERD = parse_version("1.7.0")
# Settings of config.toml that are not secret and that no playbook depends on. kubespray and KubeOne set some of them.
CARRIED_SETTING = re.compile(
    r"oom_score|grpc\.max_(?:recv|send)_message_size|debug\.(?:level|format)|metrics\.(?:address|grpc_histogram)"
    r"|cri\.(?:enable_(?:unprivileged_(?:ports|icmp)|selinux|cdi)|cdi_spec_dirs|disable_apparmor|\w+_hugetlb_controller"
    r"|device_ownership_from_security_context|discard_unpacked_layers|image_pull_progress_timeout"
    r"|max_container_log_line_size|containerd\.runtimes\.runc\.(?:base_runtime_spec|options\.BinaryName))"
    r"|plugins\.io\.containerd\.nri\.v1\.nri\.disable"
)
CARRIED_FILE = f"{FOLDER}/adopted.toml"
DEFAULT_ARGUMENTS: tuple[list[str], ...] = ([], [f"--config={CONFIG}"], ["--config", CONFIG], ["-c", CONFIG])


def _unit_problems(name: str, unit_files: Mapping[str, str]) -> Iterator[tuple[str, str]]:
    drop_in = f"/etc/systemd/system/{name}.service.d/50-custom.conf"
    for path, text in unit_files.items():
        is_replaced = posixpath.basename(path) in (f"{name}.service", "10-kubeadm.conf")
        lines = [(key, f"{key}={value.strip()}") for key, value in ASSIGNMENT.findall(text)]
        if is_replaced:
            for key in dict.fromkeys(key for key, line in lines if not USUAL_SETTING.fullmatch(line)):
                yield f"{path} has a custom {key}, and adopt replaces this file", f"Move it to {drop_in}, which stays"
        else:
            for key in dict.fromkeys(key for key, line in lines if OVERRIDING.fullmatch(line)):
                yield f"{path} sets {key}, which would override the new unit", f"Remove it, and restart {name}"


def _check_service(survey: Survey, name: str, service: Mapping[str, Any]) -> bool:
    """Returns whether the service runs the expected binary."""
    binary = str((service["command"] or [""])[0])
    if not binary:
        survey.refuse(f"{name}.service is not running", f"Start it. If the node uses something else: {MIGRATE}")
    elif binary != f"/usr/bin/{name}":
        found = f"{name} runs from {binary}, but the playbooks install and upgrade /usr/bin/{name}"
        survey.refuse(found, f"Move its binaries to /usr/bin, change the unit, and restart it. Or: {MIGRATE}")
    else:
        for found, step in _unit_problems(name, service["unit_files"]):
            survey.refuse(found, step)
        if service["stale"]:
            found = f"{service['stale']} changed after {name} started, so a restart could affect the pods"
            survey.refuse(found, NextStep("Check the file, then run: ", Shell(f"systemctl restart {name}")))
    return binary == f"/usr/bin/{name}"


def _kubelet_flags(survey: Survey, kubelet: Mapping[str, Any]) -> list[str]:
    """The running kubelet's flags, except those that stay in its unit and in kubeadm's file."""
    joined = joined_flags(parse_environment(kubelet["files"].get(KUBEADM_FLAGS, "")))
    staying = {*UNIT_FLAGS, *(word for word in joined if word.partition("=")[0] in JOIN_FLAGS)}
    flags = []
    for word in (word for word in joined_flags(kubelet["command"][1:]) if word not in staying):
        name = word.partition("=")[0]
        if name in PATH_FLAGS:
            survey.refuse(f"the kubelet runs with {word}, but the playbooks need kubeadm's paths", MIGRATE)
        elif shown_flag(word) != word or re.search(r"""[\s"'\\]""", word):
            found = f"the value of the kubelet's {name} may be secret, or needs quotes"
            survey.refuse(found, "Remove the flag, and restart the kubelet")
        else:
            flags.append(word)
    return flags


def _check_environment(survey: Survey, files: Mapping[str, str]) -> None:
    step = "Move it to an Environment line in /etc/systemd/system/kubelet.service.d/50-custom.conf, which stays"
    for path in EXTRA_FLAGS:
        for key, _value in ASSIGNMENT.findall(files.get(path, "")):
            if key != "KUBELET_EXTRA_ARGS":
                survey.refuse(f"{path} sets {key}, and adopt replaces this file", step)


def _kubelet_config(survey: Survey, own: Mapping[str, Any], stored: Mapping[str, Any]) -> dict[str, Any]:
    """The fields in which the node's file differs from the cluster's. kubeadm overwrites that file at each upgrade."""
    edited = beyond(own, {**stored, "resolvConf": stored.get("resolvConf") or RESOLVED_CONF})
    edited.pop("containerRuntimeEndpoint", None)
    removed = set(flatten(beyond(stored, {}))) - set(flatten(beyond(own, {}))) - {"containerRuntimeEndpoint"}
    for path in sorted(removed):
        found = f"{KUBELET_CONFIG} lacks {path}, which the ConfigMap kubelet-config sets"
        survey.refuse(found, "Set it in both places or in neither, and restart the kubelet")
    for name in (name for name in SECRET_FIELDS if edited.pop(name, None)):
        survey.refuse(f"{KUBELET_CONFIG} has {name}, which may be secret", "Remove it, and restart the kubelet")
    for name in sorted(set(edited) & set(CLUSTER_OWNED)):
        found = f"the kubelet has another {name} than the ConfigMap kubelet-config, but all nodes share this field"
        survey.refuse(
            found,
            NextStep(
                "Give both the same value: ", Shell("kubectl -n kube-system edit configmap kubelet-config", CONTROLLER)
            ),
        )
    return edited


def survey_kubelet(survey: Survey, found: Mapping[str, Any]) -> None:
    """found: the result of node_files.read_found."""
    kubelet = found["kubelet"]
    if not _check_service(survey, "kubelet", kubelet):
        return
    _check_environment(survey, kubelet["files"])
    own = document_of(kubelet["files"].get(KUBELET_CONFIG))
    flags = dict(word.partition("=")[::2] for word in joined_flags(kubelet["command"][1:]))
    socket = flags.get("--container-runtime-endpoint") or own.get("containerRuntimeEndpoint")
    if socket and not SOCKET.fullmatch(socket):
        step = "Switch the node to containerd first, while it is drained"
        survey.refuse(f"the kubelet uses the runtime at {socket}, but the playbooks support only containerd", step)
    config = _kubelet_config(survey, own, document_of(found["stored"]["kubelet-config"].get("kubelet")))
    survey.host_variables |= non_empty(
        {"kubelet_extra_args": _kubelet_flags(survey, kubelet), "kubelet_config": config}
    )
    if found["has_swap"]:
        survey.host_variables["kube_host_swap"] = "keep"
    if found["hostname"] != survey.node:
        survey.host_variables["kube_host_set_hostname"] = False


def _lost_settings(found: Mapping[str, Any]) -> list[str]:
    """containerd 1.7 keeps its config.toml until upgrade_containerd, which checks the settings then."""
    return [] if found["versions"]["containerd"].startswith("1.") else list(found["containerd"]["lost_settings"])


def carried_settings(found: Mapping[str, Any]) -> list[str]:
    """The names of the settings that move from config.toml to CARRIED_FILE."""
    return [name for name in _lost_settings(found) if CARRIED_SETTING.fullmatch(name)]


def _check_lost_settings(survey: Survey, found: Mapping[str, Any]) -> None:
    carried = carried_settings(found)
    if carried:
        names = ", ".join(name.removeprefix("cri.").replace("containerd.runtimes.", "") for name in carried)
        survey.differs(f"containerd's {names} move to {CARRIED_FILE}", "copy it to new nodes, with the files it names")
    for name in (name for name in _lost_settings(found) if name not in (OOM_SETTING, *carried)):
        step = (
            f"Copy it with its table to {FOLDER}/NAME.toml, below the same version line, or version = "
            f"{HIGHEST_VERSION} if that is higher. Leave it in config.toml, and do not restart containerd"
        )
        if name in REGISTRY_SETTINGS:
            step = NextStep(
                SetVariable("containerd_registry_mirrors"),
                " and kube_source_logins instead, delete it, and restart containerd",
            )
        survey.refuse(f"containerd has a custom {name}, and adopt replaces config.toml", step)
    # A record of an earlier release lacks this key.
    for path in found["containerd"].get("too_new_imports", ()):
        text = f"{path} has a higher config version than the new config.toml, so containerd would not start"
        survey.refuse(text, f"Change its version line to version = {HIGHEST_VERSION}, and do not restart containerd")


def _check_arguments(survey: Survey, arguments: list[str]) -> None:
    """The new unit passes no arguments. Without its --root, containerd would forget the running containers."""
    if arguments in DEFAULT_ARGUMENTS or survey.state not in (FOREIGN, STARTED):
        return
    names = ", ".join(word.partition("=")[0] for word in arguments if word.startswith("-")) or "arguments"
    step = f"Set the same values in {CONFIG}, remove the arguments from the unit, and restart containerd"
    if survey.state == STARTED:
        step = NextStep("Roll back with ", Rerun(adopt_rollback=True), ". Then: ", step)
    survey.refuse(f"containerd runs with {names}, which the new unit would drop", step)


def _containerd_variables(found: Mapping[str, Any]) -> dict[str, Any]:
    """Another version of the usual sandbox image is not a setting to keep."""
    containerd = found["containerd"]
    cluster = document_of(found["stored"]["kubeadm-config"].get("ClusterConfiguration"))
    is_usual = containerd["sandbox"].startswith(f"{cluster.get('imageRepository')}/pause:")
    sandbox = "" if is_usual else containerd["sandbox"]
    return non_empty(
        {"containerd_restrict_oom_score_adj": containerd["restricts_oom"], "containerd_sandbox_image": sandbox}
    )


def survey_containerd(survey: Survey, found: Mapping[str, Any], release: ComponentVersions) -> None:
    containerd, version = found["containerd"], known_version(found["versions"]["containerd"])
    if not _check_service(survey, "containerd", containerd):
        return
    _check_arguments(survey, containerd["command"][1:])
    if containerd["docker_containers"]:
        text = f"Docker has {containerd['docker_containers']} containers in the same containerd"
        survey.refuse(text, "Move them to another machine, because the playbooks restart, upgrade and reset containerd")
    if not containerd["systemd_cgroup"]:
        step = "Drain the node, set SystemdCgroup = true and the kubelet's cgroupDriver: systemd, and reboot it"
        survey.refuse("containerd uses the cgroupfs driver, and a change would recreate every pod", step)
    if version is None or version < OLDEST_CONTAINERD:
        step = "Drain the node, and upgrade containerd, for example with Docker's containerd.io package"
        survey.refuse(f"containerd is {version or 'unknown'}, but adopt needs {OLDEST_CONTAINERD} or newer", step)
        return
    _check_lost_settings(survey, found)
    if needs_upgrade(version, parse_version(release.containerd)):
        survey.differs(f"containerd is {version} instead of {release.containerd}", "upgrade_containerd")
    survey.host_variables |= _containerd_variables(found)
