# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filters: read lists, mappings, versions and certificates from the inventory, however they are written.

In INI files and after -e every value is text. Ansible checks a role's arguments, but does not convert them. For other
types it has the filters `bool`, `int` and `float`.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from ansible.errors import AnsibleFilterError

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import input_types, user_text
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.user_files import parse_user_files


def _converted(read: Callable[[Any], Any], value: Any) -> Any:
    try:
        return read(value)
    except (TypeError, ValueError) as exc:
        raise AnsibleFilterError(f"The value is {exc}") from exc


def as_list(value: Any) -> list[Any]:
    found: list[Any] = _converted(input_types.as_list, value)
    return found


def as_dict(value: Any) -> dict[Any, Any]:
    found: dict[Any, Any] = _converted(input_types.as_dict, value)
    return found


def as_taints(value: Any) -> list[Any]:
    found: list[Any] = _converted(input_types.as_taints, value)
    return found


def as_pem(value: str) -> str:
    try:
        return user_text.pem(value)
    except KubeadmError as exc:
        raise AnsibleFilterError(str(exc)) from exc


def as_host_files(value: Any) -> list[dict[str, Any]]:
    try:
        found: list[dict[str, Any]] = _converted(parse_user_files, value)
    except KubeadmError as exc:
        raise AnsibleFilterError(f"kube_host_files is invalid. {exc}") from exc
    return found


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {
            "as_dict": as_dict,
            "as_host_files": as_host_files,
            "as_list": as_list,
            "as_pem": as_pem,
            "as_taints": as_taints,
            "as_version": input_types.as_version,
        }
