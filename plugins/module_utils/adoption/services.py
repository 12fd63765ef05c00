# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derive a node's inventory variables from its kubelet and containerd. Pure.

Messages name a setting without its value, which may be a proxy's or a registry's password.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from ..common.kubelet_checks import CLUSTER_OWNED
from ..common.kubelet_settings import with_drop_ins
from ..common.next_steps import CONTROLLER, NextStep, Shell
from ..common.secret_flags import shown_flag
from ..common.secret_names import SECRET_FIELDS
from ..common.version import known_version, parse_version
from ..host.containerd_runtimes import CONFIG, FOLDER, HIGHEST_VERSION
from ..host.delivered import RESOLVED_CONF
from ..host.kubeadm_files import KUBELET_CONFIG
from ..host.kubelet_files import KUBEADM_FLAGS
from ..releases.versions import REGISTRY, ComponentVersions
from ..upgrade.containerd import needs_upgrade
from .containerd_config import MIRRORS, MOUNT_OPTIONS, by_key, nested
from .host_settings import DEFAULT_ARGUMENTS, survey_host_settings
from .kubelet_config import effective_fields, flag_name, flag_values, join_flags, running_config, running_flags
from .stored import cluster_document, document_of, kubelet_document
from .survey import MIGRATE, Survey, non_empty

PATH_FLAGS = ("--bootstrap-kubeconfig", "--kubeconfig", "--config", "--root-dir", "--cert-dir")
DEFAULT_PATHS = ("--root-dir=/var/lib/kubelet", "--cert-dir=/var/lib/kubelet/pki")
SOCKET = re.compile(r"(?:unix://)?(?:/var)?/run/containerd/containerd\.sock")
# upgrade_containerd has no path from older versions.
OLDEST_CONTAINERD = parse_version("1.7.0")


def _check_service(survey: Survey, name: str, service: Mapping[str, Any]) -> bool:
    """Returns whether the service runs a binary that adopt can take over."""
    binary = str((service["command"] or [""])[0])
    is_usual = binary in (f"/usr/bin/{name}", f"/usr/local/bin/{name}")
    if not binary:
        survey.refuse(f"{name}.service is not running", f"Start it. If the node uses something else: {MIGRATE}")
    elif not is_usual:
        found = f"{name} runs from {binary}, but the playbooks install and upgrade /usr/bin/{name}"
        step = (
            "Copy its binaries to /usr/bin, point the unit there, and restart it. Running containers need the old ones"
        )
        survey.refuse(found, f"{step}. Or: {MIGRATE}")
    elif service["stale"]:
        found = f"{service['stale']} changed after {name} started, so a restart could affect the pods"
        survey.refuse(found, NextStep("Check the file, then run: ", Shell(f"systemctl restart {name}")))
    return is_usual


def _kubelet_flags(survey: Survey, kubelet: Mapping[str, Any]) -> list[str]:
    """The running kubelet's flags, except those that stay in its unit and in kubeadm's file."""
    staying = join_flags(kubelet["files"].get(KUBEADM_FLAGS, ""))
    flags = []
    for word in (word for word in running_flags(kubelet) if word not in staying):
        if flag_name(word) in PATH_FLAGS and word.rstrip("/") not in DEFAULT_PATHS:
            survey.refuse(f"the kubelet runs with {word}, but the playbooks need kubeadm's paths", MIGRATE)
        elif shown_flag(word) != word or re.search(r"""[\s"'\\]""", word):
            found = f"the value of the kubelet's {flag_name(word)} may be secret, or needs quotes"
            step = f"If {KUBELET_CONFIG} has a field for it, set that instead and restart the kubelet. Or: {MIGRATE}"
            survey.refuse(found, step)
        else:
            flags.append(word)
    return flags


def _kubelet_config(survey: Survey, found: Mapping[str, Any]) -> dict[str, Any]:
    """The fields in which the node differs from the cluster. kubeadm overwrites the node's file at each upgrade."""
    kubelet = found["kubelet"]
    own, in_file, shared = (
        effective_fields(config, running_flags(kubelet))
        for config in (
            running_config(kubelet),
            with_drop_ins(document_of(kubelet["files"].get(KUBELET_CONFIG))),
            with_drop_ins(kubelet_document(found["stored"])),
        )
    )
    # A signal that the node does not watch must not come back from a lower layer.
    own |= {key: None for key in (*shared, *in_file) if key[0] == "evictionHard" and key not in own}
    for path in sorted(".".join(key) for key in shared.keys() - own.keys()):
        text = f"the kubelet lacks {path}, which the ConfigMap kubelet-config sets"
        if found.get("kubespray"):
            survey.refuse(text, "Set it in the kubelet's file too, and restart the kubelet")
        else:
            survey.differs(text, "rolling_restart")
    # kubeadm adds this on a node that runs systemd-resolved.
    shared.setdefault(("resolvConf",), RESOLVED_CONF)
    edited = nested({key: value for key, value in own.items() if not value == shared.get(key) == in_file.get(key)})
    for name in (name for name in SECRET_FIELDS if edited.pop(name, None)):
        survey.refuse(f"{KUBELET_CONFIG} has {name}, which may be secret", MIGRATE)
    for name in sorted(set(edited) & set(CLUSTER_OWNED)):
        text = f"the kubelet has another {name} than the ConfigMap kubelet-config, but all nodes share this field"
        edit = Shell("kubectl -n kube-system edit configmap kubelet-config", CONTROLLER)
        survey.refuse(text, NextStep("Give both the same value: ", edit))
    return edited


