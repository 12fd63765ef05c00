# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Generate an external etcd's certificates with kubeadm, at the same paths as for stacked etcd.

A usable CA is never replaced. A certificate is only regenerated if it is damaged or lacks a required name. No restart
is needed, because etcd reads its certificate files on every connection.
"""

from __future__ import annotations

import ipaddress
from dataclasses import dataclass, field, replace
from typing import Any, Protocol

from ..common.next_steps import OR, Manual, NextStep, SetVariable
from ..common.x509 import certificates, names_of, same_ca
from ..errors import InputError, RefusedError
from ..host.damaged_files import ETCD_CA, damage
from .resumed_files import is_whole, plan_keys
from .run import KEY_COMMANDS, CommandIo, KubeadmCommand, KubeadmPlan, KubeadmSecrets, etcd_use, find_document, run_plan

PKI = "/etc/kubernetes/pki"
CA = f"{PKI}/etcd/ca"
# kubeadm's phase, the path of its output files without the extension, and whether etcd serves with them.
CERTIFICATES = (
    ("etcd-server", f"{PKI}/etcd/server", True),
    ("etcd-peer", f"{PKI}/etcd/peer", True),
    ("etcd-healthcheck-client", f"{PKI}/etcd/healthcheck-client", False),
    ("apiserver-etcd-client", f"{PKI}/apiserver-etcd-client", False),
)
ACTIONS = ("etcd_ca", "etcd_certs")
# Names that kubeadm adds to every etcd certificate, besides the host's name and address.
LOCAL_NAMES = ("localhost", "127.0.0.1", "::1")


class EtcdPkiIo(CommandIo, Protocol):
    def group_id(self, name: str) -> int | None: ...

    def access(self, path: str) -> tuple[int, int]: ...

    def set_permission(self, path: str, group: int | None, mode: int) -> None: ...

    def is_key_pair(self, cert: str, key: str) -> bool: ...


@dataclass(frozen=True)
class CaKeyPair:
    """A user-provided etcd CA in PEM format. Empty if kubeadm generates the CA."""

    cert: str = ""
    key: str = field(default="", repr=False)


@dataclass(frozen=True)
class FilePermission:
    path: str
    group: str  # empty for the root group
    mode: int
    is_new: bool = False  # the file is created in the same run, so this is not reported as a separate step

    @property
    def purpose(self) -> str:
        return f"set {self.path} to {self.mode:04o} root:{self.group or 'root'}"


@dataclass(frozen=True)
class EtcdCertificatePlan:
    kubeadm: KubeadmPlan
    ca_files: tuple[str, ...] = ()
    permissions: tuple[FilePermission, ...] = ()

    def steps(self) -> list[str]:
        written = [f"write the provided {path}" for path in self.ca_files]
        return (
            written
            + self.kubeadm.steps()
            + [permission.purpose for permission in self.permissions if not permission.is_new]
        )


def certificate_names(documents: list[dict[str, Any]]) -> set[str]:
    """Names and addresses that etcd's server and peer certificates need."""
    init, cluster = (
        find_document(documents, "InitConfiguration") or {},
        find_document(documents, "ClusterConfiguration") or {},
    )
    local = (cluster.get("etcd") or {}).get("local") or {}
    own = (init["nodeRegistration"]["name"], init["localAPIEndpoint"]["advertiseAddress"])
    return {_normalized(name) for name in (*LOCAL_NAMES, *own, *local.get("serverCertSANs", []))}


def _normalized(name: str) -> str:
    try:
        return str(ipaddress.ip_address(name))
    except ValueError:
        return name


def plan_etcd_certificates(
    io: EtcdPkiIo, action: str, documents: list[dict[str, Any]], ca: CaKeyPair, group: str = ""
) -> EtcdCertificatePlan:
    """Plan the remaining steps. Members of `group` may read etcd's serving keys."""
    discard = _unused_damaged_ca(io)
    ca_files = _missing_ca_files(io, ca, discard) if ca.cert or ca.key else ()
    needs_ca = not ca_files and (bool(discard) or not _has_ca(io))
    if action == "etcd_ca":
        plan = KubeadmPlan(action, (KEY_COMMANDS[ETCD_CA],) if needs_ca else (), discard=discard)
        return EtcdCertificatePlan(
            plan,
            ca_files,
            _changed_permissions(io, [(f"{CA}.crt", "", 0o644)], {f"{CA}.crt"} if needs_ca else {*ca_files}),
        )
    if needs_ca:
        raise RefusedError(
            "The etcd CA is not on this host",
            where=f"{CA}.crt, {CA}.key",
            next_step=NextStep(Manual("Run the etcd role's `ca` entry point on etcd_ca_host first")),
        )
    steps = _certificate_steps(io, certificate_names(documents), discard)
    path_of = {phase: path for phase, path, _serves in CERTIFICATES}
    served = [path for _phase, path, serves in CERTIFICATES if serves]
    public = [(f"{path}.crt", "", 0o644) for path in (CA, *served)]
    keys = [(f"{path}.key", group, 0o640) for path in served] if group else []
    new_files = {*ca_files, *(f"{path_of[command.arguments[-1]]}.{end}" for command in steps for end in ("crt", "key"))}
    plan = KubeadmPlan(action, steps, discard=discard)
    return EtcdCertificatePlan(plan, ca_files, _changed_permissions(io, public + keys, new_files))


