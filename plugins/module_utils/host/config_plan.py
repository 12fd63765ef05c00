# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan a host_config call: files, live settings and units. The plan is complete before anything changes."""

from __future__ import annotations

import base64
import binascii
import os
from dataclasses import dataclass, field
from pathlib import PurePosixPath
from typing import Any

from ..common.addresses import is_address
from ..common.kubelet_labels import updated_flags
from ..common.next_steps import OR, THEN_RERUN, NextStep
from ..common.paths import MONITOR_RULES
from ..errors import InputError, RefusedError
from . import receipts
from .boot_swap import without_swap_units
from .containerd_runtimes import plan_runtimes
from .facts import read_packages
from .file_specs import FilePlan, FileSpec, check_path, parse_spec
from .files import Files
from .host import Host
from .kernel import Kernel
from .kubelet_dropins import DropInPlan, plan_dropins
from .live_settings import (
    LiveSetting,
    plan_booleans,
    plan_hostname,
    plan_modules,
    plan_swap,
    plan_sysctls,
    replaced_content,
    without_swap,
)
from .own_name import hostname_files
from .stale_sources import stale_mirrors, stale_repository
from .systemd import DesiredUnit, UnitPlan, plan_units, read_units, stale_units, unit_name
from .users import missing_users

# kubeadm writes the kubelet's flags here when a node starts or joins.
KUBELET_FLAGS = "/var/lib/kubelet/kubeadm-flags.env"
UNIT_FOLDERS = (
    "/etc/systemd/system/",
    "/usr/local/lib/systemd/system/",
    "/usr/lib/systemd/system/",
    "/lib/systemd/system/",
)

# The module's argument specification.
DIRECTORY_OPTIONS: dict[str, Any] = {
    "path": {"type": "str", "required": True},
    # As a str, the number 256 that YAML makes of 0400 would arrive as a valid mode.
    "mode": {"type": "raw"},
    "owner": {"type": "str", "default": "root"},
    "group": {"type": "str", "default": "root"},
}
FILE_OPTIONS: dict[str, Any] = {
    **DIRECTORY_OPTIONS,
    "content": {"type": "str"},
    "content_b64": {"type": "str"},
    "secret_b64": {"type": "str", "no_log": True},
    "validate": {"type": "list", "elements": "str"},
    "origin": {"type": "str"},
}
CONTENTS = ("content", "content_b64", "secret_b64")
UNIT_OPTIONS: dict[str, Any] = {
    "name": {"type": "str", "required": True},
    "enabled": {"type": "bool"},
    "state": {"type": "str", "choices": ["started", "stopped"]},
    "masked": {"type": "bool"},
    "reads": {"type": "list", "elements": "str", "default": []},
}
SPEC: dict[str, Any] = {
    "users": {"type": "list", "elements": "str", "default": []},
    "directories": {"type": "list", "elements": "dict", "default": [], "options": DIRECTORY_OPTIONS},
    "files": {
        "type": "list",
        "elements": "dict",
        "default": [],
        "options": FILE_OPTIONS,
        "mutually_exclusive": [CONTENTS],
        "required_one_of": [CONTENTS],
    },
    "create_parents": {"type": "bool", "default": False},
    "absent": {"type": "list", "elements": "str", "default": []},
    "prune": {
        "type": "list",
        "elements": "str",
        "choices": ["registry_mirrors", "package_repository", "monitor_rules"],
        "default": [],
    },
    "kernel_modules": {"type": "list", "elements": "str", "default": []},
    "sysctls": {"type": "dict", "default": {}},
    "selinux_booleans": {"type": "list", "elements": "str", "default": []},
    "swap": {"type": "str", "choices": ["keep", "off"], "default": "keep"},
    "hostname": {"type": "str"},
    "keep_runtimes": {"type": "bool", "default": False},
    "kubelet_labels": {"type": "dict"},
    "kubelet_config": {"type": "dict"},
    "units": {"type": "list", "elements": "dict", "default": [], "options": UNIT_OPTIONS},
    "packages": {"type": "list", "elements": "str", "default": []},
    "receipt": receipts.OPTION,
    "timeout": {"type": "float", "default": 60.0},
}


@dataclass(frozen=True)
class HostConfigPlan:
    """Everything that one call changes."""

    files: FilePlan
    settings: tuple[LiveSetting, ...]
    units: UnitPlan
    # Required packages that are not installed. Set only in check mode; a real run fails instead.
    missing: tuple[str, ...] = ()
    # System users, which are created first.
    users: tuple[str, ...] = ()
    kubelet: DropInPlan = field(default_factory=DropInPlan)

    def steps(self) -> list[str]:
        settings = [setting.text for setting in self.settings]
        first = [f"need the package {name}" for name in self.missing]
        first += [f"create the system user {name}" for name in self.users]
        return first + self.units.early.steps() + self.files.steps() + settings + self.units.late.steps()

    def result(self) -> dict[str, Any]:
        users = [f"system user {name}" for name in self.users]
        others = users + [setting.text for setting in self.settings] + self.units.steps()
        prepared = [{"prepared": "\n".join(others) + "\n"}] if others else []
        return {
            "changed": bool(self.steps()),
            "changed_files": self.files.changed,
            "changed_units": list(self.units.changed),
            "running_units": list(self.units.running),
            "stale_units": [name for name, _path in self.units.stale],
            "steps": self.steps(),
            "diff": self.files.diffs() + prepared,
        }


