# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The API server's EncryptionConfiguration, which encrypts Secrets in etcd, and its keys."""

from __future__ import annotations

import base64
import itertools
import json
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from ..common.next_steps import NextStep, Playbook, SetVariable
from ..errors import InputError, RefusedError
from ..host.shared_keys import key_mark

KEY_BYTES = 32
FIRST_KEY = "key1"
# A rotation replaces their keys with a secretbox key. Until then, such a key is called PROVIDER:NAME.
AES_PROVIDERS = ("aescbc", "aesgcm")
SECRETBOX = "secretbox"
TAKE_OVER = NextStep(
    "Manage that file yourself, or let the collection take it over. For that, remove the flag "
    "encryption-provider-config and its volume from the inventory, ",
    SetVariable("kube_control_plane_encryption_at_rest").saying("set kube_control_plane_encryption_at_rest to true"),
    ", and run ",
    Playbook("rolling_restart"),
)
_ROTATE_MANUALLY = "Rotate these keys manually, as described in the Kubernetes guide to encryption at rest"


@dataclass(frozen=True)
class EncryptionKey:
    """The name of a key, without its secret."""

    name: str
    mark: str  # fingerprint that distinguishes keys with the same name


@dataclass(frozen=True)
class EncryptionConfig:
    """An EncryptionConfiguration with one list of local keys. The first key encrypts, all of them decrypt."""

    document: Mapping[str, Any]
    secrets: Mapping[str, str] = field(repr=False)
    resources: tuple[str, ...] = ()
    # False while encryption is being enabled: the file lists the identity provider first, and `document` lists it last.
    encrypts: bool = True

    @property
    def keys(self) -> tuple[EncryptionKey, ...]:
        return tuple(EncryptionKey(name, key_mark(secret)) for name, secret in self.secrets.items())

    @property
    def other_settings(self) -> str:
        """Everything but the keys, for comparing two configurations."""
        return json.dumps(_with_keys(self.document, {}), sort_keys=True)

    def text(self, order: Sequence[str], new_secrets: Mapping[str, str]) -> str:
        """Render the file with these keys in this order. `new_secrets` supplies keys that it does not have yet."""
        secrets = {**new_secrets, **self.secrets}
        return json.dumps(_with_keys(self.document, {name: secrets[name] for name in order}), indent=2) + "\n"

    def switched(self, *, encrypts: bool) -> str:
        """Render the file so that the API server writes encrypted values, or plaintext. It reads both either way."""
        return json.dumps(_with_identity(self.document, first=not encrypts), indent=2) + "\n"


def provider_of(name: str) -> tuple[str, str]:
    """A key's provider, and its name there."""
    provider, colon, own = name.partition(":")
    return (provider, own) if colon and provider in AES_PROVIDERS else (SECRETBOX, name)


def new_secret(random_bytes: Callable[[int], bytes]) -> str:
    """A new secretbox key in the format of the configuration."""
    return base64.b64encode(random_bytes(KEY_BYTES)).decode()


def new_configuration(random_bytes: Callable[[int], bytes]) -> str:
    """An EncryptionConfiguration in JSON (valid YAML) with a new secretbox key, plus identity for existing data."""
    document = {
        "apiVersion": "apiserver.config.k8s.io/v1",
        "kind": "EncryptionConfiguration",
        "resources": [
            {
                "resources": ["secrets"],
                "providers": [
                    {"secretbox": {"keys": [{"name": FIRST_KEY, "secret": new_secret(random_bytes)}]}},
                    {"identity": {}},
                ],
            }
        ],
    }
    return json.dumps(document, indent=2) + "\n"


def encrypts_secrets(text: str) -> bool:
    """Whether the text looks like an EncryptionConfiguration for Secrets. Needs no YAML parser."""
    return "EncryptionConfiguration" in text and "secrets" in text and "secret" in text.replace("secrets", "")


