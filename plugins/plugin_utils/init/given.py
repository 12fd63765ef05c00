# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the user has told init: the machines as typed, and the variables that belong in the new inventory."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Iterable, Mapping
from typing import Any

import yaml
from ansible.errors import AnsibleError
from ansible.parsing.vault import VaultHelper

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import validators as read
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.addresses import Address
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.secret_names import Secrecy, name_secrecy
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.secret_text import credentials
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.old_names import VARIABLES as OLD_NAMES
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import role_arguments

LOGIN = re.compile(r"(?P<user>.+)@(?:\[(?P<bracketed>[^]]+)\]|(?P<host>[^:]+|.*:.*:.*))(?::(?P<port>\d+))?")
CONNECTION = re.compile(
    r"ansible_(?:host|port|user|connection|timeout|pipelining|remote_tmp|python_interpreter|private_key\w*"
    r"|host_key_checking|pass(?:word)?|(?:become|sudo|ssh)(?:_\w+)?)"
)
# The options of ansible-playbook that site needs too, each with its variable and Ansible's default.
COMMAND_LINE = {
    "remote_user": ("ansible_user", None),
    "private_key_file": ("ansible_ssh_private_key_file", None),
    "ssh_common_args": ("ansible_ssh_common_args", None),
    "ssh_extra_args": ("ansible_ssh_extra_args", None),
    "timeout": ("ansible_timeout", None),
    "connection": ("ansible_connection", "ssh"),
    "become_method": ("ansible_become_method", "sudo"),
}
# site may run in another directory.
CONTROLLER_PATHS = ("kube_bundle_file", "kube_kubeconfig", "ansible_ssh_private_key_file", "ansible_private_key_file")
# A template that mentions one of these may put a secret into any variable.
SECRET_SOURCE = re.compile(r"\{\{.*(?:vault|passw|secret|token|\benv\b)", re.IGNORECASE | re.DOTALL)
READERS: dict[str, Callable[[Any], Any]] = {"bool": read.truth, "int": int}


def split_login(name: str) -> dict[str, Any]:
    """The connection variables of user@host and user@host:port. Ansible itself splits only host:port."""
    found = LOGIN.fullmatch(name)
    if not found:
        return {}
    port = {"ansible_port": int(found["port"])} if found["port"] else {}
    return {"ansible_host": found["bracketed"] or found["host"], "ansible_user": found["user"], **port}


def from_command_line(arguments: Mapping[str, Any]) -> dict[str, Any]:
    return {
        variable: arguments[option]
        for option, (variable, default) in COMMAND_LINE.items()
        if arguments.get(option) and arguments[option] != default
    }


def parse_vip(value: Any) -> Address | str:
    """An address, the DNS name of an external load balancer, or "". Preflight reports an invalid value."""
    try:
        return read.address_or_name(value)
    except ValueError:
        return ""


def _has_vault_text(raw: Any) -> bool:
    if isinstance(raw, (Mapping, list)):
        return any(map(_has_vault_text, raw.values() if isinstance(raw, Mapping) else raw))
    return VaultHelper.get_ciphertext(raw, with_tags=False) is not None or bool(SECRET_SOURCE.search(str(raw)))


def _is_secret(name: str, value: Any) -> bool:
    if name.startswith("ansible_"):
        return name_secrecy(name) == Secrecy.LIKELY or "sshpass -p" in str(value)
    # Only the login makes a proxy's URL secret.
    if name == "kube_source_proxy":
        return "@" in str(value)
    return bool(value) and bool(role_arguments.secrets([name]) or any(credentials(yaml.safe_dump(value))))


def _typed(name: str, value: Any) -> Any:
    """`-e name=value` gives strings. Preflight reports a value that cannot be converted."""
    if not isinstance(value, str) or not value:
        return value
    if name in CONTROLLER_PATHS:
        return value if value.startswith("~") else os.path.abspath(value)
    try:
        if name == "kube_version":
            return str(read.release(value))
        return READERS.get(role_arguments.all_options().get(name, {}).get("type", ""), str)(value)
    except ValueError:
        return value


def _relevant(names: Iterable[str]) -> list[str]:
    options = role_arguments.all_options()
    return [name for name in map(str, names) if name in options or name in OLD_NAMES or CONNECTION.fullmatch(name)]


def misspelled_notes(names: Iterable[str]) -> list[str]:
    """One line for each variable that only looks like one of the collection's."""
    similar = {name: role_arguments.similar(name) for name in role_arguments.unknown([str(name) for name in names])}
    return [
        f"Not written, because no role has it: {name}." + (f" Did you mean {meant}?" if meant else "")
        for name, meant in similar.items()
    ]


def read_variables(host: str, raw: Mapping[str, Any], rendered: Mapping[str, Any]) -> tuple[dict[str, Any], list[str]]:
    """A host's variables from -e and from its inventory, and the names of those that are left out as secret."""
    values, secret = {}, []
    for name in _relevant(raw):
        try:
            if _has_vault_text(raw[name]) or _is_secret(name, value := plain(rendered[name])):
                secret.append(name)
            else:
                values[name] = _typed(name, value)
        except AnsibleError as exc:
            step = "Correct its template, or add the variable to the new inventory afterwards"
            raise InputError(f"{name} cannot be evaluated. Nothing was written", where=host, next_step=step) from exc
    return values, secret
