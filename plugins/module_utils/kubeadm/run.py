# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run kubeadm on a node: determine what is already done, plan the remaining commands, and run them.

A marker file records an unfinished operation. It is written before kubeadm starts and removed after kubeadm succeeds,
so the next run can detect an interruption. It is removed only once all files are on disk.
"""

from __future__ import annotations

import copy
import json
import time
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from typing import Any, Protocol

from ..common import paths
from ..common.next_steps import OR, OWN_NAME, THEN_RERUN, NextStep, Playbook
from ..common.paths import ETCD_MEMBER as MEMBER_DIR
from ..common.paths import ETCD_RESTORED as RESTORE_RECORD
from ..common.secret_flags import SECRET_TEXT
from ..errors import CommandError, RefusedError
from ..host import damaged_files as files
from ..host.damage_advice import rejoins
from ..host.kubernetes import is_kept
from . import api_server
from .advice import repair_step
from .patches import for_kubeadm
from .resumed_files import damaged_own_files, plan_keys

MARKER = paths.MARKER
KUBERNETES_DIR = "/etc/kubernetes"
MANIFESTS = ("kube-apiserver.yaml", "kube-controller-manager.yaml", "kube-scheduler.yaml")
# kubeadm leaves these world-readable; the CIS benchmark (4.1.9) requires 0600.
PRIVATE_FILES = (files.KUBELET_CONFIG, files.INSTANCE_CONFIG)
UPGRADED_FILES = (*PRIVATE_FILES, files.KUBELET_FLAGS, paths.KUBELET_CONF)
ETCD_DATA, ETCD_DATA_CHECK = "/var/lib/etcd", "DirAvailable--var-lib-etcd"
# Files and ports that our own interrupted run may have left. kubeadm's preflight still reports everything else.
RESUME_IGNORED_CHECKS = (
    "DirAvailable--etc-kubernetes-manifests",
    ETCD_DATA_CHECK,
    "FileAvailable--etc-kubernetes-bootstrap-kubelet.conf",
    "FileAvailable--etc-kubernetes-kubelet.conf",
    "FileAvailable--etc-kubernetes-manifests-etcd.yaml",
    "FileAvailable--etc-kubernetes-manifests-kube-apiserver.yaml",
    "FileAvailable--etc-kubernetes-manifests-kube-controller-manager.yaml",
    "FileAvailable--etc-kubernetes-manifests-kube-scheduler.yaml",
    "FileAvailable--etc-kubernetes-pki-ca.crt",
    "Port-10250",
    "Port-10257",
    "Port-10259",
    "Port-2379",
    "Port-2380",
)
# Actions that write the marker.
MARKED_ACTIONS = ("init", "join")
INIT_TOKEN = {
    "description": "quorum.kubeadm",
    "ttl": "15m0s",
    "usages": ["signing", "authentication"],
    "groups": ["system:bootstrappers:kubeadm:default-node-token"],
}
MAX_LINE_LENGTH = 300


class KubeadmIo(Protocol):
    """The node operations that this file needs."""

    def exists(self, path: str) -> bool: ...

    def names(self, path: str) -> list[str]: ...

    def read(self, path: str) -> str: ...

    def read_text(self, path: str) -> str | None: ...

    def write(self, path: str, text: str, mode: int) -> None: ...

    def remove(self, path: str) -> None: ...

    def chmod(self, path: str, mode: int) -> bool: ...

    def journal(self, unit: str, lines: int) -> str: ...

    def api_arguments(self) -> str: ...

    def api_ready(self, url: str) -> bool: ...


class CommandIo(KubeadmIo, Protocol):
    def execute(self, command: KubeadmCommand, documents: list[dict[str, Any]], timeout: float) -> tuple[int, str]:
        """Returns the exit status and the output, once the files that the command has changed are on disk."""

    def sync(self) -> None:
        """Wait until all files of kubeadm and the kubelet are on disk."""


@dataclass(frozen=True)
class KubeadmSecrets:
    """Stays in memory on the node: never in arguments, results, logs or our files."""

    token: str = field(default="", repr=False)
    certificate_key: str = field(default="", repr=False)


@dataclass(frozen=True)
class KubeadmCommand:
    arguments: tuple[str, ...]  # after `kubeadm`
    purpose: str  # completes "kubeadm could not ..."
    issues: tuple[str, ...] = ()  # a certificate and its key, which appear or are replaced together
    overwrites: tuple[str, ...] = ()  # files that a running node depends on, and that kubeadm would write in place


@dataclass(frozen=True)
class KubeadmPlan:
    """The commands that are left to run."""

    action: str
    commands: tuple[KubeadmCommand, ...]
    resumes: bool = False  # an earlier run was interrupted on this node
    ignored_checks: tuple[str, ...] = ()  # kubeadm preflight checks to ignore
    discard: tuple[str, ...] = ()  # files to delete first, because they are damaged or depend on a damaged one

    def steps(self) -> list[str]:
        deletion = [f"delete the unusable files {', '.join(self.discard)}"] if self.discard else []
        return deletion + [command.purpose for command in self.commands]


KEY_COMMANDS = {
    pair: KubeadmCommand(("init", "phase", "certs", phase), f"generate the {name}", pair)
    for pair, phase, name in (
        (files.CLUSTER_CA, "ca", "cluster CA"),
        (files.FRONT_PROXY_CA, "front-proxy-ca", "front-proxy CA"),
        (files.ETCD_CA, "etcd-ca", "etcd CA"),
        (files.SERVICE_ACCOUNTS, "sa", "service account key"),
    )
}
COMMANDS = {
    "ca": KEY_COMMANDS[files.CLUSTER_CA],
    "init": KubeadmCommand(("init",), "start the first control plane"),
    "join": KubeadmCommand(("join",), "join the cluster"),
    "upload_certs": KubeadmCommand(
        ("init", "phase", "upload-certs", "--upload-certs"),
        "upload the encrypted CAs for joining control planes",
    ),
    "upload_config": KubeadmCommand(("init", "phase", "upload-config", "kubeadm"), "store the cluster's configuration"),
    "upload_all": KubeadmCommand(
        ("init", "phase", "upload-config", "all"), "store the configuration of the cluster and kubelets"
    ),
    "upgrade_apply": KubeadmCommand(
        ("upgrade", "apply", "--yes"), "upgrade the objects in the cluster", overwrites=UPGRADED_FILES
    ),
    "upgrade_node": KubeadmCommand(("upgrade", "node"), "upgrade the files on the node", overwrites=UPGRADED_FILES),
    "upgrade_addons": KubeadmCommand(("upgrade", "node", "phase", "addon", "all"), "upgrade CoreDNS and kube-proxy"),
    "api_server": KubeadmCommand(
        ("init", "phase", "control-plane", "apiserver"),
        "configure the API server with the current etcd members",
        overwrites=(api_server.MANIFEST,),
    ),
}


def redact(text: str) -> str:
    """Remove everything that looks like a bootstrap token or a certificate key."""
    return SECRET_TEXT.sub("(secret)", text)


def find_document(documents: list[dict[str, Any]], kind: str) -> dict[str, Any] | None:
    return next((document for document in documents if document.get("kind") == kind), None)


def is_control_plane(documents: list[dict[str, Any]]) -> bool:
    """True for an init, and for a join with a `controlPlane` part."""
    join = find_document(documents, "JoinConfiguration")
    return join is None or "controlPlane" in join


def read_marker(io: KubeadmIo) -> dict[str, Any] | None:
    """The marker of an unfinished operation, or None if there is none."""
    if not io.exists(MARKER):
        return None
    try:
        marker = json.loads(io.read(MARKER))
    except ValueError:
        return {"action": "unknown"}
    return marker if isinstance(marker, dict) else {"action": "unknown"}


def _has_joined(io: KubeadmIo, control_plane: bool) -> bool:
    required = [f"{KUBERNETES_DIR}/kubelet.conf"]
    if control_plane:
        required += [f"{KUBERNETES_DIR}/manifests/{name}" for name in MANIFESTS]
    return all(io.exists(path) for path in required)


def plan_kubeadm(io: KubeadmIo, action: str, documents: list[dict[str, Any]]) -> KubeadmPlan:
    """Plan an action. The plan has no commands if the action is already done."""
    marker = read_marker(io)
    if marker and action in MARKED_ACTIONS and marker.get("action") not in (action, "unknown"):
        raise RefusedError(
            f"An earlier {marker.get('action')} on this host was interrupted",
            where=MARKER,
            found=json.dumps(marker, sort_keys=True),
            next_step=NextStep(
                "Run the playbook of that operation again to finish it",
                OR,
                ". If the host is not needed, reset it: ",
                Playbook("reset", nodes=OWN_NAME, confirm="KUBE_CLUSTER_NAME"),
            ),
        )
    if action in MARKED_ACTIONS:
        return _plan_start(io, action, documents, is_marked=bool(marker))
    if action == "ca":
        return _plan_keys(io, action, documents, resumes=bool(marker))
    if action == "api_server" and api_server.uses_configured_etcd(io, documents):
        return KubeadmPlan(action, ())
    # An upgrade creates this file on a node that is older than it, so it may have had no copy.
    path = files.INSTANCE_CONFIG
    is_damaged = path in COMMANDS[action].overwrites and files.damage(path, io.read_text(path))
    return KubeadmPlan(action, (COMMANDS[action],), resumes=bool(marker), discard=(path,) if is_damaged else ())


def _plan_start(io: KubeadmIo, action: str, documents: list[dict[str, Any]], *, is_marked: bool) -> KubeadmPlan:
    """Plan an init or a join. A worker with damaged files joins again."""
    control_plane = is_control_plane(documents)
    resumes = is_marked or (not control_plane and rejoins(files.read_damaged(io.read_text)))
    if not resumes and _has_joined(io, control_plane):
        return KubeadmPlan(action, ())
    plan = _plan_keys(io, action, documents, resumes=resumes) if action == "init" else KubeadmPlan(action, (), resumes)
    damaged = damaged_own_files(io.read_text, joins=action == "join") if resumes else ()
    return replace(
        plan,
        commands=(*plan.commands, COMMANDS[action]),
        ignored_checks=_ignored_checks(io, documents, resumes=resumes),
        discard=(*(path for path in damaged if path not in plan.discard), *plan.discard),
    )


def _plan_keys(io: KubeadmIo, action: str, documents: list[dict[str, Any]], *, resumes: bool) -> KubeadmPlan:
    """The shared keys are generated ahead of the init, so that they are on disk before anything can use them."""
    is_external = bool(api_server.configured_etcd(documents))
    pairs = [pair for pair in KEY_COMMANDS if not (is_external and pair == files.ETCD_CA)]
    # An init writes these before its API server starts. With stacked etcd, the data tells whether it got that far.
    written = next(filter(io.exists, (*files.MANIFESTS, *files.KUBECONFIGS)), "") if is_external or not resumes else ""
    use = etcd_use(io) or (f"{written} exists" if written else "")
    keys = plan_keys(io.read_text, [files.CLUSTER_CA] if action == "ca" else pairs, resumes=resumes, use=use)
    return KubeadmPlan(action, tuple(KEY_COMMANDS[pair] for pair in keys.generate), resumes, discard=keys.discard)


def etcd_use(io: KubeadmIo) -> str:
    """The `use` of plan_keys if etcd has run on this host."""
    return "" if all(map(is_kept, io.names(ETCD_DATA))) else f"etcd has data in {ETCD_DATA}"


def _ignored_checks(io: KubeadmIo, documents: list[dict[str, Any]], *, resumes: bool) -> tuple[str, ...]:
    if resumes:
        return (*RESUME_IGNORED_CHECKS, f"Port-{_bind_port(documents)}")
    # kubeadm requires an empty directory. But archived data of removed members is harmless, and data restored for this
    # new cluster is exactly what etcd should start with.
    restored = io.exists(f"{ETCD_DATA}/{MEMBER_DIR}/{RESTORE_RECORD}")
    names = [name for name in io.names(ETCD_DATA) if not (restored and name == MEMBER_DIR)]
    return (ETCD_DATA_CHECK,) if (names or restored) and all(map(is_kept, names)) else ()


def add_secrets(
    documents: list[dict[str, Any]], secrets: KubeadmSecrets, ignored_checks: tuple[str, ...] = ()
) -> list[dict[str, Any]]:
    """A copy of the documents, with the token and the certificate key filled in."""
    result = copy.deepcopy(documents)
    for document in result:
        if document["kind"] == "InitConfiguration":
            _init_secrets(document, secrets)
        if document["kind"] == "JoinConfiguration":
            _join_secrets(document, secrets)
        if ignored_checks and "nodeRegistration" in document:
            registration = document["nodeRegistration"]
            registration["ignorePreflightErrors"] = sorted(
                {*registration.get("ignorePreflightErrors", []), *ignored_checks}
            )
    return result


def _bind_port(documents: list[dict[str, Any]]) -> int:
    """The API server's port, which is already in use when an interrupted run is resumed."""
    for document in documents:
        endpoint = (
            document.get("localAPIEndpoint") or (document.get("controlPlane") or {}).get("localAPIEndpoint") or {}
        )
        if "bindPort" in endpoint:
            return int(endpoint["bindPort"])
    return 6443


