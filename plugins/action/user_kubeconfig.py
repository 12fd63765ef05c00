# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Issue, list and revoke users' credentials. This runs on the controller, so no token is part of a task's result."""

from __future__ import annotations

import getpass
import os
import secrets
import shlex
import socket
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import Playbook, SetVariable
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.text_tables import table
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.times import format_time
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.user_text import clean
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi
from ansible_collections.quorum.kubeadm.plugins.modules.user_kubeconfig import SPEC
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.access import credentials
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.access.credentials import IssuedCredential
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.access.kubeconfig_file import (
    KubeconfigTarget,
    with_credential,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.access.request import (
    ISSUE,
    REVOKE,
    AccessRequest,
    parse_request,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.controller_api import ControllerApiAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.controller_paths import write_obstacle
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.admin_kubeconfig import archive_path, has_comments
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.client_servers import ClientServers, name_for
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.private_files import ignore_in_git, write_private

CLUSTER_INFO = "/api/v1/namespaces/kube-public/configmaps/cluster-info"
KUBE_SYSTEM = "/api/v1/namespaces/kube-system"
WIDTH = 160
Say = Callable[[str], None]


def read_cluster(api: KubeApi) -> dict[str, str]:
    """The endpoint and the CA that kubeadm publishes for clients."""
    cluster = yaml.safe_load(api.get(CLUSTER_INFO)["data"]["kubeconfig"])["clusters"][0]["cluster"]
    return {key: cluster[key] for key in ("server", "certificate-authority-data")}


def read_target(api: KubeApi, path: str, options: Mapping[str, Any]) -> KubeconfigTarget:
    target = KubeconfigTarget(path, options["cluster"], read_cluster(api), options["merge"])
    servers = ClientServers(**options["servers"])
    if not servers.replace(target.cluster["server"]):
        return target
    # Without an endpoint, the file gets the control plane that has just responded.
    server = servers.usual_server(api.endpoint, lambda _url: False)
    uid = "" if servers.endpoint else api.get(KUBE_SYSTEM)["metadata"]["uid"]
    return replace(target, cluster={**target.cluster, "server": server}, control_planes=servers.control_planes, uid=uid)


def file_error(path: str, found: str) -> InputError:
    step = SetVariable("kubeconfig_file").saying("Set kubeconfig_file to another path")
    return InputError(
        "The kubeconfig cannot be written, so nothing was issued", where=path, found=found, next_step=step
    )


def read_file(path: str, admin: str) -> str:
    """The file's text, "" for a new one. Refuses a path that could not be written afterwards."""
    if obstacle := write_obstacle(os.path.dirname(os.path.realpath(path))):
        raise file_error(path, obstacle)
    if admin and os.path.realpath(path) == os.path.realpath(admin) and not os.path.exists(path):
        raise file_error(path, "it is kube_kubeconfig, where the playbooks expect the administrator's credentials")
    try:
        return clean(Path(path).read_bytes(), path) if os.path.exists(path) else ""
    except OSError as exc:
        raise file_error(path, str(exc.strerror)) from None


def write_file(path: str, old: str, new: str, say: Say) -> None:
    try:
        ignore_in_git(path, check_mode=False)
        if has_comments(old.encode()):
            archived = archive_path(path, old.encode())
            write_private(archived, old.encode())
            say(f"Merging drops comments, so the previous file is saved as {archived}.")
        write_private(path, new.encode())
    except OSError as exc:
        raise file_error(path, str(exc.strerror)) from None


def issue(api: KubeApi, request: AccessRequest, options: Mapping[str, Any], say: Say) -> dict[str, Any]:
    path = os.path.abspath(options["path"] or os.path.join(options["directory"], f"{request.user}.kubeconfig"))
    old = read_file(path, options["admin_kubeconfig"])
    kind = credentials.role_kind(api, request)
    target = read_target(api, path, options)
    issuer = f"{getpass.getuser()}@{socket.gethostname()}"
    credential = credentials.new_credential(api, request, issuer, secrets.token_hex(4))
    # This refuses an unsuitable file before anything is created.
    _text, context = with_credential(old, target, credential, "")
    if not api.dry_run:
        now = format_time(api.now())
        credentials.delete(api, [one for one in credentials.read_credentials(api) if "" < one.expires < now])

        def deliver(token: str) -> None:
            current = read_file(path, "")
            write_file(path, current, with_credential(current, target, credential, token)[0], say)

        credential = credentials.issue(api, credential, kind, request.seconds, deliver)
    grant = f"{kind} {credential.role} in {credential.scope}, until {credential.expires}"
    say(f"{'Would issue' if api.dry_run else 'Issued'} a credential for {credential.user}: {grant}.")
    say(f"  file:    {path}\n  context: {context}")
    if target.control_planes:
        say(
            f"If {target.cluster['server']} is down, switch to a control plane node "
            f"({', '.join(target.control_planes)}):\n"
            f"  kubectl --kubeconfig {shlex.quote(path)} config use-context {name_for(context, 'NAME')}"
        )
    report_others(api, credential, say)
    return {"changed": True, "credentials": [vars(credential)], "path": path, "context": context}


def report_others(api: KubeApi, credential: IssuedCredential, say: Say) -> None:
    """A new credential revokes nothing, even if it replaces an earlier one in the file."""
    now = format_time(api.now())
    others = [
        other
        for other in credentials.read_credentials(api)
        if other.user == credential.user and other.name != credential.name and other.expires > now
    ]
    if others:
        command = Playbook("kubeconfig", kubeconfig_action=REVOKE, kubeconfig_user=credential.user)
        say(f"These earlier credentials of {credential.user} still work:\n{credentials_table(others, now)}")
        say(
            f"To revoke all of them and the new one: {command}\nAdd kubeconfig_role and kubeconfig_namespace "
            "to revoke only those that match."
        )


def revoke(api: KubeApi, request: AccessRequest, say: Say) -> dict[str, Any]:
    issued = credentials.read_credentials(api)
    chosen = [one for one in issued if one.matches(request)]
    if not chosen:
        # A mistyped name must not look like a revocation.
        grants = sorted({f"{one.user} ({one.role} in {one.scope})" for one in issued})
        raise KubeadmError(
            f"No credential of {request.user} matches, so nothing was revoked",
            found=f"credentials of {', '.join(grants)}" if grants else "no credentials",
            next_step="Check the name. If an earlier run has revoked it, there is nothing to do",
        )
    if not api.dry_run:
        credentials.delete(api, chosen)
    say(f"{'Would revoke' if api.dry_run else 'Revoked'}:\n{credentials_table(chosen, format_time(api.now()))}")
    return {"changed": True, "credentials": list(map(vars, chosen))}


def credentials_table(listed: Sequence[IssuedCredential], now: str) -> str:
    header = ("USER", "ROLE", "NAMESPACE", "EXPIRES", "ISSUED BY", "SERVICE ACCOUNT")
    rows = [
        (
            one.user,
            one.role,
            one.namespace or "(all)",
            one.expires if one.expires > now else "expired",
            one.issuer,
            one.name,
        )
        for one in listed
    ]
    return "\n".join(table(header, rows, WIDTH)) if rows else "No credentials found."


def manage(api: KubeApi, options: Mapping[str, Any], say: Say) -> dict[str, Any]:
    request = parse_request(options)
    if request.action == ISSUE:
        return issue(api, request, options, say)
    if request.action == REVOKE:
        return revoke(api, request, say)
    listed = [one for one in credentials.read_credentials(api) if one.matches(request)]
    say(credentials_table(listed, format_time(api.now())))
    return {"changed": False, "credentials": list(map(vars, listed))}


class ActionModule(ControllerApiAction):
    SPEC = SPEC

    def work(self, api: KubeApi, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:  # noqa: ARG002 - the base class's signature
        return manage(api, options, self.messages.display)
