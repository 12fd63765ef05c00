# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Convert inventory values whose meaning is clear to the one spelling that the roles read, and leave the others.

The playbooks set the result of `respelled` on each host before anything reads it. That cannot override extra variables,
play variables or `host_vars` files. So versions, labels and taints, which often come from there, are converted
by filters wherever they are read, and validation refuses the other spellings from there.
"""

from __future__ import annotations

import contextlib
import re
from collections.abc import Callable, Iterable, Mapping
from functools import cache, partial
from typing import Any

from ansible.errors import AnsibleError

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import kubelet_fields
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_choice
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.role_arguments import all_options

Converter = Callable[[Any], Any]
HOURS = {"hourly": 1, "daily": 24, "1d": 24, "weekly": 168, "7d": 168, "1w": 168}
# Ansible's validation accepts these as booleans, but its `bool` filter reads all of them as false.
LETTERS = {"y": True, "t": True, "n": False, "f": False}
WORDS = {"true": True, "false": False}
# A leading zero may mean octal.
INTEGER = re.compile(r"-?(?:0|[1-9]\d{0,18})", re.ASCII)


def _text(convert: Callable[[str], Any]) -> Converter:
    return lambda value: convert(value) if isinstance(value, str) else value


def _hours(text: str) -> Any:
    found = re.fullmatch(r"(\d{1,3}) ?h", text, re.ASCII)
    return int(found[1]) if found else HOURS.get(text.lower(), text)


def _networks(value: Any) -> Any:
    return ",".join(map(str, value)) if isinstance(value, list) and value else value


def _kubelet_scalar(value: Any, shape: kubelet_fields.Scalar) -> Any:
    if isinstance(value, str):
        other = int(value) if INTEGER.fullmatch(value) else WORDS.get(value.lower(), value)
    else:
        # The text of any other number may be lost, like the last digit of 1.30.
        other = str(value) if shape is kubelet_fields.QUANTITY else value
    return other if not shape.accepts(value) and shape.accepts(other) else value


def _kubelet_field(value: Any, shape: Any) -> Any:
    """Give numbers and booleans the type that the kubelet requires."""
    if isinstance(shape, kubelet_fields.Scalar):
        return _kubelet_scalar(value, shape)
    if isinstance(value, Mapping) and isinstance(shape, kubelet_fields.MapOf):
        return {name: _kubelet_field(entry, shape.values) for name, entry in value.items()}
    if isinstance(value, Mapping) and isinstance(shape, dict):
        return {name: _kubelet_field(entry, shape.get(name)) for name, entry in value.items()}
    return value


def _kubelet_config(value: Any) -> Any:
    """The result passes through a registered variable, so a configuration with credentials is left alone."""
    is_public = isinstance(value, Mapping) and "staticPodURLHeader" not in value
    return _kubelet_field(value, kubelet_fields.FIELDS) if is_public else value


BY_NAME: dict[str, Converter] = {
    "etcd_backup_interval_hours": _text(_hours),
    "kube_control_plane_endpoint": _text(lambda text: re.sub(r"^https://([^/@]+)/?$", r"\1", text)),
    "kube_control_plane_kubelet_config": _kubelet_config,
    "kube_dns_domain": _text(lambda text: text.removesuffix(".")),
    "kube_image_repository": _text(lambda text: text.removesuffix("/")),
    "kube_pod_cidr": _networks,
    "kube_service_cidr": _networks,
    "kubelet_config": _kubelet_config,
}


@cache
def converters() -> dict[str, Converter]:
    """By variable. Choices and booleans follow from the roles' argument specifications."""
    found = dict(BY_NAME)
    for name, option in all_options().items():
        if option["type"] == "str" and "choices" in option:
            found[name] = partial(as_choice, choices=option["choices"])
        elif option["type"] == "bool":
            found[name] = _text(lambda text: LETTERS.get(text.lower(), text))
    return found


def _respelled_on(hostvars: Mapping[str, Any], host: str) -> dict[str, Any]:
    raw, found = untemplated(hostvars, host), {}
    for name in converters().keys() & raw.keys():
        # A template may need facts or role defaults. If it is broken, validation reports that.
        with contextlib.suppress(AnsibleError):
            is_literal = isinstance(raw[name], (bool, int, str)) and "{" not in str(raw[name])
            value = plain(raw[name] if is_literal else hostvars[host][name])
            if (converted := converters()[name](value)) != value:
                found[name] = converted
    return found


def respelled(hostvars: Mapping[str, Any], hosts: Iterable[str]) -> dict[str, dict[str, Any]]:
    """The variables to set on each host that needs any."""
    return {str(host): found for host in hosts if (found := _respelled_on(hostvars, host))}