def _init_secrets(document: dict[str, Any], secrets: KubeadmSecrets) -> None:
    if secrets.token:
        # Otherwise kubeadm generates a token that is valid for a whole day.
        document["bootstrapTokens"] = [{**INIT_TOKEN, "token": secrets.token}]
    if secrets.certificate_key:
        document["certificateKey"] = secrets.certificate_key


def _join_secrets(document: dict[str, Any], secrets: KubeadmSecrets) -> None:
    document["discovery"]["bootstrapToken"]["token"] = secrets.token
    document["discovery"]["tlsBootstrapToken"] = secrets.token
    if "controlPlane" in document:
        document["controlPlane"]["certificateKey"] = secrets.certificate_key


def format_documents(documents: list[dict[str, Any]]) -> str:
    """Serialize the documents as JSON, which is valid YAML and needs no extra library on the node."""
    return "\n---\n".join(json.dumps(for_kubeadm(document), sort_keys=True) for document in documents) + "\n"


def marker_text(action: str, now: float) -> str:
    return json.dumps({"action": action, "started": int(now)}) + "\n"


def write_marker(io: KubeadmIo, action: str, now: float) -> None:
    io.write(MARKER, marker_text(action, now), 0o600)


def remove_marker(io: KubeadmIo) -> None:
    io.remove(MARKER)


