# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What `site` prints last: how to reach the cluster, and what the inventory still lacks. Pure."""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..cluster.backup_encryption import is_off_cluster
from ..common.input_types import as_list
from ..common.next_steps import NextStep, Playbook, SetVariable
from ..common.paths import ADMIN_CONF
from ..common.validators import truth
from .ssh_login import SshLogin

Variables = Mapping[str, Any]
RENEWAL, RENEWAL_DOWNTIME = "kube_certificates_renewal_timer", "kube_certificates_renewal_allow_downtime"
SERVING = "kube_kubelet_serving_certificates"
INGRESS_NAMES = ("traefik", "ingress")


@dataclass(frozen=True)
class Access:
    control_plane: str
    # None if Ansible does not use OpenSSH for that host.
    login: SshLogin | None
    # Empty if the run could not keep the file.
    kubeconfig: str
    has_kubectl: bool = True
    # False if the run has sent its API requests from another host.
    is_direct: bool = True
    # The contexts of the other control planes, if the current one has no address that fails over.
    other_contexts: Sequence[str] = ()


@dataclass(frozen=True)
class Suggestion:
    # Its name in the short message. Empty if another tool may well provide it.
    name: str
    text: NextStep


def _is_on(variables: Variables, name: str) -> bool:
    """Preflight has not validated the hosts outside of --limit."""
    try:
        return bool(truth(variables.get(name, False)))
    except ValueError:
        return False


def _has_destination(variables: Variables) -> bool:
    destinations = variables.get("etcd_backup_destinations")
    entries = [] if isinstance(destinations, Mapping) else as_list(destinations)
    return any(isinstance(entry, Mapping) and is_off_cluster(entry) for entry in entries)


def _backups(hosts: Sequence[Variables]) -> Iterator[Suggestion]:
    enabled = [host for host in hosts if _is_on(host, "etcd_backup_enabled")]
    if not enabled:
        step = NextStep("Back up etcd: ", SetVariable("etcd_backup_enabled", True), " (docs/backups.md)")
        yield Suggestion("backups (docs/backups.md)", step)
    elif not any(map(_has_destination, enabled)):
        step = NextStep(
            "Copy the backups off these machines: ",
            SetVariable("etcd_backup_destinations"),
            " (docs/backups.md#destinations)",
        )
        yield Suggestion("a backup destination (docs/backups.md)", step)


def _renewal(control_planes: Sequence[Variables]) -> Iterator[Suggestion]:
    needed = (RENEWAL, RENEWAL_DOWNTIME) if len(control_planes) == 1 else (RENEWAL,)
    missing = [name for name in needed if not all(_is_on(host, name) for host in control_planes)]
    if missing:
        settings: list[Any] = [part for name in missing for part in (" and ", SetVariable(name, True))][1:]
        purpose = "Renew certificates before they expire: "
        # One control plane with the timer approves for all nodes.
        has_timer = any(_is_on(host, RENEWAL) for host in control_planes)
        if not has_timer and any(_is_on(host, SERVING) for host in control_planes):
            purpose = "Renew certificates and approve the kubelets' next ones, or kubectl logs stops working: "
        step = NextStep(purpose, *settings, " (docs/certificates.md)")
        yield Suggestion("certificate renewal (docs/certificates.md)", step)


def _ingress(addons: Sequence[str]) -> Iterator[Suggestion]:
    if not any(word in name for name in addons for word in INGRESS_NAMES):
        edit = SetVariable("kube_addons").saying("add an ingress controller to kube_addons")
        yield Suggestion("", NextStep("Host an application: ", edit, " (docs/applications.md)"))


def suggestions(
    backup_hosts: Sequence[Variables], control_planes: Sequence[Variables], addons: Sequence[str]
) -> list[Suggestion]:
    """The arguments are the inventory variables of those hosts, and the names of the add-ons."""
    return [*_backups(backup_hosts), *_renewal(control_planes), *_ingress(addons)]


def _get_nodes(kubeconfig: str) -> list[str]:
    return ["kubectl", "--kubeconfig", kubeconfig, "get", "nodes"]


def _on_control_plane(access: Access) -> tuple[str, str]:
    """Where the command runs, and the command."""
    if access.login:
        return "through SSH", access.login.as_root(_get_nodes(ADMIN_CONF))
    return f"as root on {access.control_plane}", shlex.join(_get_nodes(ADMIN_CONF))


def _access_lines(access: Access) -> list[str]:
    where, remote = _on_control_plane(access)
    if not access.kubeconfig:
        return [f"The project is read-only, so no kubeconfig was saved. Reach the cluster {where}:", f"  {remote}"]
    lines = ["Reach the cluster with its admin kubeconfig:", f"  {shlex.join(_get_nodes(access.kubeconfig))}"]
    if access.other_contexts:
        choices = " or ".join(map(shlex.quote, access.other_contexts[:2]))
        lines.append(
            "This uses one control plane node. "
            f"If that dies, run any playbook, such as status, or add --context {choices}"
        )
    if not access.is_direct:
        lines.append(f"This run did not reach the API directly, so that may need a tunnel. This works {where}:")
    elif not access.has_kubectl:
        lines.append(f"kubectl is not installed on this computer. This works {where}:")
    else:
        lines.append(f"Or {where}:")
    return [*lines, f"  {remote}"]


def full_message(access: Access, suggested: Sequence[Suggestion]) -> str:
    """For a run in which machines have joined."""
    lines = ["", *_access_lines(access)]
    if suggested:
        lines += ["", "Still to do in the inventory:", *(f"  - {suggestion.text}" for suggestion in suggested)]
        lines.append(f"Then apply it: {Playbook('site')}")
    lines += ["", f"List what else you can do: {Playbook('help')}"]
    return "\n".join([*lines, ""]) + "\n"


def short_message(access: Access, suggested: Sequence[Suggestion]) -> str:
    """For any other run: at most two lines."""
    if access.kubeconfig and access.has_kubectl and access.is_direct:
        lines = [f"Reach the cluster: {shlex.join(_get_nodes(access.kubeconfig))}"]
    else:
        where, command = _on_control_plane(access)
        lines = [f"Reach the cluster {where}: {command}"]
    if names := [suggestion.name for suggestion in suggested if suggestion.name]:
        lines.append(f"The inventory lacks {' and '.join(names)}.")
    return "\n".join(lines)
