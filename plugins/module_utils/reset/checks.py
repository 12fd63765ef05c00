# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check before a reset that this is the right host, that this collection set it up, and that no cluster needs it.

A reset never deletes a Node or removes an etcd member.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from ..common.next_steps import OR, OWN_NAME, NextStep, Playbook, Shell
from ..errors import ApiError, InputError, RefusedError, UnreachableError
from ..etcd.health import Sample
from ..etcd.quorum import Member
from ..host.etcd_manifest import joined_with
from ..host.host import Host
from ..host.manifest_flags import flag
from ..host.software_origin import foreign_reason
from . import owned
from .facts import ResetFacts

MANIFEST = f"{owned.MANIFESTS}/etcd.yaml"
LOCAL = "https://127.0.0.1:2379"
ADVERTISED = re.compile(r"^ETCD_INITIAL_ADVERTISE_PEER_URLS=\"?([^\"\s]+)", re.MULTILINE)

# Reads the cluster's state from these endpoints.
Observe = Callable[[Sequence[str]], Sample]
# Whether the cluster has a node of this name.
HasNode = Callable[[str], bool]
REMOVE = NextStep(
    "Remove it from the cluster first: ",
    Playbook("remove_node", nodes=OWN_NAME),
    OR,
    ". To reset a whole cluster, name all of its hosts (force)",
)


def check_name(name: str, confirm: str) -> None:
    if confirm != name:
        raise RefusedError(
            "The confirmation is not the name of this host; nothing was changed",
            where=name,
            found=f"confirm is {confirm[:80]!r}",
            next_step=f"If this is the host to reset, set confirm to {name!r}",
        )


def check_owner(name: str, facts: ResetFacts) -> None:
    """Refuse a host that has another name in its cluster, or that other software has set up."""
    others = [known for known in facts.identity.names if known != name]
    if others:
        raise RefusedError(
            "This is not the host that was named; nothing was changed",
            where=name,
            found=f"Kubernetes or etcd knows it as {', '.join(others)}",
            next_step="Check this host's address in the inventory",
        )
    foreign = _foreign(facts)
    if foreign:
        raise RefusedError(
            "Kubernetes on this host was not set up by quorum.kubeadm; nothing was changed",
            where=name,
            found=foreign,
            next_step=NextStep("Reset it with the tool that set it up, for example `", Shell("kubeadm reset"), "`"),
        )


def _foreign(facts: ResetFacts) -> str:
    kubelet = facts.runtime.units.get(owned.KUBELET)
    return foreign_reason(
        facts.identity.marked_files,
        kubelet_runs=kubelet is not None and kubelet.is_running,
        has_cluster_files=owned.PKI in facts.disk.trees or bool(facts.disk.configs),
    )


def check_node(name: str, facts: ResetFacts, has_node: HasNode) -> None:
    """Refuse a node that is still in its cluster."""
    if owned.KUBELET_CONF not in facts.disk.configs:
        return
    try:
        found = f"the cluster has a node {name}" if has_node(name) else ""
    except (UnreachableError, InputError):
        # No API server responds, or the certificate is gone: an interrupted reset removes it early.
        return
    except ApiError as exc:
        found = f"the API does not tell whether it has a node {name}: HTTP status {exc.status or 'unknown'}, "
        found += exc.found[:200]
    if found:
        raise RefusedError(
            "This host is still a node of a running cluster; nothing was changed",
            where=name,
            found=found,
            next_step=REMOVE,
        )


@dataclass(frozen=True)
class EtcdUrls:
    # The peer URLs of this host's member.
    peer_urls: tuple[str, ...]
    # The client URLs at which to query the cluster.
    endpoints: tuple[str, ...]


def read_etcd_urls(host: Host, endpoints: Sequence[str]) -> EtcdUrls:
    """Read the URLs from the member's startup options."""
    manifest, environment = (host.read_text(path) or "" for path in (MANIFEST, "/etc/etcd/etcd.env"))
    url_lists = [flag(manifest, "initial-advertise-peer-urls"), *ADVERTISED.findall(environment)]
    advertised = [url for urls in url_lists for url in urls.split(",") if url]
    members = joined_with(manifest) or flag(manifest, "initial-cluster")
    listed = [pair.partition("=")[2] for pair in members.split(",") if pair]
    others = [re.sub(r":2380$", ":2379", url) for url in listed]
    return EtcdUrls(tuple(advertised), tuple(dict.fromkeys((LOCAL, *others, *endpoints))))


def check_membership(urls: EtcdUrls, name: str, observe: Observe) -> None:
    """Refuse a member that is still in its cluster while another voter responds."""
    try:
        sample = observe(urls.endpoints)
    except UnreachableError:
        return
    except InputError as exc:
        raise RefusedError(
            "Cannot check whether this host is a member of a running etcd cluster; nothing was changed",
            where=exc.where,
            found=exc.found,
            next_step="Restore etcd's client certificates. To reset a whole cluster, name all of its hosts (force)",
        ) from exc
    member = own_member(sample, urls, name)
    others = [other for other in responding_voters(sample) if member and other.id != member.id]
    if member and others:
        raise RefusedError(
            "This host is still a member of a running etcd cluster; nothing was changed",
            where=name,
            found=f"member {member.name or '(without a name)'}, ID {member.id}; "
            f"{', '.join(other.name or other.id for other in others)} respond",
            next_step=REMOVE,
        )


def own_member(sample: Sample, urls: EtcdUrls, name: str) -> Member | None:
    """This host's member, by its peer URL. Its name is used only if no file has the URL."""
    if urls.peer_urls:
        own = set(urls.peer_urls)
        return next((member for member in sample.members if own & set(member.peer_urls)), None)
    return next((member for member in sample.members if member.name == name), None)


def responding_voters(sample: Sample) -> list[Member]:
    return [member for member in sample.members if not member.learner and sample.probes[member.id].status is not None]
