# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copy the administrator's kubeconfig to the controller. It is never readable by others."""

from __future__ import annotations

import base64
import os
from collections.abc import Collection, Mapping
from datetime import datetime, timedelta, timezone
from pathlib import Path
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextStep, SetVariable
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.user_text import clean
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.x509 import same_ca
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.yaml_source import load_yaml
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.kubeconfig import load
from ansible_collections.quorum.kubeadm.plugins.modules.kubeconfig import SPEC
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.pasteable import PasteableAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import run_kubeconfig
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.admin_kubeconfig import (
    StoredKubeconfig,
    archive_path,
    for_controller,
    has_comments,
    parse_admin,
    private_content,
    read_replaceable,
    refreshed,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.client_servers import (
    ClientServers,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.kubeconfig_failover import (
    announce,
    health_check,
    move_notice,
    unused_endpoint,
    update_contexts,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.private_files import ignore_in_git, write_private

# A certificate that expires sooner is fetched again, because it may have been renewed on the control plane.
RENEWED_SOON = timedelta(days=60)
ADMINISTRATORS_ONLY = "/apis/rbac.authorization.k8s.io/v1/clusterroles/cluster-admin"
AS_ON_THE_HOST = ClientServers()


def is_proven(path: str, ca_pem: str, endpoints: list[str]) -> bool:
    """Whether the file is private, belongs to this cluster, grants admin access and is not about to expire."""
    if private_content(path) is None or not ca_pem or not endpoints:
        return False
    from cryptography import x509  # noqa: PLC0415 - ansible-test imports plugins where it is not installed

    try:
        config = load(path)
        if not same_ca(config.ca_pem, ca_pem) or not config.client_cert_pem:
            return False
        expires = x509.load_pem_x509_certificate(config.client_cert_pem.encode()).not_valid_after_utc
        if expires - datetime.now(tz=timezone.utc) < RENEWED_SOON:
            return False
        api = open_api({"kubeconfig": path, "endpoints": endpoints, "timeout": 0}, dry_run=True)
        return bool(api.find(ADMINISTRATORS_ONLY))
    except (KubeadmError, OSError, ValueError):
        return False


def store(
    dest: str,
    admin: bytes,
    servers: ClientServers = AS_ON_THE_HOST,
    endpoints: Collection[str] = (),
    *,
    new_endpoint: bool = False,
    check_mode: bool,
) -> dict[str, Any]:
    """Write the control plane's kubeconfig to dest without losing anything that dest already holds."""
    source = parse_admin(admin)
    health = health_check(source, servers, endpoints)
    # Every cluster with local proxies has the same server in admin.conf, so that identifies none of them.
    stored = read_replaceable(dest, source.ca_pem, servers.urls if servers.replace(source.server) else [source.server])
    if not (stored and stored.holds(source.ca_pem)):
        content = for_controller(admin, servers, health)
        return _replace(dest, content, stored, "was for an earlier cluster at this endpoint", check_mode=check_mode)
    if not stored.is_user_of(source):
        return {"changed": False, "warnings": [f"{dest} was not updated: its current context has another user"]}
    content = refreshed(stored, admin, servers, health, new_endpoint=new_endpoint)
    lost = stored if content != stored.content and has_comments(stored.content) else None
    tree = load_yaml(clean(content))
    notice = move_notice(dest, stored.tree, tree, servers, check_mode=check_mode)
    result = _replace(dest, content, lost, "had comments, which the update drops", check_mode=check_mode)
    if new_endpoint and (warnings := unused_endpoint(dest, tree, servers, health)):
        result["warnings"] = [*result.get("warnings", ()), *warnings]
    return result | ({"notice": notice} if notice else {})


def _replace(
    dest: str, content: bytes, old: StoredKubeconfig | None, reason: str, *, check_mode: bool
) -> dict[str, Any]:
    """old: the previous file, if it must be archived for this reason."""
    files: dict[str, bytes] = {}
    result: dict[str, Any] = {}
    if old:
        result["archived"] = archive_path(dest, old.content)
        result["warnings"] = [f"{dest} {reason}. It is saved as {result['archived']}"]
        files[result["archived"]] = old.content
    if private_content(dest) != content:
        files[dest] = content
    written = _write(files, check_mode=check_mode)
    warnings = [*result.get("warnings", ()), *written.pop("warnings", ())]
    return {**result, **written, **({"warnings": warnings} if warnings else {})}


def _write(files: Mapping[str, bytes], *, check_mode: bool) -> dict[str, Any]:
    """On a file system without modes, such as a Windows drive in WSL, rewriting the same content changes nothing."""
    result: dict[str, Any] = {"changed": bool(files) and check_mode}
    for path, content in () if check_mode else files.items():
        is_same = Path(path).is_file() and Path(path).read_bytes() == content
        write_private(path, content)
        is_private = private_content(path) is not None
        result["changed"] |= is_private or not is_same
        if not is_private:
            step = NextStep(
                SetVariable("kube_kubeconfig"), " to a path in your Linux home directory, and delete this file"
            )
            result["warnings"] = [
                f"Others can read {path}, because its file system ignores the mode 0600. Next: {step}"
            ]
    return result


def _servers(options: Mapping[str, Any]) -> tuple[ClientServers, list[str]]:
    return ClientServers(**options["servers"] or {}), options["endpoints"] or []


class ActionModule(PasteableAction):
    """Copies the file from the host unless the local copy still works. The result never includes its content."""

    TRANSFERS_FILES = False

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        # Validation would expand `src` on the controller, so the raw arguments are used.
        validated = plain(self.validate_argument_spec(SPEC)[1])
        arguments = plain(self._task.args)
        dest, check_mode = os.path.expanduser(arguments["dest"]), self._task.check_mode
        try:
            if validated["contexts_only"]:
                stopping = validated["stopping"]
                ignored, outcome = (
                    False,
                    update_contexts(dest, *_servers(validated), stopping=stopping, check_mode=check_mode),
                )
            else:
                ignored = ignore_in_git(dest, check_mode=check_mode)
                outcome = self._copy(arguments.get("src", "/etc/kubernetes/admin.conf"), dest, validated, task_vars)
        except OSError as exc:
            step = NextStep(SetVariable("kube_kubeconfig"), " to a path that you can write")
            error = KubeadmError("The kubeconfig cannot be written", where=dest, found=str(exc), next_step=step)
            return result | self._failure(error)
        except KubeadmError as exc:
            return result | self._failure(exc)
        announce(self.messages, outcome)
        return result | outcome | {"changed": outcome["changed"] or ignored, "path": dest}

    def _copy(
        self, src: str, dest: str, options: Mapping[str, Any], task_vars: dict[str, Any] | None
    ) -> dict[str, Any]:
        (servers, endpoints), check_mode = _servers(options), self._task.check_mode
        admin = None
        if is_proven(dest, options["ca_pem"] or "", endpoints):
            outcome = update_contexts(dest, servers, endpoints, check_mode=check_mode)
        else:
            admin = self._read(src, task_vars)
            outcome = {"changed": False}
            if dest != run_kubeconfig.path():
                outcome = store(
                    dest, admin, servers, endpoints, new_endpoint=options["new_endpoint"], check_mode=check_mode
                )
        if not check_mode:
            run_kubeconfig.follow(dest, admin)
        return outcome

    def _read(self, src: str, task_vars: dict[str, Any] | None) -> bytes:
        read = self._execute_module(module_name="ansible.legacy.slurp", module_args={"src": src}, task_vars=task_vars)
        if read.get("failed"):
            raise KubeadmError("The kubeconfig could not be read", where=src, found=str(read.get("msg", "")))
        return base64.b64decode(read["content"])

    def _failure(self, error: KubeadmError) -> dict[str, Any]:
        # The task has no_log, which would hide the reason.
        self.messages.error(str(error))
        return {"failed": True, **error.result()}
