# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan how a running cluster starts to encrypt its Secrets. Pure.

Every API server first learns to decrypt while it still writes plaintext. Only when all of them can, and kubeadm's
stored configuration has the settings for later joins, do they start to encrypt. The plan depends only on the
files and the running processes, so an interrupted run can resume.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import PurePosixPath

from ..common.next_steps import OR, Manual, NextStep, Playbook
from ..errors import InputError, RefusedError
from ..kubeadm.config import ENCRYPTION_CONFIG
from .config import TAKE_OVER, EncryptionKey
from .kubeadm_edits import FLAG
from .stored import UNENCRYPTED

# The states of an API server. A decrypting one reads both forms, and writes plaintext.
PLAINTEXT, DECRYPTING, ENCRYPTING = "plaintext", "decrypting", "encrypting"
# It is not running, or its process does not have the configuration that is in its files.
UNSETTLED = "unsettled"
DESCRIPTIONS = {
    PLAINTEXT: "writes plaintext, and cannot decrypt",
    DECRYPTING: "writes plaintext, and can decrypt",
    ENCRYPTING: "encrypts",
    UNSETTLED: "is not running with its current configuration",
}


@dataclass(frozen=True)
class ServerEncryption:
    """The state of the API server on one host."""

    name: str
    mode: str
    keys: tuple[EncryptionKey, ...] = ()  # in its file; empty if it has none
    other_settings: str = ""


@dataclass(frozen=True)
class EnablePlan:
    """The remaining restarts. The stored Secrets are always rewritten and checked afterwards."""

    decrypt: tuple[str, ...]  # hosts in order; likewise `encrypt`
    encrypt: tuple[str, ...]
    donor: str  # the host that has the key, or creates it
    makes: bool

    def steps(self) -> list[str]:
        lines = [f"create the key on {self.donor}"] if self.makes else []
        if self.decrypt:
            lines.append(f"let every API server decrypt: {', '.join(self.decrypt)}, one at a time")
        lines.append("make sure that kubeadm-config has the settings, for control plane nodes that join later")
        if self.encrypt:
            lines.append(f"encrypt new writes: {', '.join(self.encrypt)}, one at a time")
        return [*lines, "rewrite every Secret that is not encrypted, and check the result in etcd"]


def plan_enabling(servers: Sequence[ServerEncryption]) -> EnablePlan:
    """Plan the remaining steps. Raises RefusedError if the control planes have different keys."""
    _require_same_keys(servers)
    # An API server that is down comes first, because the safety check would refuse to stop another one.
    order = sorted(servers, key=lambda server: (server.mode != UNSETTLED, server.name))
    holders = [server.name for server in order if server.keys]
    return EnablePlan(
        decrypt=tuple(server.name for server in order if server.mode in (PLAINTEXT, UNSETTLED)),
        encrypt=tuple(server.name for server in order if server.mode != ENCRYPTING),
        donor=(holders or [order[0].name])[0],
        makes=not holders,
    )


def _require_same_keys(servers: Sequence[ServerEncryption]) -> None:
    holders = [server for server in servers if server.keys]
    if len({(frozenset(server.keys), server.other_settings) for server in holders}) > 1:
        raise RefusedError(
            "The control plane nodes have different encryption configurations",
            where=ENCRYPTION_CONFIG,
            found="; ".join(
                f"{server.name}: {' '.join(f'{key.name} ({key.mark[:6]})' for key in server.keys)}"
                for server in holders
            ),
            next_step=NextStep(
                "Finish an interrupted rotation with ",
                Playbook("rotate_encryption_key"),
                OR,
                ". Otherwise compare the files, and move away those that no API server uses",
            ),
        )


def require_modes(servers: Sequence[ServerEncryption], allowed: Sequence[str], step: str) -> None:
    """Refuse the step unless every API server is in one of these modes, with the same keys."""
    _require_same_keys(servers)
    others = [server for server in servers if server.mode not in allowed]
    if others:
        raise RefusedError(
            f"It is not safe to {step} yet",
            where=", ".join(server.name for server in others),
            found="; ".join(f"the API server on {server.name} {DESCRIPTIONS[server.mode]}" for server in others),
            next_step=NextStep("Run it again to continue: ", Playbook("enable_encryption")),
        )


def require_no_plaintext(stored: Mapping[str, int], examples: Mapping[str, Sequence[str]]) -> None:
    """stored, examples: the values in etcd by provider and key."""
    if stored.get(UNENCRYPTED):
        raise RefusedError(
            "etcd still contains unencrypted Secrets",
            where="etcd",
            found=f"{stored[UNENCRYPTED]}, for example {', '.join(examples.get(UNENCRYPTED, ()))}",
            next_step=NextStep(
                "New writes are encrypted. Run it again to rewrite the rest: ", Playbook("enable_encryption")
            ),
        )


def require_inventory(*, enabled: bool, flags: Sequence[str], archived: Sequence[str]) -> None:
    """Later runs and backups must keep what this one sets up. archived: the paths in the backups' PKI archive."""
    if FLAG in (flag.lstrip("-") for flag in flags):
        raise InputError(
            "The inventory has a custom encryption configuration",
            where="kube_control_plane_api_server_args",
            found=FLAG,
            next_step=TAKE_OVER,
        )
    if not enabled:
        raise InputError(
            "The inventory does not enable encryption at rest",
            where="kube_control_plane_encryption_at_rest",
            found="false",
            next_step="Set it to true in the inventory, not with -e: later runs must have it too",
        )
    config = PurePosixPath(ENCRYPTION_CONFIG)
    if archived and not any(PurePosixPath(path) in (config, *config.parents) for path in archived):
        raise InputError(
            "Backups would not contain the encryption key, so their Secrets could not be restored",
            where="etcd_backup_pki_paths",
            found=", ".join(archived),
            next_step=NextStep(
                Manual(f"Add {config.parent}"),
                ", and apply it while kube_control_plane_encryption_at_rest is still false: ",
                Playbook("site"),
            ),
        )
