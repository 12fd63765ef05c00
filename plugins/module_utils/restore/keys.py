# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give the API servers the encryption keys that a snapshot needs. Pure.

An API server that cannot decrypt a Secret never becomes ready, so a missing key is refused before anything stops. Plans
identify a key by its provider, its name and a hash. They never contain its secret.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from dataclasses import asdict, dataclass, field
from typing import Any

from ..common.next_steps import OR, NextStep, Playbook, Rerun
from ..encryption.config import parse
from ..errors import KubeadmError
from ..host.shared_keys import key_mark

SECRETBOX = "secretbox:"
FIND_ON_HOSTS = (
    "Take encryption/config.yaml from the PKI archive of the same backup, and copy it to a control plane node as "
    "/etc/kubernetes/encryption/retired-backup.yaml, mode 0600"
)


@dataclass(frozen=True)
class EncryptionFile:
    """An EncryptionConfiguration, without its secrets."""

    path: str
    marks: Mapping[str, str] = field(default_factory=dict)  # by provider and name, like secretbox:key1
    order: tuple[str, ...] = ()  # names of its keys; empty unless this collection can edit the file

    @classmethod
    def from_document(cls, path: str, document: Any) -> EncryptionFile:
        try:
            order = tuple(parse(document, path).secrets)
        except (KubeadmError, AttributeError, KeyError, TypeError):
            order = ()
        return cls(path, dict(_marks(document)), order)


def _mappings(parent: Any, key: str) -> list[Mapping[str, Any]]:
    items = parent.get(key) if isinstance(parent, Mapping) else None
    return [item for item in items if isinstance(item, Mapping)] if isinstance(items, list) else []


def _marks(document: Any) -> Iterator[tuple[str, str]]:
    for entry in _mappings(document, "resources"):
        for kind, settings in (item for provider in _mappings(entry, "providers") for item in provider.items()):
            if kind == "kms" and isinstance(settings, Mapping):
                yield f"kms:{settings.get('name')}", ""
            for key in _mappings(settings, "keys"):
                yield f"{kind}:{key.get('name')}", key_mark(str(key.get("secret")))


@dataclass(frozen=True)
class HostKeys:
    """The keys on one control plane."""

    config: EncryptionFile | None  # of its API server; None if that file cannot be read
    retired: tuple[EncryptionFile, ...] = ()

    @classmethod
    def from_result(cls, result: Mapping[str, Any]) -> HostKeys:
        """Parse the `encryption` result of etcd_restore."""

        def key_file(raw: Mapping[str, Any]) -> EncryptionFile:
            return EncryptionFile(str(raw["path"]), dict(raw["marks"]), tuple(raw["order"]))

        config = result.get("config")
        return cls(key_file(config) if config else None, tuple(map(key_file, result.get("retired") or ())))

    @property
    def files(self) -> tuple[EncryptionFile, ...]:
        return (*self.retired, *([self.config] if self.config else []))


@dataclass(frozen=True)
class KeyAddition:
    """One key that is appended to one API server's configuration."""

    name: str
    path: str  # of the configuration
    order: tuple[str, ...]  # all of its keys afterwards
    source_host: str
    source_path: str


@dataclass(frozen=True)
class KeyPlan:
    additions: Mapping[str, tuple[KeyAddition, ...]] = field(default_factory=dict)  # by host
    report: tuple[str, ...] = ()
    refusals: tuple[str, ...] = ()

    def steps(self) -> list[str]:
        return [
            f"{host}: add the encryption key {one.name} from {one.source_path} on {one.source_host}, to decrypt only"
            for host, additions in self.additions.items()
            for one in additions
        ]

    def next_steps(self) -> list[str]:
        """The commands that retire the added keys again."""
        return [NextStep(Playbook("rotate_encryption_key"))] if self.additions else []

    def as_dict(self) -> dict[str, list[dict[str, Any]]]:
        return {host: [asdict(one) for one in additions] for host, additions in self.additions.items()}


def _sources(key: str, hosts: Mapping[str, HostKeys]) -> list[tuple[str, EncryptionFile]]:
    return [(name, file) for name in sorted(hosts) for file in hosts[name].files if key in file.marks]


def _problem(
    key: str, count: int, lacking: Mapping[str, EncryptionFile], hosts: Mapping[str, HostKeys], hint: str
) -> str:
    """The reason why an API server cannot get this key. Empty if all of them can."""
    sources, needs = _sources(key, hosts), f"the snapshot has {count} object(s) encrypted with the key {key}"
    if lacking and not sources:
        return NextStep(
            f"{needs}, which is missing. {hint}",
            OR,
            ". If the key is lost, ",
            Rerun(restore_ignore_keys=key),
            " restores anyway, but the API servers are not ready until the unreadable Secrets are deleted from etcd",
        )
    if lacking and len({file.marks[key] for _name, file in sources}) > 1:
        found = ", ".join(f"{file.path} on {name} ({file.marks[key][:6]})" for name, file in sources)
        return f"{needs}, but different keys have this name: {found}. Move away the files of other clusters"
    editable = any(key.removeprefix(SECRETBOX) in file.order for _name, file in sources)
    manual = [name for name, config in lacking.items() if not (editable and config.order)]
    if manual:
        return (
            f"{needs}, which the API server on {', '.join(manual)} does not have. Only a configuration with a single "
            f"list of local keys is edited automatically: add the key from {sources[0][1].path} on {sources[0][0]} "
            "to the file that --encryption-provider-config names"
        )
    return ""


def plan_keys(
    needed: Mapping[str, int],
    hosts: Mapping[str, HostKeys],
    serving: Collection[str],
    ignored: Collection[str] = (),
    hint: str = FIND_ON_HOSTS,
) -> KeyPlan:
    """needed: number of objects by key. serving: hosts whose API server starts. hint: where to get a missing key."""
    configs = {name: config for name in serving if name in hosts for config in [hosts[name].config] if config}
    unknown = sorted(set(serving) - set(configs)) if needed else []
    report = [f"WARNING: the encryption keys of {name} cannot be read, so they were not checked." for name in unknown]
    report += [
        f"WARNING: the key {key} is ignored; {needed[key]} object(s) need it." for key in needed if key in ignored
    ]
    additions: dict[str, tuple[KeyAddition, ...]] = {}
    refusals = []
    for key in sorted(set(needed) - set(ignored)):
        lacking = {name: config for name, config in configs.items() if key not in config.marks}
        problem = _problem(key, needed[key], lacking, hosts, hint)
        refusals += [problem] if problem else []
        for name, config in () if problem else lacking.items():
            # The host's own copy is preferred, so that the key does not leave it.
            host, file = min(
                (source for source in _sources(key, hosts) if source[1].order), key=lambda source: source[0] != name
            )
            earlier, short = additions.get(name, ()), key.removeprefix(SECRETBOX)
            order = (*(earlier[-1].order if earlier else config.order), short)
            additions[name] = (*earlier, KeyAddition(short, config.path, order, host, file.path))
    return KeyPlan(additions, tuple(report), tuple(refusals))