def _unused_damaged_ca(io: EtcdPkiIo) -> tuple[str, ...]:
    """The files of a damaged CA, and all that it has signed. Refuses if etcd has data."""
    if not any(damage(path, io.read_text(path)) for path in ETCD_CA):
        return ()
    return plan_keys(io.read_text, [ETCD_CA], resumes=True, use=etcd_use(io)).discard


def _has_ca(io: EtcdPkiIo) -> bool:
    cert, key = io.exists(f"{CA}.crt"), io.exists(f"{CA}.key")
    if cert != key:
        raise RefusedError(
            f"Only {'the certificate' if cert else 'the key'} of the etcd CA is on this host",
            where=f"{CA}.crt, {CA}.key",
            found=f"{CA}.{'key' if cert else 'crt'} is missing",
            next_step=NextStep(
                "Copy the missing file to this host",
                OR,
                ", or ",
                SetVariable("etcd_ca_cert").saying("set both etcd_ca_cert"),
                " and ",
                SetVariable("etcd_ca_key").saying("etcd_ca_key"),
            ),
        )
    return cert


def _missing_ca_files(io: EtcdPkiIo, ca: CaKeyPair, discard: tuple[str, ...]) -> tuple[str, ...]:
    """The files to write. A different existing CA is refused, because every certificate would have to change."""
    if not certificates(ca.cert) or not io.is_key_pair(ca.cert, ca.key):
        raise InputError(
            "The provided etcd CA cannot be used",
            where="etcd_ca_cert, etcd_ca_key",
            found="not a matching PEM certificate and unencrypted PEM key",
            next_step="Set both variables to the certificate and key of the same CA, or leave both empty",
        )
    if not discard and io.exists(f"{CA}.crt") and not same_ca(io.read(f"{CA}.crt"), ca.cert):
        raise RefusedError(
            "This host already has a different etcd CA; nothing was changed",
            where=f"{CA}.crt",
            found="it differs from etcd_ca_cert",
            next_step=NextStep(
                SetVariable("etcd_ca_cert"), " and etcd_ca_key to the values that the cluster was created with"
            ),
        )
    return tuple(path for path in (f"{CA}.key", f"{CA}.crt") if discard or not io.exists(path))


def _certificate_steps(io: EtcdPkiIo, names: set[str], discard: tuple[str, ...]) -> tuple[KubeadmCommand, ...]:
    steps = []
    for phase, path, serves in CERTIFICATES:
        pair = (f"{path}.crt", f"{path}.key")
        whole = not discard and is_whole(io.read_text, pair)
        missing = sorted(names - names_of(io.read(pair[0]))) if whole and serves else []
        if whole and not missing:
            continue
        reason = f", because it does not cover {', '.join(missing)}" if missing else ""
        steps.append(
            KubeadmCommand(("init", "phase", "certs", phase), f"generate the {phase} certificate{reason}", pair)
        )
    return tuple(steps)


def _changed_permissions(
    io: EtcdPkiIo, desired: list[tuple[str, str, int]], new_files: set[str]
) -> tuple[FilePermission, ...]:
    """Permissions that differ from the expected ones, and those of new files."""
    found = []
    for path, group, mode in desired:
        current = io.access(path) if io.exists(path) and path not in new_files else None
        if path in new_files or (current and current != ((io.group_id(group) if group else 0), mode)):
            found.append(FilePermission(path, group, mode, path in new_files))
    return tuple(found)


def apply_etcd_plan(
    io: EtcdPkiIo, plan: EtcdCertificatePlan, documents: list[dict[str, Any]], ca: CaKeyPair, timeout: float
) -> list[str]:
    """Apply the plan and return the last lines of kubeadm's output."""
    for path in plan.kubeadm.discard:
        io.remove(path)
    for path in plan.ca_files:
        io.write(path, (ca.key if path.endswith(".key") else ca.cert).strip() + "\n", 0o600)
    output = run_plan(io, replace(plan.kubeadm, discard=()), documents, KubeadmSecrets(), timeout)
    for permission in plan.permissions:
        group_id = io.group_id(permission.group) if permission.group else 0
        if group_id is None:
            raise InputError(
                f"The group {permission.group} does not exist on this host",
                where=permission.path,
                next_step="Run the etcd role's `main` entry point first, which creates the group",
            )
        io.set_permission(permission.path, group_id, permission.mode)
    if plan.permissions:
        io.sync()
    return output