def file_content(options: dict[str, Any]) -> bytes:
    """The content, from whichever of the three options was given."""
    if options["content"] is not None:
        return str(options["content"]).encode()
    encoded = options["content_b64"] if options["content_b64"] is not None else options["secret_b64"]
    try:
        return base64.b64decode("".join(encoded.split()), validate=True)
    except (binascii.Error, ValueError) as exc:
        next_step = "Encode it with the b64encode filter"
        raise InputError(
            "The content is not valid base64", where=str(options["path"])[:120], next_step=next_step
        ) from exc


def _with_mode(options: dict[str, Any], default: str) -> dict[str, Any]:
    return dict(options, mode=default) if options["mode"] in (None, "") else options


def parse_specs(params: dict[str, Any]) -> tuple[list[FileSpec], list[FileSpec]]:
    """Parse the options for directories and files. Refuses duplicate paths."""
    directories = [parse_spec(_with_mode(o, "0755"), None) for o in params["directories"]]
    files = []
    for options in params["files"]:
        default = "0600" if options["secret_b64"] is not None else "0644"
        files.append(parse_spec(_with_mode(options, default), file_content(options)))
    paths = [entry.path for entry in directories + files] + [check_path(path) for path in params["absent"]]
    twice = sorted({path for path in paths if paths.count(path) > 1})
    if twice:
        raise InputError("A path is listed twice", found=", ".join(twice), next_step="List each path once")
    return directories, files


def make_plan(host: Host, files: Files, params: dict[str, Any]) -> HostConfigPlan:
    """Compare the options with the host. All errors are raised before anything is changed."""
    missing = _missing_packages(host, params["packages"], check_mode=files.check_mode)
    users = files.new_accounts = missing_users(params.get("users") or [])
    directories, desired = parse_specs(params)
    if params.get("create_parents"):
        directories += _missing_parents(host, directories, desired)
    if params.get("keep_runtimes"):
        directories, desired = plan_runtimes(host, directories, desired)
    settings = plan_modules(Kernel(host), params["kernel_modules"])
    settings += plan_sysctls(host, params["sysctls"], modules_pending=bool(settings))
    settings += plan_booleans(host, params["selinux_booleans"])
    units = desired_units(params["units"])
    if params["swap"] == "off":
        settings += plan_swap(host)
        units += without_swap_units(host)
        desired += replaced_content(host, "/etc/fstab", without_swap(host.read_text("/etc/fstab") or ""))
    if params["hostname"] and not is_address(params["hostname"]):
        settings += plan_hostname(params["hostname"])
        desired += hostname_files(host, os.uname().nodename, params["hostname"])
    if params.get("kubelet_labels") is not None:
        flags = updated_flags(host.read_text(KUBELET_FLAGS) or "", params["kubelet_labels"])
        desired += replaced_content(host, KUBELET_FLAGS, flags)
    kubelet = plan_dropins(host, params.get("kubelet_config"))
    desired += kubelet.files
    file_plan = files.plan([*directories, *kubelet.directories], desired, [*params["absent"], *kubelet.absent])
    file_plan.absent += _pruned(host, params.get("prune") or [], desired, file_plan.absent)
    new_units = {path.rpartition("/")[2] for path in (spec.path for spec in desired) if path.startswith(UNIT_FOLDERS)}
    unit_plan = _unit_plan(host, file_plan, units, new_units, check_mode=files.check_mode)
    return HostConfigPlan(file_plan, tuple(settings), unit_plan, missing, users, kubelet)


def _missing_parents(host: Host, directories: list[FileSpec], files: list[FileSpec]) -> list[FileSpec]:
    parents = {str(parent) for spec in files for parent in PurePosixPath(spec.path).parents}
    missing = sorted(path for path in parents - {spec.path for spec in directories} if not host.exists(path))
    return [FileSpec(path, None, 0o755, str(os.geteuid()), str(os.getegid())) for path in missing]


def _pruned(host: Host, kinds: list[str], desired: list[FileSpec], absent: list[str]) -> list[str]:
    paths = {spec.path for spec in desired}
    found = stale_mirrors(host, paths) if "registry_mirrors" in kinds else []
    found += stale_repository(host) if "package_repository" in kinds else []
    if "monitor_rules" in kinds:
        found += [f"{MONITOR_RULES}/{name}" for name in host.names(MONITOR_RULES) if name.endswith(".yml")]
    return [path for path in found if path not in paths and path not in absent]


def _missing_packages(host: Host, names: list[str], *, check_mode: bool) -> tuple[str, ...]:
    missing = tuple(name for name, version in read_packages(host, names).items() if not version)
    if missing and not check_mode:
        raise RefusedError(
            "Required packages are not installed",
            where="/var/lib/dpkg or the RPM database",
            found=f"missing: {', '.join(missing)}",
            next_step=NextStep(
                NextStep("Install them", OR, ", or fix what prevents their installation"), ", ", THEN_RERUN
            ),
        )
    return missing


def desired_units(options: list[dict[str, Any]]) -> list[DesiredUnit]:
    """Parse the options for units."""
    return [
        DesiredUnit(unit_name(o["name"]), o["enabled"], o["state"], o["masked"], tuple(o["reads"])) for o in options
    ]


def _unit_plan(
    host: Host, files: FilePlan, units: list[DesiredUnit], new_units: set[str], *, check_mode: bool
) -> UnitPlan:
    reload = any(path.startswith(UNIT_FOLDERS) for path in files.changed) and host.exists("/run/systemd/system")
    # In check mode, the package that provides the unit may not be installed yet. Report the steps anyway.
    names = {unit.name for unit in units}
    current = read_units(host, sorted(names))
    # After a killed run a unit file may exist that systemd has not read yet.
    reload = reload or any(current[name].load == "not-found" for name in names & new_units)
    stale = stale_units(host, units, current, set(files.changed))
    return plan_units(units, current, reload=reload, expected=names if check_mode else new_units, stale=stale)