def parse(document: Any, where: str, *, enabling: bool = False) -> EncryptionConfig:
    """Parse a configuration, refusing one whose keys cannot be rotated. Errors never quote its contents.

    enabling: also accept one that decrypts, but does not encrypt yet.
    """
    if not isinstance(document, Mapping) or document.get("kind") != "EncryptionConfiguration":
        raise InputError("The encryption configuration is not valid", where=where, found="a different kind of document")
    entries = document.get("resources") or []
    if entries and all(_kinds(entry) == ["identity", "secretbox"] for entry in entries):
        if not enabling:
            raise RefusedError(
                "Encryption at rest is not fully enabled",
                where=where,
                found="the identity provider comes first",
                next_step=NextStep("Finish that first: ", Playbook("enable_encryption")),
            )
        return replace(parse(_with_identity(document, first=False), where), encrypts=False)
    return _parse_entries(document, entries, where)


def _parse_entries(document: Mapping[str, Any], entries: Sequence[Any], where: str) -> EncryptionConfig:
    lists = [_keys(entry, where) for entry in entries]
    if not lists or any(list(one.items()) != list(lists[0].items()) for one in lists):
        raise RefusedError(
            "The resources in the encryption configuration do not have the same list of keys",
            where=where,
            found=f"{len(lists)} entries under resources",
            next_step=_ROTATE_MANUALLY,
        )
    resources = tuple(dict.fromkeys(str(name) for entry in entries for name in entry.get("resources") or []))
    if any("*" in name for name in resources):
        raise RefusedError(
            "The encryption configuration has wildcards",
            where=where,
            found=", ".join(resources),
            next_step=_ROTATE_MANUALLY,
        )
    return EncryptionConfig(document, lists[0], resources)


def _kinds(entry: Any) -> list[str]:
    providers = (entry.get("providers") if isinstance(entry, Mapping) else None) or []
    return [next(iter(one), "") if isinstance(one, Mapping) else "" for one in providers]


def _keys(entry: Any, where: str) -> dict[str, str]:
    """The secrets of an entry's providers, by key name."""
    kinds = _kinds(entry)
    encrypting = set(kinds) - {"identity"}
    unsupported = encrypting - {SECRETBOX, *AES_PROVIDERS}
    if unsupported or not encrypting:
        raise RefusedError(
            "Only secretbox and AES keys can be rotated",
            where=where,
            found=f"providers {', '.join(map(str, kinds)) or 'none'}",
            next_step=_ROTATE_MANUALLY,
        )
    listed = []
    for kind, provider in zip(kinds, entry["providers"]):
        prefix = "" if kind == SECRETBOX else f"{kind}:"
        for key in (provider[kind] or {}).get("keys") or []:
            listed.append((f"{prefix}{key['name']}", str(key["secret"])))
    found = dict(listed)
    has_duplicates = len(found) != len(listed)
    if kinds[0] == "identity" or not found or has_duplicates:
        raise RefusedError(
            "The keys in the encryption configuration have duplicate names, or none of them is used for encryption",
            where=where,
            found=f"providers {', '.join(kinds)}; keys {', '.join(found) or 'none'}",
            next_step=_ROTATE_MANUALLY,
        )
    return found


def _with_keys(document: Mapping[str, Any], secrets: Mapping[str, str]) -> dict[str, Any]:
    """A copy of the document with its keys replaced."""
    providers = [
        {kind: {"keys": [{"name": provider_of(name)[1], "secret": secrets[name]} for name in names]}}
        for kind, names in itertools.groupby(secrets, key=lambda name: provider_of(name)[0])
    ]
    entries = [
        {**entry, "providers": [*providers, *(other for other in entry["providers"] if "identity" in other)]}
        for entry in document["resources"]
    ]
    return {**document, "resources": entries}


def _with_identity(document: Mapping[str, Any], *, first: bool) -> dict[str, Any]:
    """A copy of the document with the identity provider first or last. The first provider is used for writes."""

    def providers(entry: Mapping[str, Any]) -> list[Any]:
        others = [one for one in entry["providers"] if "identity" not in one]
        return [{"identity": {}}, *others] if first else [*others, {"identity": {}}]

    return {**document, "resources": [{**entry, "providers": providers(entry)} for entry in document["resources"]]}
