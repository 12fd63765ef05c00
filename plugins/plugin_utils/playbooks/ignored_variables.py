# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find settings in `group_vars` and `host_vars` next to a wrapper playbook, which imported plays do not get."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleError

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.scope import MONITORS, every_machine
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.old_names import VARIABLES
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.role_arguments import all_options, known_names

Groups = Mapping[str, Sequence[str]]
PREFIXES = ("kube", "etcd_", "containerd_")


def ignored_variable_folders(playbooks: Sequence[str], playbook_dir: str, inventories: Sequence[str]) -> Iterator[Path]:
    """The first and the last argument are those of ansible-playbook."""
    sources = [Path(source).resolve() for source in inventories if Path(source).exists()]
    loaded = {Path(playbook_dir).resolve(), *(source if source.is_dir() else source.parent for source in sources)}
    wrappers = {Path(playbook).parent.resolve() for playbook in playbooks if Path(playbook).is_file()}
    for directory in sorted(wrappers - loaded):
        yield from (directory / name for name in ("group_vars", "host_vars") if (directory / name).is_dir())


def _is_setting(name: str) -> bool:
    """A playbook option with a general name, such as `nodes`, may belong to the user's own plays."""
    is_option = name.startswith(PREFIXES) and (name in known_names() or name in VARIABLES)
    return is_option or name in all_options() or name == "ansible_host"


def _files(folder: Path, groups: Groups, loader: Any) -> Iterator[tuple[str, list[str]]]:
    """Each file that concerns the cluster, with the machines that it would apply to."""
    machines = {*every_machine(groups), *(groups.get(MONITORS) or ())}
    owners = groups if folder.name == "group_vars" else {name: [name] for name in sorted(machines)}
    for owner, members in owners.items():
        hosts = [host for host in members if host in machines]
        for path in loader.find_vars_files(str(folder), owner) if hosts else ():
            yield str(path), hosts


def _load(path: str, loader: Any) -> Mapping[str, Any]:
    """Ansible itself reports a broken file to the plays that use it."""
    with suppress(AnsibleError):
        content = loader.load_from_file(path)
        return content if isinstance(content, Mapping) else {}
    return {}


def dropped_settings(
    folders: Iterable[Path], variables: Mapping[str, Any], extra: Mapping[str, Any], loader: Any
) -> dict[str, list[str]]:
    """By file, the collection's variables that would change this run if Ansible applied the file."""
    found = {}
    for folder in folders:
        for path, hosts in _files(folder, variables["groups"], loader):
            settings = {name: value for name, value in _load(path, loader).items() if _is_setting(str(name))}
            if not settings:
                continue
            in_effect = [untemplated(variables["hostvars"], host) for host in hosts]
            not_overridden = [name for name in settings if name not in extra]
            if names := [name for name in not_overridden if _would_change(name, settings[name], in_effect)]:
                found[path] = sorted(map(str, names))
    return found


def _would_change(name: str, value: Any, in_effect: Iterable[Mapping[str, Any]]) -> bool:
    """Whether some host lacks this variable, or has another value. in_effect: the variables of each host."""
    return any(name not in host_variables or host_variables[name] != value for host_variables in in_effect)