def _other_runtime(kubelet: Mapping[str, Any]) -> str:
    """The socket of the kubelet's runtime, or "" for containerd's."""
    flag = flag_values(kubelet["command"]).get("--container-runtime-endpoint")
    socket = str(flag or running_config(kubelet).get("containerRuntimeEndpoint") or "")
    return "" if SOCKET.fullmatch(socket) else socket


def survey_kubelet(survey: Survey, found: Mapping[str, Any]) -> None:
    """found: the result of node_files.read_found."""
    kubelet = found["kubelet"]
    if not _check_service(survey, "kubelet", kubelet):
        return
    if socket := _other_runtime(kubelet):
        step = "On one node at a time: drain it, install containerd, point the kubelet at it, reboot, and uncordon it"
        text = f"the kubelet uses the runtime at {socket}, but the playbooks support only containerd"
        survey.refuse(text, f"{step}. Or: {MIGRATE}")
    survey.host_variables |= non_empty(
        {"kubelet_extra_args": _kubelet_flags(survey, kubelet), "kubelet_config": _kubelet_config(survey, found)}
    )
    if kubelet.get("drop_ins"):
        survey.differs("the kubelet's drop-in files move to kubelet_config, and it no longer reads them", "adopt")
    if found["has_swap"]:
        survey.host_variables["kube_host_swap"] = "keep"
    if found["hostname"] != survey.node:
        survey.host_variables["kube_host_set_hostname"] = False
    survey_host_settings(survey, found)


def _check_settings(survey: Survey, containerd: Mapping[str, Any]) -> None:
    """The record of an earlier release lacks these keys."""
    settings = by_key(containerd.get("settings", {}))
    if settings.get(MOUNT_OPTIONS) == []:
        survey.differs("containers keep overlays without volatile", "remove mount_options from containerd_config")
    if any(key[: len(MIRRORS)] == MIRRORS for key in settings):
        text = "containerd has registry.mirrors, so it ignores certs.d for pods"
        survey.differs(text, "replace registry in containerd_config with containerd_registry_mirrors")
    if names := containerd.get("secret_settings"):
        text = f"containerd's {', '.join(names)} may be secret, and stay on the node"
        survey.differs(text, "for new nodes, set kube_source_logins or kube_host_files")
    for name in containerd.get("uncarried", ()):
        step = (
            f"Give it its current value in {FOLDER}/zz-custom.toml, below version = {HIGHEST_VERSION}, and check the "
            "other files there. Leave it in config.toml, and do not restart containerd"
        )
        survey.refuse(f"the new config.toml would change containerd's {name}", step)
    for path in containerd.get("too_new_imports", ()):
        text = f"{path} has a higher config version than the new config.toml, so containerd would not start"
        survey.refuse(text, f"Change its version line to version = {HIGHEST_VERSION}, and do not restart containerd")


def _check_arguments(survey: Survey, arguments: list[str]) -> None:
    """The other arguments stay."""
    for number, word in enumerate(arguments):
        given = arguments[number : number + (1 if "=" in word else 2)]
        if flag_name(word) in ("--config", "-config", "-c") and given not in DEFAULT_ARGUMENTS:
            step = f"Copy that file to {CONFIG}, remove only this argument from the unit, and restart containerd"
            survey.refuse(f"containerd runs with --config, but the playbooks write {CONFIG}", step)


def _sandbox_image(survey: Survey, found: Mapping[str, Any], release: ComponentVersions) -> str:
    """The image to keep. Only the public repository is known to have the release's tag."""
    cluster = cluster_document(found["stored"]["kubeadm-config"])
    current = str(found["containerd"]["sandbox"])
    default = f"{cluster.get('imageRepository')}/pause:{release.sandbox}"
    if current == default:
        return ""
    if not all(image.startswith(f"{REGISTRY}/pause:") for image in (current, default)) or "@" in current:
        return current
    if not found["versions"]["containerd"].startswith("1."):
        survey.differs(f"the sandbox image is {current} instead of {default}", "adopt")
    return ""


def survey_containerd(survey: Survey, found: Mapping[str, Any], release: ComponentVersions) -> None:
    containerd, version = found["containerd"], known_version(found["versions"]["containerd"])
    if _other_runtime(found["kubelet"]) or not _check_service(survey, "containerd", containerd):
        return
    _check_arguments(survey, containerd["command"][1:])
    if containerd["docker_containers"]:
        text = f"Docker has {containerd['docker_containers']} containers in the same containerd"
        survey.refuse(text, "Move them to another machine, because the playbooks restart, upgrade and reset containerd")
    if containerd.get("rejects_config"):
        repair = NextStep("Correct the error that this prints: ", Shell("containerd config dump"))
        survey.refuse(f"containerd cannot load {CONFIG} or a file that it imports, so it would not restart", repair)
        return
    if not containerd["systemd_cgroup"]:
        step = "Drain the node, set SystemdCgroup = true and the kubelet's cgroupDriver: systemd, and reboot it"
        survey.refuse("containerd uses the cgroupfs driver, and a change would recreate every pod", step)
    if version is None or version < OLDEST_CONTAINERD:
        step = "Drain the node, and upgrade containerd, for example with Docker's containerd.io package"
        survey.refuse(f"containerd is {version or 'unknown'}, but adopt needs {OLDEST_CONTAINERD} or newer", step)
        return
    _check_settings(survey, containerd)
    if needs_upgrade(version, parse_version(release.containerd)):
        survey.differs(f"containerd is {version} instead of {release.containerd}", "upgrade_containerd")
    survey.host_variables |= non_empty({
        "containerd_config": containerd.get("settings"),
        "containerd_restrict_oom_score_adj": containerd["restricts_oom"],
        "containerd_sandbox_image": _sandbox_image(survey, found, release),
    })  # fmt: skip
