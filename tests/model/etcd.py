"""etcd's replicated state, and what one member has on its disk. All values are immutable, so a snapshot is a copy."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.data_dir_plan import RestoreRecord


@dataclass(frozen=True)
class Member:
    id: str
    host: str
    is_learner: bool = False
    # etcd knows a member's name only after its first start.
    has_started: bool = True


@dataclass(frozen=True)
class Node:
    """A Node object. Whether it is Ready follows from its machine."""

    version: str
    is_control_plane: bool
    is_cordoned: bool = False
    # The label of a pod network migration, and the provider that has given the node's pods their addresses.
    is_switched: bool = False
    pod_network: str = ""


@dataclass(frozen=True)
class Store:
    """What the API servers keep in etcd."""

    objects: Mapping[str, Any] = field(default_factory=dict)
    nodes: Mapping[str, Node] = field(default_factory=dict)
    # The name of the key that the Secrets are encrypted with, or "" for plaintext.
    secrets_key: str = ""

    @cached_property
    def _hash(self) -> int:
        return hash((json.dumps(self.objects, sort_keys=True), frozenset(self.nodes.items()), self.secrets_key))

    def __hash__(self) -> int:
        return self._hash


@dataclass(frozen=True)
class Log:
    """The state that all members of one cluster agree on, at one index."""

    cluster_id: str
    members: tuple[Member, ...]
    store: Store
    index: int = 1

    @property
    def voters(self) -> tuple[Member, ...]:
        return tuple(member for member in self.members if not member.is_learner)

    def member_on(self, host: str) -> Member | None:
        return next((member for member in self.members if member.host == host), None)


@dataclass(frozen=True)
class DataDir:
    member_id: str
    log: Log
    # Restored data has a record. It differs from data that etcd has run on.
    record: RestoreRecord | None = None
    has_run: bool = False


@dataclass(frozen=True)
class Backup:
    """A backup set, which the operator keeps outside the cluster."""

    store: Store
    # The PKI archive, by path below /etc/kubernetes.
    pki: Mapping[str, str] = field(hash=False)
    etcd_version: str
    kube_version: str

    @property
    def sha256(self) -> str:
        return f"{hash(self) % 2**64:064x}"
