# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carry a node's unit settings, the files that its services need and its sysctls into the inventory. Pure."""

from __future__ import annotations

import posixpath
import re
import shlex
from collections.abc import Iterator, Mapping
from typing import Any

from ..common.secret_flags import mentions_secret
from ..host.containerd_runtimes import CONFIG
from ..host.kubelet_files import EXTRA_FLAGS, KUBEADM_FLAGS
from .survey import Survey, non_empty

ASSIGNMENT = re.compile(r"^[ \t]*(?:export[ \t]+)?(\w+)[ \t]*=(.*)$", re.MULTILINE)
SECTION = re.compile(r"^[ \t]*\[(\w+)\][ \t]*$", re.MULTILINE)
# The settings that this collection's units also have, or that make no difference to a running service.
USUAL_SETTING = re.compile(
    r"(?:Description|Documentation|WantedBy|Type|Delegate|KillMode|Restart|RestartSec|StartLimit\w+"
    r"|Limit(?:NPROC|CORE|NOFILE)|TasksMax|OOMScoreAdjust|(?:CPU|Memory)Accounting|ExecStart)=.*"
    r"|(?:Wants|After)=(?!.*\.mount).*"
    r"|ExecStartPre=-?(?:/usr)?/sbin/modprobe overlay"
    r'|Environment=(?:"KUBELET_\w+_ARGS=[^"]*"|KUBELET_\w+_ARGS=\S*)'
    rf"|EnvironmentFile=-?(?:{'|'.join(map(re.escape, (KUBEADM_FLAGS, *EXTRA_FLAGS)))})"
)
# In a drop-in that stays, these would override the new unit.
OVERRIDING = {
    "kubelet": re.compile(r"ExecStart=.*|Environment=.*KUBELET_(?:KUBE)?CONFIG_ARGS=.*"),
    "containerd": re.compile(r"KillMode=(?!process).*"),
}
OVERRIDE_STEPS = {
    "kubelet": f"Move its own flags to KUBELET_EXTRA_ARGS in {EXTRA_FLAGS[0]}, then remove it and restart the kubelet",
    "containerd": "Remove the setting, so that a restart does not stop the containers, and reload systemd",
}
# This sorts first, because the operator's drop-ins also took precedence over the unit that it comes from.
MOVED_SETTINGS = {name: f"/etc/systemd/system/{name}.service.d/00-adopted.conf" for name in OVERRIDING}
DEFAULT_ARGUMENTS: tuple[list[str], ...] = ([], [f"--config={CONFIG}"], ["--config", CONFIG], ["-c", CONFIG])
QUOTES = "\"'"
OPEN_FILES = "LimitNOFILE=1048576"
# The limits that the kube_host role sets. A higher value stays.
LIMITS = {"fs.inotify.max_user_instances": 8192, "fs.inotify.max_user_watches": 524288}
# The kernel's and the role's values. Any other value is the operator's.
WRITEBACK = {"vm.dirty_background_bytes": ("0", "67108864"), "vm.dirty_background_ratio": ("0", "10")}


def is_replaced(name: str, path: str) -> bool:
    return posixpath.basename(path) in (f"{name}.service", "10-kubeadm.conf")


def _unit_lines(text: str) -> Iterator[tuple[str, str]]:
    """Each setting with its section."""
    parts = ["Service", *SECTION.split(text.replace("\\\n", " "))]
    for section, body in zip(parts[::2], parts[1::2]):
        yield from ((section, f"{key}={value.strip()}") for key, value in ASSIGNMENT.findall(body))


def _replaced_lines(name: str, service: Mapping[str, Any]) -> Iterator[tuple[str, str, str]]:
    """The path, section and text of each setting in the files that adopt replaces."""
    for path, text in service["unit_files"].items():
        yield from ((path, *line) for line in _unit_lines(text) if is_replaced(name, path))
    for path in EXTRA_FLAGS:
        for key, value in ASSIGNMENT.findall(service.get("files", {}).get(path, "")):
            assignment = f"{key}={value.strip().strip(QUOTES)}".replace("%", "%%")
            yield from () if key == "KUBELET_EXTRA_ARGS" else [(path, "Service", f'Environment="{assignment}"')]


def _command_lines(service: Mapping[str, Any]) -> list[str]:
    """containerd keeps its arguments. Without its --root, it would forget the running containers."""
    drop_ins = [text for path, text in service["unit_files"].items() if not is_replaced("containerd", path)]
    is_in_drop_in = any(line.startswith("ExecStart=") for text in drop_ins for _section, line in _unit_lines(text))
    if service["command"][1:] in DEFAULT_ARGUMENTS or is_in_drop_in:
        return []
    return ["ExecStart=", f"ExecStart={shlex.join(['/usr/bin/containerd', *service['command'][1:]])}"]


def _check_drop_ins(survey: Survey, name: str, service: Mapping[str, Any]) -> None:
    for path, text in service["unit_files"].items():
        overriding = [line for _section, line in _unit_lines(text) if OVERRIDING[name].fullmatch(line)]
        if overriding and not is_replaced(name, path):
            key = overriding[0].partition("=")[0]
            survey.refuse(f"{path} sets {key}, which would override the new unit", OVERRIDE_STEPS[name])


def _moved_settings(survey: Survey, name: str, service: Mapping[str, Any]) -> str:
    """A drop-in with the custom settings of the files that adopt replaces, or ""."""
    sections = {"Unit": [], "Service": _command_lines(service) if name == "containerd" else []}
    for path, section, line in _replaced_lines(name, service):
        if line.startswith("LimitNOFILE=") and line != OPEN_FILES:
            survey.differs(f"{name} has {line} instead of the value of {name}_limit_nofile", "adopt")
        if USUAL_SETTING.fullmatch(line) or section not in sections:
            continue
        if mentions_secret(line):
            key, folder = line.partition("=")[0], posixpath.dirname(MOVED_SETTINGS[name])
            step = f"Move it to an {key} line in {folder}/50-custom.conf, which stays, and restart {name}"
            survey.refuse(f"{path} has a custom {key} that may be secret, and adopt replaces this file", step)
        else:
            sections[section].append(line)
    text = "".join(f"[{section}]\n" + "\n".join(lines) + "\n" for section, lines in sections.items() if lines)
    if text:
        survey.differs(f"the custom settings of {name}.service move to {MOVED_SETTINGS[name]}", "adopt")
    return text


def _sysctls(current: Mapping[str, str]) -> dict[str, str]:
    higher = {name: current[name] for name, limit in LIMITS.items() if int(current.get(name) or 0) > limit}
    return higher | {name: current[name] for name, usual in WRITEBACK.items() if current.get(name, "0") not in usual}


def survey_host_settings(survey: Survey, found: Mapping[str, Any]) -> None:
    """found: the result of node_files.read_found."""
    files = list(found.get("host_files", ()))
    for name, path in MOVED_SETTINGS.items():
        _check_drop_ins(survey, name, found[name])
        if text := _moved_settings(survey, name, found[name]):
            files.append({"path": path, "content": text})
    for path in found.get("local_files", ()):
        survey.differs(f"{path} stays, but is a binary or may be secret", "install it on new nodes before they join")
    survey.host_variables |= non_empty(
        {"kube_host_files": files, "kube_host_sysctls": _sysctls(found.get("sysctls", {}))}
    )