def run_plan(
    io: CommandIo,
    plan: KubeadmPlan,
    documents: list[dict[str, Any]],
    secrets: KubeadmSecrets,
    timeout: float,
    *,
    before_command: Callable[[], None] = lambda: None,
) -> list[str]:
    """Run the plan and return the redacted tail of kubeadm's output. Raises CommandError with recent logs."""
    output: list[str] = []
    is_marked = bool(plan.commands) and plan.action in MARKED_ACTIONS
    if is_marked:
        write_marker(io, plan.action, time.time())
    for path in plan.discard:
        io.remove(path)
    for command in plan.commands:
        before_command()
        code, printed = io.execute(command, add_secrets(documents, secrets, plan.ignored_checks), timeout)
        lines = redact(printed).strip().splitlines()
        if code != 0:
            raise CommandError(
                f"kubeadm could not {command.purpose} (exit {code})",
                where="kubeadm " + " ".join(command.arguments),
                found=_tail(lines) + _kubelet_log(io, plan.action),
                next_step=NextStep(repair_step(printed), ", ", THEN_RERUN, ": it continues here"),
            )
        output += lines[-5:]
    for path in filter(io.exists, PRIVATE_FILES if plan.commands else ()):
        io.chmod(path, 0o600)
    if is_marked:
        io.sync()
        remove_marker(io)
    return output


def _tail(lines: list[str]) -> str:
    return "\n".join(line[:MAX_LINE_LENGTH] for line in lines[-20:])


def _kubelet_log(io: KubeadmIo, action: str) -> str:
    """The kubelet's recent log, for actions that wait for the kubelet."""
    if action not in MARKED_ACTIONS:
        return ""
    return "\n--- kubelet\n" + _tail(redact(io.journal("kubelet", 20)).splitlines())
