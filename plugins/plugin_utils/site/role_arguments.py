# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate a host's variables against the argument specs of all roles, before the first role changes anything.

A role that validated only its own arguments would be too late: earlier roles may already have changed the host.
"""

from __future__ import annotations

import difflib
import json
from collections.abc import Callable, Collection, Iterable, Mapping
from functools import cache
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleError
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.module_utils.common.yaml import yaml_load

from ansible_collections.quorum.kubeadm.plugins.filter.containerd_runtimes import containerd_runtimes
from ansible_collections.quorum.kubeadm.plugins.filter.input_types import as_dict
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import input_types
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.kubelet_settings import parse_choice, parse_flags
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.proxies import parse_url
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.sysctl_values import check_sysctls
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.old_names import VARIABLES
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.specs import all_playbook_options
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.value_checks import template_problem, value_problem

ROLES = Path(__file__).resolve().parents[3] / "roles"
# The plays set these for every host. Rendering them for a thousand hosts would take seconds.
PLAY_VARS = ("kube_api_endpoint", "kube_api_reached_from", "kube_node_address")
# Checks that go beyond the type. The roles run them too, but only after earlier roles have changed the host.
SHAPES: dict[str, Callable[[Any], object]] = {
    "containerd_config": lambda value: containerd_runtimes({}, config=as_dict(value)),
    "containerd_runtimes": lambda value: containerd_runtimes(as_dict(value)),
    "kube_host_sysctls": lambda value: check_sysctls(as_dict(value)),
    "kubelet_extra_args": parse_flags,
    "kubelet_graceful_shutdown": lambda value: parse_choice("graceful_shutdown", value),
    "kubelet_reserve_resources": lambda value: parse_choice("reserve_resources", value),
    "kube_source_proxy": lambda value: parse_url(str(value)) if str(value).strip() else "",
}
# The roles convert these with filters of the same names. spellings.py converts the other variables.
CONVERTED_AT_USE: dict[str, Callable[[Any], Any]] = {
    "kube_node_labels": input_types.as_dict,
    "kube_node_taints": input_types.as_taints,
    "kube_version": input_types.as_version,
}
# The similarity above which one name is probably a misspelling of another.
SIMILAR = 0.85


@cache
def options_of(role: str, roles: Path) -> dict[str, dict[str, Any]]:
    """Return the specification of one role's variables."""
    specs = yaml_load((roles / role / "meta" / "argument_specs.yml").read_text(encoding="utf-8"))["argument_specs"]
    return {name: option for spec in specs.values() for name, option in (spec.get("options") or {}).items()}


@cache
def all_options(roles: Path = ROLES) -> dict[str, dict[str, Any]]:
    """Return the specification of every role variable."""
    options: dict[str, dict[str, Any]] = {}
    for path in sorted(roles.glob("*/meta/argument_specs.yml")):
        for name, option in options_of(path.parts[-3], roles).items():
            # Standalone roles repeat shared variables in short form. The full specification is in kube_inputs.
            if name not in options or path.parts[-3] == "kube_inputs":
                options[name] = option
    return options


@cache
def _prefixes() -> tuple[str, ...]:
    """Return the prefixes of role variables, except the bare `kube_`, which other software also uses."""
    return tuple(sorted({f"{role.name}_" for role in ROLES.iterdir() if role.is_dir() and role.name != "kube"}))


@cache
def known_names() -> frozenset[str]:
    """Return the names of all role variables and playbook options."""
    return frozenset((*all_options(), *all_playbook_options()))


@cache
def similar(name: str) -> str:
    """Return the known variable that this name is probably a misspelling of, or ""."""
    return next(iter(difflib.get_close_matches(name.lower(), sorted(known_names()), 1, SIMILAR)), "")


def unknown(names: Collection[str]) -> list[str]:
    """Return the variables that have a role's prefix but belong to no role. Most are typos.

    Users may have `kube_` variables too, so such a name counts only if it resembles a known one. A role variable in
    another case counts too.
    """
    known = known_names() | VARIABLES.keys()
    others = [name for name in names if name.startswith((*_prefixes(), "kube_")) and name not in known]
    misspelled = {name for name in others if name.startswith(_prefixes()) or similar(name)}
    return sorted(misspelled | {name for name in names if name != name.lower() and name.lower() in all_options()})


def _holds_secret(option: Mapping[str, Any]) -> bool:
    nested = (option.get("options") or {}).values()
    return bool(option.get("no_log")) or any(_holds_secret(entry) for entry in nested)


def secrets(names: Iterable[str]) -> list[str]:
    """Return the variables that may contain a secret."""
    options = all_options()
    return sorted(name for name in names if name in options and _holds_secret(options[name]))


@cache
def _errors(name: str, text: str) -> str:
    """text: the value as JSON. Most hosts have the same values, so each is validated only once."""
    option, value = all_options()[name], json.loads(text)
    # Ansible's `bool` filter would treat this as false.
    if option["type"] == "bool" and isinstance(value, str) and value != value.strip():
        return f"{value!r} has white space around it"
    if option["type"] == "bool" and str(value).lower() in ("y", "t"):
        return f"Ansible would read {value!r} as false"
    if option["type"] == "list" and isinstance(value, dict):
        return "it must be a list, but is a mapping. Start each entry with a dash"
    # Ansible would convert it to the string "None".
    if option["type"] in ("str", "path") and value is None and option.get("default"):
        return f"it is empty. Without it the value is {option['default']}"
    # Whether a variable is required depends on the role's entry point, so only the role can check that.
    spec = {name: {**option, "required": False}}
    return " ".join(ArgumentSpecValidator(spec).validate({name: value}).error_messages) or _shape_error(name, value)


@cache
def _value_problem(name: str, text: str) -> str:
    return value_problem(name, all_options()[name], json.loads(text))


def _shape_error(name: str, value: Any) -> str:
    try:
        if name in SHAPES:
            SHAPES[name](value)
    except (AnsibleError, KubeadmError) as exc:
        return str(exc)
    return ""


def as_used(name: str, value: Any) -> Any:
    """The value as the roles see it. An invalid one is left to its validation."""
    try:
        return CONVERTED_AT_USE[name](value) if name in CONVERTED_AT_USE else value
    except ValueError:
        return value


def read(variables: Mapping[str, Any], prefixes: tuple[str, ...] = ("",)) -> tuple[dict[str, Any], dict[str, str]]:
    """Return the values of the role variables, and an error for each invalid one. Errors never quote a secret."""
    values: dict[str, Any] = {}
    errors: dict[str, str] = {}
    for name, option in all_options().items():
        if not name.startswith(prefixes) or name not in variables or name in PLAY_VARS:
            continue
        try:
            values[name] = as_used(name, plain(variables[name]))
        except AnsibleError as exc:
            errors[name] = template_problem(name, str(exc))
            continue
        value = json.dumps(values[name], default=str)
        messages = _errors(name, value)
        if messages and _holds_secret(option):
            messages = "it does not have the shape that the role documents"
        text = _value_problem(name, value) or messages
        if text:
            errors[name] = " ".join(text.split())[:200]
    return values, errors
