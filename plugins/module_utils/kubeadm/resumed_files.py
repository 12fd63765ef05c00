# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which files to delete so that kubeadm writes them again. It keeps whatever exists, or fails on it.

A key that the cluster shares is generated only on a host where nothing can have used an earlier one.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from ..common.next_steps import OR, OWN_NAME, THEN_RERUN, Manual, NextStep, Playbook, Shell
from ..common.paths import KUBELET_CONF, PKI
from ..errors import RefusedError
from ..host import damaged_files as files
from ..host.damage_advice import describe, restore_keys
from ..host.damaged_files import MISSING, SIGNED_BY, Pair, Read
from ..host.node_name import KUBELET_CERTIFICATE


@dataclass(frozen=True)
class SharedKeyPlan:
    # The pairs that do not exist once `discard` is gone.
    generate: tuple[Pair, ...] = ()
    # In the order of deletion. A CA's key goes last, because its certificate alone would pass for an external CA.
    discard: tuple[str, ...] = ()


def plan_keys(read: Read, pairs: Sequence[Pair], *, resumes: bool, use: str) -> SharedKeyPlan:
    """resumes: an init was interrupted here. use: why a cluster may have started from these keys, or ""."""
    generate, discard = [], []
    for pair in pairs:
        lost = _lost_files(read, pair)
        if not lost:
            continue
        is_absent = all(read(path) is None for path in pair)
        if use and (resumes or not is_absent):
            raise _in_use(lost, use)
        if len(lost) < len(pair) and not resumes:
            raise _half_usable(pair, lost)
        generate.append(pair)
        if resumes or not is_absent:
            discard += [*_signed_by(pair), *pair]
    return SharedKeyPlan(tuple(generate), tuple(path for path in discard if read(path) is not None))


def _lost_files(read: Read, pair: Pair) -> dict[str, str]:
    """A CA's certificate is valid without its key, which kubeadm calls an external CA."""
    found = {path: MISSING if (text := read(path)) is None else files.damage(path, text) for path in pair}
    is_external = pair != files.SERVICE_ACCOUNTS and list(found.values()) == ["", MISSING]
    return {} if is_external else {path: damage for path, damage in found.items() if damage}


def _signed_by(pair: Pair) -> list[str]:
    clients = [*files.KUBECONFIGS, KUBELET_CERTIFICATE] if pair == files.CLUSTER_CA else []
    return [*(path for leaf in SIGNED_BY[pair] for path in leaf), *clients]


def _in_use(lost: Mapping[str, str], use: str) -> RefusedError:
    return RefusedError(
        "A key of the cluster is damaged, and is not replaced because it may be in use. Nothing was changed",
        where=PKI,
        found=f"{describe(lost)}, and {use}",
        next_step=lost_keys_step(OWN_NAME, list(lost)),
    )


def lost_keys_step(host: str, paths: Sequence[str]) -> NextStep:
    """For a host whose init has not finished."""
    return NextStep(
        NextStep(restore_keys(host, paths), ", ", THEN_RERUN),
        OR,
        ". If the cluster has never been used, start over: ",
        Playbook("reset", nodes="NAME,NAME", confirm="KUBE_CLUSTER_NAME"),
    )


def _half_usable(pair: Pair, lost: Mapping[str, str]) -> RefusedError:
    """The operator may have put this CA here, and would not notice a new one."""
    return RefusedError(
        "Only one file of a key pair can be used. Nothing was changed",
        where=", ".join(pair),
        found=describe(lost),
        next_step=NextStep(
            NextStep(
                Manual("If you have supplied the pair, copy it again"),
                OR,
                ". To get a new one, run ",
                Shell(" && ".join(f"mv {path} {path}.old" for path in pair if lost.get(path) != MISSING)),
            ),
            ", ",
            THEN_RERUN,
            ". To undo that, remove the suffix .old",
        ),
    )


def damaged_own_files(read: Read, *, joins: bool) -> tuple[str, ...]:
    """The files to delete before an init or a join is resumed. A join also gets the shared keys from the cluster."""
    damaged = files.read_damaged(read)
    kept = (files.ENCRYPTION_KEYS, *files.CERTIFICATES, *(() if joins else files.SHARED_KEYS))
    # kubeadm keeps a kubeconfig whose certificate file is gone.
    discard = [KUBELET_CONF] if KUBELET_CERTIFICATE in damaged else []
    discard += [path for path in damaged if path not in kept] + files.disposable(damaged)
    for (_ca, key), leaves in SIGNED_BY.items():
        # Without the CA's key, the operator or an etcd machine has supplied the certificates.
        if joins or read(key) is not None:
            discard += [path for leaf in leaves if not is_whole(read, leaf) for path in leaf]
    return tuple(path for path in dict.fromkeys(discard) if read(path) is not None)


def is_whole(read: Read, pair: Pair) -> bool:
    return all((text := read(path)) is not None and not files.damage(path, text) for path in pair)
