# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The proofs in an add-on file: what `verify` does to show that the add-on works. The package `verify` runs them."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, Union

from ..common import validators as read
from ..errors import InputError
from . import fields
from .conditions import Condition, parse_condition

Object = dict[str, Any]
# These words are replaced in every string of a proof of the type `objects`.
NAMESPACE, IMAGE = "PROBE_NAMESPACE", "PROBE_IMAGE"


@dataclass(frozen=True)
class LoadBalancerProof:
    """A Service of type LoadBalancer gets an address that responds from outside the nodes."""

    # For the Service, for example to choose an address pool.
    annotations: Mapping[str, str] = field(default_factory=dict)


@dataclass(frozen=True)
class HttpProof:
    """An Ingress, an HTTPRoute or both respond at the address of the ingress controller's Service."""

    # NAMESPACE/NAME, like `gateway`.
    service: str
    ingress_class: str = ""
    gateway: str = ""
    tls: bool = False
    # The proof's certificate needs a temporary Gateway. This is the port of its HTTPS listener.
    gateway_tls_port: int = 443


@dataclass(frozen=True)
class VolumeProof:
    """One pod writes to a claim and a second pod reads it. The volume is deleted with the claim."""

    storage_class: str
    # Whether the second pod runs on another node.
    shared: bool = False
    size: str = "1Gi"


@dataclass(frozen=True)
class NetworkPolicyProof:
    """A connection that a NetworkPolicy denies fails, and one that it allows works."""


@dataclass(frozen=True)
class Change:
    """Merge patches for objects that the proof has created, and the conditions that must hold afterwards."""

    patch: tuple[Object, ...] = field(repr=False)
    expect: tuple[Condition, ...]


@dataclass(frozen=True)
class ObjectsProof:
    """Create objects and wait for conditions. Then test admission with dry runs."""

    name: str
    create: tuple[Object, ...] = field(default=(), repr=False)
    expect: tuple[Condition, ...] = ()
    then: tuple[Change, ...] = ()
    denied: tuple[Object, ...] = field(default=(), repr=False)
    allowed: tuple[Object, ...] = field(default=(), repr=False)
    # Text that the denial must contain. Without it, a denial by Pod Security could pass for the add-on's.
    denial: str = ""


Proof = Union[LoadBalancerProof, HttpProof, VolumeProof, NetworkPolicyProof, ObjectsProof]

_name = read.text(read.DNS, "the name of a Kubernetes object")
_qualified = read.text(re.compile(rf"{read.LABEL}/{read.LABEL}(?:\.{read.LABEL})*", re.ASCII), "NAMESPACE/NAME")
_size = read.text(re.compile(r"[1-9]\d{0,5}[MGT]i?", re.ASCII), "a size like 1Gi")


def _annotations(value: Any) -> dict[str, str]:
    found = fields.mapping(value)
    if not all(isinstance(text, str) for text in (*found, *found.values())):
        raise read.NotAllowedError("a mapping with strings as values")
    return found


def _object(value: Any) -> Object:
    metadata = value.get("metadata") if isinstance(value, Mapping) else None
    parts = (value.get("apiVersion"), value.get("kind"), metadata.get("name")) if isinstance(metadata, Mapping) else ()
    if not parts or not all(isinstance(part, str) and part for part in parts):
        raise read.NotAllowedError("a list of objects with apiVersion, kind and metadata.name")
    return dict(value)


def parse_proof(raw: Any, where: str) -> Proof:
    """Validate a proof whose settings have been filled in."""
    kind = raw.get("type") if isinstance(raw, Mapping) else None
    if not isinstance(kind, str) or kind not in _PARSERS:
        step = f"Write it as a mapping, with one of these as its type: {', '.join(_PARSERS)}"
        raise InputError("The proof has no valid type", where=where, found=read.show(kind), next_step=step)
    return _PARSERS[kind]({name: value for name, value in raw.items() if name != "type"}, where)


def _load_balancer(raw: Object, where: str) -> Proof:
    return LoadBalancerProof(**fields.read_fields(raw, {"annotations": _annotations}, (), where, "proof"))


def _http(raw: Object, where: str) -> Proof:
    readers: dict[str, read.Reader] = {
        "service": _qualified,
        "ingress_class": _name,
        "gateway": _qualified,
        "tls": read.truth,
        "gateway_tls_port": read.port,
    }
    proof = HttpProof(**fields.read_fields(raw, readers, ("service",), where, "proof"))
    if not proof.ingress_class and not proof.gateway:
        raise InputError("The proof checks nothing", where=where, next_step="Set ingress_class, gateway or both")
    return proof


def _volume(raw: Object, where: str) -> Proof:
    readers: dict[str, read.Reader] = {"storage_class": _name, "shared": read.truth, "size": _size}
    return VolumeProof(**fields.read_fields(raw, readers, ("storage_class",), where, "proof"))


def _network_policy(raw: Object, where: str) -> Proof:
    return NetworkPolicyProof(**fields.read_fields(raw, {}, (), where, "proof"))


def _objects(raw: Object, where: str) -> Proof:
    objects, conditions = fields.each(_object), fields.each(lambda one: parse_condition(one, where))

    def change(one: Any) -> Change:
        readers = {"patch": objects, "expect": conditions}
        return Change(**fields.read_fields(one, readers, ("patch", "expect"), where, "entry of then"))

    readers: dict[str, read.Reader] = {
        "name": fields.sentence,
        "create": objects,
        "expect": conditions,
        "then": fields.each(change),
        "denied": objects,
        "allowed": objects,
        "denial": fields.sentence,
    }
    proof = ObjectsProof(**fields.read_fields(raw, readers, ("name",), where, "proof"))
    if not (proof.expect or proof.denied or proof.allowed or any(one.expect for one in proof.then)):
        raise InputError("The proof checks nothing", where=where, next_step="Set expect, denied or allowed")
    if bool(proof.denied) != bool(proof.denial):
        step = "List the objects in denied, and set denial to text that only this add-on's denial contains"
        raise InputError("The proof needs both denied and denial, or neither", where=where, next_step=step)
    created = set(map(_identity, proof.create))
    foreign = [_identity(obj) for one in proof.then for obj in one.patch if _identity(obj) not in created]
    if foreign:
        found, step = ", ".join(" ".join(filter(None, one)) for one in foreign), "Add the object to create"
        raise InputError("The proof patches an object that it did not create", where=where, found=found, next_step=step)
    return proof


def _identity(obj: Object) -> tuple[str, str, str]:
    namespace = obj["metadata"].get("namespace") or NAMESPACE
    return obj["kind"], "" if namespace == NAMESPACE else namespace, obj["metadata"]["name"]


_PARSERS = {
    "load-balancer": _load_balancer,
    "http": _http,
    "volume": _volume,
    "network-policy": _network_policy,
    "objects": _objects,
}
