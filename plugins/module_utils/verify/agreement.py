# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check what must be identical on all control planes: CAs, service account keys, encryption keys and versions. Pure."""

from __future__ import annotations

import posixpath
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace

from ..common.next_steps import Manual, NextStep, Playbook
from ..common.report_rows import Row, names
from ..common.version import image_version
from ..host import damaged_files as files
from ..host.damage_advice import copy_step
from ..host.shared_keys import split_by_majority
from .host_health import HostHealth

CHECK = "agreement"
SIGNERS = ("kube-apiserver", "kube-controller-manager")
REJECTS_TOKENS = "the API servers reject each other's service account tokens"
# For each set of files: the effect of a difference, and the components that read them.
SHARED: dict[tuple[str, ...], tuple[str, tuple[str, ...]]] = {
    files.CLUSTER_CA: ("the control plane nodes do not trust the same clients", SIGNERS),
    files.FRONT_PROXY_CA: ("requests to aggregated APIs can be rejected", SIGNERS),
    files.ETCD_CA: ("etcd's members and clients can reject each other", ("etcd", "kube-apiserver")),
    files.SERVICE_ACCOUNTS: (REJECTS_TOKENS, SIGNERS),
    (files.ENCRYPTION_KEYS,): ("an API server cannot read the Secrets that another one writes", ("kube-apiserver",)),
}
# The check `api version` covers the API server.
VERSIONED = ("etcd", "kube-controller-manager", "kube-scheduler")


def marks_of(hosts: Sequence[HostHealth], path: str) -> dict[str, tuple[str, ...]]:
    return {host.name: host.key_marks[path] for host in hosts if path in host.key_marks}


def sound_source(hosts: Sequence[HostHealth], paths: Iterable[str]) -> str:
    """A host whose copies of these shared files are intact and agree with the majority, or ""."""
    majorities = [split_by_majority(marks_of(hosts, path))[0] for path in paths]
    return next((host.name for host in hosts if all(host.name in majority for majority in majorities)), "")


def check_agreement(hosts: Sequence[HostHealth], control_planes: Sequence[str], members: Sequence[str]) -> list[Row]:
    peers = [host for host in hosts if host.name in (*control_planes, *members) and host.key_marks]
    if len(peers) < 2:
        return []
    rows = [row for paths in SHARED for row in _check_files(peers, paths)]
    rows += [row for component in VERSIONED for row in _check_version(peers, component)]
    return rows or [Row(CHECK, names(host.name for host in peers), "ok", "the same CAs, keys and versions")]


def _check_files(hosts: Sequence[HostHealth], paths: tuple[str, ...]) -> Iterator[Row]:
    splits = {path: split_by_majority(marks_of(hosts, path)) for path in paths}
    for host in hosts:
        differing = sorted(path for path, (_majority, others) in splits.items() if host.name in others)
        if not differing:
            continue
        majority, others = splits[differing[0]]
        peers = names(majority or [name for name in others if name != host.name])
        found = f"{' and '.join(differing)} {'differ' if differing[1:] else 'differs'} from {peers}"
        sources = [peer for peer in hosts if all(peer.name in splits[path][0] for path in differing)]
        step = _copy_step(host, differing, sources, SHARED[paths][1])
        row = Row(CHECK, host.name, "fail", f"{found}, so {SHARED[paths][0]}", step)
        if _is_compatible(marks_of(hosts, paths[0])):
            finish = NextStep("If a rotation was interrupted, finish it: ", Playbook("rotate_encryption_key"))
            step = finish if files.ENCRYPTION_KEYS in paths else step
            row = replace(row, status="warn", found=f"{found}, but all hosts accept each other's keys", next_step=step)
        elif differing == [paths[0]] and paths[0].endswith(".crt"):
            # With the same key, this host's CA may be the newer one, which restore_cluster has reissued.
            row = replace(row, status="warn", found=found, next_step=NextStep("Run ", Playbook("certificates")))
        yield row


def _is_compatible(accepted: Mapping[str, Sequence[str]]) -> bool:
    """Whether the hosts accept several keys, as during a rotation, and these include every host's first one."""
    firsts = {marks[0] for marks in accepted.values() if marks}
    return any(marks[1:] for marks in accepted.values()) and all(firsts <= set(marks) for marks in accepted.values())


def loses_encryption_key(host: HostHealth, source: HostHealth) -> bool:
    own, copied = (set(peer.key_marks.get(files.ENCRYPTION_KEYS, ())) for peer in (host, source))
    return not own <= copied


def merge_keys_step(host: str) -> NextStep:
    name = posixpath.basename(files.ENCRYPTION_KEYS)
    return NextStep(
        f"Do not overwrite it, because Secrets may be encrypted with a key that only {host} has. ",
        Manual(f"List all keys, in the same order, in {name} on every control plane node"),
        ", then run ",
        Playbook("rolling_restart", restart_pods="kube-apiserver"),
    )


def _copy_step(
    host: HostHealth, paths: Sequence[str], sources: Sequence[HostHealth], readers: Sequence[str]
) -> NextStep:
    if files.ENCRYPTION_KEYS in paths and (not sources or loses_encryption_key(host, sources[0])):
        return merge_keys_step(host.name)
    if not sources:
        compare = Manual("No majority agrees. Find the right files by comparing them with a backup's PKI archive")
        copy = Playbook("repair_node", nodes="HOST", repair_files=paths, repair_source="SOURCE")
        return NextStep(compare, ", and copy them: ", copy)
    pods = [name for name in readers if name in host.facts.kubernetes.manifests]
    restart = Playbook("rolling_restart", nodes=host.name, restart_pods=pods)
    return NextStep(copy_step(host.name, paths, sources[0].name), NextStep(" Then run ", restart) if pods else "")


def _check_version(hosts: Sequence[HostHealth], component: str) -> Iterator[Row]:
    """Only a warning, because Kubernetes and etcd support the skew of an upgrade."""
    images = {host.name: host.facts.kubernetes.manifests.get(component) for host in hosts}
    versions = {name: str(image_version(image) or image) for name, image in images.items() if image}
    if others := split_by_majority(versions)[1]:
        found = f"{component} has different versions: {names(f'{versions[name]} on {name}' for name in versions)}"
        step = NextStep("Finish an interrupted upgrade, or see which playbook applies the version: ", Playbook("diff"))
        yield Row(CHECK, names(others), "warn", found, step)


def check_token_keys(served: Mapping[str, frozenset[str]]) -> Iterator[Row]:
    """served: the IDs of the public keys that each API server has loaded. Its files may have changed since."""
    majority, others = split_by_majority(served)
    for host in others:
        if strangers := [peer for peer in majority or others if served[peer].isdisjoint(served[host])]:
            found = f"its API server runs with another service account key than {names(strangers)}"
            step = NextStep("Load the key again: ", Playbook("rolling_restart", nodes=host, restart_pods=SIGNERS))
            yield Row("token keys", host, "fail", f"{found}, so {REJECTS_TOKENS}", step)
