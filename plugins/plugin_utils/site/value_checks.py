# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find values that pass Ansible's argument validation, but would be dropped or misread. No message quotes a secret."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_dict, as_list
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.user_files import check_modes, parse_user_files
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.lifetimes import CA, LEAF
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.config import check_receivers
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.extra_metrics import parse_extra_metrics
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.thanos_settings import duration_seconds
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.registries import parse_logins, parse_registries

Option = Mapping[str, Any]
# A path such as "/srv/Project #2/config" is not taken for a comment.
COMMENT = re.compile(r"[ \t][#;](?:\s|[^/]*$)")
EXTERNAL_ETCD_KEYS = ("endpoints", "httpEndpoints", "caFile", "certFile", "keyFile")
KINDS = {list: "a list", dict: "a mapping", bool: "a boolean"}
# A package manager would take anything else for an option, a version, a file or a removal.
PACKAGE = re.compile(r"[A-Za-z0-9](?:[\w.+-]*[\w+])?", re.ASCII)
OWN_SOFTWARE = ("containerd", "containerd.io", "cri-o", "docker-ce", "docker.io", "kubeadm", "kubectl", "kubelet")
TEMPLATE_HINT = "Mark Alertmanager's own templates as text, like title: !unsafe '{{ .CommonLabels.alertname }}'"


def _comment(value: Any) -> str:
    """Ansible keeps a comment after a value in an INI inventory. as_dict drops one that follows a literal."""
    if isinstance(value, str) and "\n" not in value.strip() and not value.startswith("{") and COMMENT.search(value):
        return "it ends with a comment, which an INI inventory keeps as part of the value. Move it to its own line"
    return ""


def _python_text(option: Option, value: Any) -> str:
    """Ansible accepts any value as a string, and a boolean as a number. Templates then print ['a'] or True."""
    if option["type"] in ("int", "float") and isinstance(value, bool):
        return "it is a boolean, not a number"
    # False is a common way to leave an optional value unset.
    is_set = bool(value) or bool(option.get("default"))
    if option["type"] in ("str", "path") and type(value) in KINDS and is_set and "choices" not in option:
        return f"it is {KINDS[type(value)]}, not a string. Write a single value, in quotes if necessary"
    if option["type"] == "list" and option.get("elements") in ("str", "path") and not isinstance(value, Mapping):
        for number, entry in enumerate(as_list(value), 1):
            if entry is None or type(entry) in KINDS:
                return f"entry {number} is {KINDS.get(type(entry), 'empty')}, not a string. Put it in quotes"
    return ""


def _nested_text(option: Option, value: Any) -> str:
    """The same for the entries of a list of mappings."""
    for number, entry in enumerate(as_list(value) if option["type"] == "list" and "options" in option else (), 1):
        for key, given in as_dict(entry).items():
            if key in option["options"] and (problem := _python_text(option["options"][key], given)):
                return f"{key} of entry {number}: {problem}"
    return ""


def _files(parse: Callable[[Any], object]) -> Callable[[Any], str]:
    def check(value: Any) -> str:
        try:
            parse(value)
        except KubeadmError as exc:
            return f"{exc.what} ({exc.where[-60:] or exc.found}). {exc.next_step}"
        return ""

    return check


def _retention(value: Any) -> str:
    if str(value) == "0" or duration_seconds(value) is not None:
        return ""
    return f"{str(value)[:40]!r} is not a Prometheus duration. Use a number with y, w, d, h, m or s, like 30d or 1y26w"


def _packages(value: Any) -> str:
    for name in map(str, as_list(value)):
        if not PACKAGE.fullmatch(name):
            return f"{name[:60]!r} is not a package name. Write a list of names without versions, like [nfs-common]"
        if name in OWN_SOFTWARE:
            return f"{name} conflicts with the software that the collection installs. Remove it from the list"
    return ""


def _endpoint(value: Any) -> str:
    return "it is not a name with an optional port, like api.example.com:6443" if "/" in str(value) else ""


def _guard_limit(value: Any) -> str:
    """0 could be taken for "no limit", but would leave a guard that protects nothing."""
    if float(value) >= 60:
        return ""
    return "it must be at least 60. To turn the guard off, set kube_control_plane_eviction_guard to false"


def _unknown_keys(known: Sequence[str]) -> Callable[[Any], str]:
    def check(value: Any) -> str:
        unknown = sorted(map(str, set(as_dict(value)) - set(known)))
        return f"it has the unknown key {unknown[0][:40]}. Use {', '.join(known)}" if unknown else ""

    return check


def _environment(value: Any) -> str:
    for name, entry in as_dict(value).items():
        if entry is None or isinstance(entry, (list, dict)):
            return f"{str(name)[:60]} is not a string. Write it as etcd reads it, like 'a,b' or 'A=true,B=false'"
    return ""


def _parsed_by(parse: Callable[[Any], object]) -> Callable[[Any], str]:
    def check(value: Any) -> str:
        try:
            parse(as_dict(value))
        except KubeadmError as exc:
            return f"{exc.what}. {exc.next_step}"
        return ""

    return check


# These have the type str only because their default is a template.
BOOLEANS = ("kube_proxy",)
CHECKS: dict[str, Callable[[Any], str]] = {
    "containerd_registry_mirrors": _parsed_by(parse_registries),
    "etcd_extra_env": _environment,
    **{lifetime.variable: lifetime.problem for lifetime in (CA, LEAF)},
    "kube_control_plane_endpoint": _endpoint,
    "kube_control_plane_etcd_external": _unknown_keys(EXTERNAL_ETCD_KEYS),
    "kube_control_plane_eviction_guard_seconds": _guard_limit,
    "kube_control_plane_host_files": _files(check_modes),
    "kube_host_extra_packages": _packages,
    "kube_host_files": _files(parse_user_files),
    "kube_monitor_extra_metrics": _parsed_by(parse_extra_metrics),
    "kube_monitor_receivers": _parsed_by(check_receivers),
    "kube_monitor_retention": _retention,
    "kube_source_logins": _parsed_by(parse_logins),
}


def value_problem(name: str, option: Option, value: Any) -> str:
    """The problem with a role variable, or "". A value of the wrong type is left to the argument validation."""
    if name in BOOLEANS and isinstance(value, bool):
        return ""
    try:
        problem = _comment(value) or _python_text(option, value) or (CHECKS[name](value) if name in CHECKS else "")
        return problem or _nested_text(option, value)
    except (TypeError, ValueError):
        return ""


def template_problem(name: str, error: str) -> str:
    """The message for a variable whose Jinja template fails."""
    text = " ".join(error.split())
    if name == "kube_monitor_receivers" and "syntax error" in text.lower():
        return f"Ansible reads its {{{{ }}}} as Jinja. {TEMPLATE_HINT}"
    return text[:200]
